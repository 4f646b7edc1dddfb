// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"paddock/zk"
	"paddock/zktest"
)

// patientEnsemble starts servers that take 30 s to notice a partition, and answer meanwhile.
func (w *world) patientEnsemble() *zktest.Cluster {
	e := zktest.Ensemble(w.t, 3, zktest.WithoutSockets(), zktest.WithSetting("tickTime", "2000"), zktest.WithSetting("syncLimit", "15"))
	w.t.Cleanup(e.Heal)
	return e
}

func TestHolderOnCutOffFollowerStopsFirst(t *testing.T) {
	calm(t, func(w *world) {
		r, e := &referee{w: w, limit: 1}, w.patientEnsemble()
		follower := e.Followers()[0]
		holder, rival := follower.Connect(zk.WithSessionTimeout(sessionTimeout)), e.Leader().Connect()
		h := w.acquire(NewLock(holder, "/l"))
		r.enter(holder, h, false)
		time.Sleep(2 * sessionTimeout)
		w.must(context.Cause(h.Context()))
		e.Partition(follower)
		r.enter(rival, w.acquire(NewLock(rival, "/l")), false)
	})
}

// A leader that has been replaced without noticing still resumes sessions.
func TestHolderOnReplacedLeaderStopsFirst(t *testing.T) {
	calm(t, func(w *world) {
		r, e := &referee{w: w, limit: 1}, w.patientEnsemble()
		old, others := e.Leader(), e.Followers()
		holder := old.Connect(zk.WithSessionTimeout(sessionTimeout))
		h := w.acquire(NewLock(holder, "/l"))
		r.enter(holder, h, false)
		e.Partition(old)
		w.processes.Go(func() {
			for ; h.Context().Err() == nil; time.Sleep(sessionTimeout / 10) {
				if holder.State() == zk.Connected {
					e.Drop(holder.SessionID())
				}
			}
		})
		for _, s := range others {
			s.Kill()
			s.Restart()
		}
		rival := others[0].Connect()
		r.enter(rival, w.acquire(NewLock(rival, "/l")), false)
		w.wait()
	})
}

// Each holder keeps the lock for longer than a session lasts, unless its context ends.
func TestLockInEnsembleUnderFaults(t *testing.T) {
	for seed := range uint64(1 + *mixes/stride()/4) {
		play(t, schedule{seed: seed}, func(w *world) {
			r, e := &referee{w: w, limit: 1}, w.patientEnsemble()
			ctx, finish := context.WithCancel(w.ctx)
			defer finish()
			for _, s := range e.Servers() {
				w.processes.Go(func() { r.compete(ctx, s) })
			}
			random := rand.New(rand.NewPCG(seed, 2))
			for range 12 {
				time.Sleep(time.Duration(random.Int64N(int64(3 * sessionTimeout))))
				switch s := e.Server(1 + random.IntN(3)); random.IntN(3) {
				case 0:
					e.Partition(s)
				case 1:
					s.Kill()
					s.Restart()
				default:
					e.Heal()
				}
			}
			e.Heal()
			before := r.count()
			w.converges(func() any { return r.count() >= before+3 }, "true")
			finish()
			w.wait()
		})
	}
}

// compete takes turns through one server until ctx ends.
func (r *referee) compete(ctx context.Context, s *zktest.Server) {
	conn := NewConnector(func(ctx context.Context) (*zk.Client, error) {
		return zk.Connect(ctx, s.Addr(), zk.WithDialer(s.Dial), zk.WithSessionTimeout(sessionTimeout))
	})
	defer conn.Close()
	err := conn.do(ctx, func(c *zk.Client) error {
		return NewLeaderSelector(c, "/l").Run(ctx, func(term context.Context, h *Hold) error {
			r.enter(c, h, false)
			select {
			case <-term.Done():
			case <-time.After(2 * sessionTimeout):
			}
			return nil
		})
	})
	r.w.failsWith(err, context.Canceled)
}

func (r *referee) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.turns)
}
