// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paddock/zk"
)

func TestBarrierUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		w.spawn(func(c *zk.Client) error { return NewBarrier(c, "/b").Set(w.ctx) })
		w.wait()
		var removing atomic.Bool
		w.spawn(func(c *zk.Client) error {
			err := NewBarrier(c, "/b").Wait(w.ctx)
			if err == nil && !removing.Load() {
				return errors.New("passed a barrier that is set")
			}
			return err
		})
		w.settle()
		removing.Store(true)
		w.spawn(func(c *zk.Client) error { return NewBarrier(c, "/b").Remove(w.ctx) })
		w.wait()
	})
}

func TestDoubleBarrierUnderFaults(t *testing.T) {
	const size = 3
	explore(t, func(w *world) {
		var arrived atomic.Int32
		var working sync.Map // the paths of the members between Enter and Leave
		// A member that starts again may find that the group has gone on without it.
		late, groupDone := context.WithCancel(w.ctx)
		defer groupDone()
		for i := range size {
			next := w.ctx
			w.spawn(func(c *zk.Client) error {
				ctx, b := next, NewDoubleBarrier(c, "/b", size)
				next = late
				arrived.Add(1)
				if err := b.Enter(ctx); err != nil {
					return ignore(err, context.Canceled)
				}
				if arrived.Load() < size {
					return errors.New("entered before the group was complete")
				}
				if ctx != late {
					working.Store(b.child(b.own), true)
				}
				time.Sleep(time.Duration(i) * 20 * time.Millisecond)
				working.Delete(b.child(b.own))
				if err := b.Leave(w.ctx); err != nil {
					return err
				}
				groupDone()
				for path := range working.Range {
					if _, alive, _ := w.admin.Exists(w.ctx, path.(string)); alive {
						return errors.New("left while another member worked")
					}
				}
				return nil
			})
			time.Sleep(20 * time.Millisecond)
		}
		w.wait()
	})
}

func TestBarrierThatIsSetAgainFreesItsWaiters(t *testing.T) {
	calm(t, func(w *world) {
		b := NewBarrier(w.admin, "/b")
		w.must(b.Set(w.ctx))
		w.spawn(func(c *zk.Client) error { return NewBarrier(c, "/b").Wait(w.ctx) })
		w.settle()
		w.must(errors.Join(b.Remove(w.ctx), b.Set(w.ctx)))
		w.wait()
	})
}

func TestDoubleBarrierServesManySteps(t *testing.T) {
	const size = 4
	calm(t, func(w *world) {
		var arrived, finished [50]atomic.Int32
		for member := range size {
			w.spawn(func(c *zk.Client) error {
				b := NewDoubleBarrier(c, "/b", size)
				for step := range len(arrived) {
					arrived[step].Add(1)
					w.must(b.Enter(w.ctx))
					all := arrived[step].Load() == size
					finished[step].Add(1)
					if member == 0 { // stalls at a different point of each Leave, while the others go on
						time.AfterFunc(time.Duration(step)*200*time.Microsecond, func() { w.stop(c, 100*time.Millisecond) })
					}
					w.must(b.Leave(w.ctx))
					if !all || finished[step].Load() != size {
						w.t.Errorf("a member ran ahead in step %d", step)
					}
				}
				return nil
			})
		}
		w.awaitNoChildren("/b")
	})
}

func TestDoubleBarrierClosesAfterItsGroupHasDied(t *testing.T) {
	calm(t, func(w *world) {
		c := w.connect()
		w.must(NewDoubleBarrier(c, "/b", 1).Enter(w.ctx))
		w.expire(c)
		ctx, cancel := context.WithTimeout(w.ctx, time.Second)
		defer cancel()
		if err := NewDoubleBarrier(w.admin, "/b", 2).Enter(ctx); !errors.Is(err, context.DeadlineExceeded) {
			w.t.Errorf("Enter of one of two: %v", err)
		}
		w.awaitNoChildren("/b")
	})
}

// Another client reverses the call at once. A repetition after a lost reply would undo that.
func TestBarrierChangesOnceUnderFaults(t *testing.T) {
	for _, set := range []bool{false, true} {
		call, reverse := (*Barrier).Set, (*Barrier).Remove
		if set {
			call, reverse = reverse, call
		}
		explore(t, func(w *world) {
			other := NewBarrier(w.admin, "/b")
			w.must(reverse(other, w.ctx))
			_, _, changed, err := w.admin.ExistsWatch(w.ctx, "/b")
			w.must(err)
			w.processes.Go(func() {
				if await(w.ctx, changed) == nil {
					w.must(ignore(reverse(other, w.ctx), context.Canceled))
				}
			})
			err = call(NewBarrier(w.connect(), "/b"), w.ctx)
			if w.settle(); sessionOver(err) {
				return
			}
			w.must(err)
			w.wait()
			if _, exists, err := w.admin.Exists(w.ctx, "/b"); exists != set || err != nil {
				w.t.Errorf("the barrier is set: %v, %v; want %v", exists, err, set)
			}
		})
	}
}

func TestDoubleBarrierRefusesAPersistentChild(t *testing.T) {
	calm(t, func(w *world) {
		early := NewDoubleBarrier(w.admin, "/b", 1)
		w.must(early.Enter(w.ctx))
		w.store("/b/config", "")
		w.failsWith(early.Leave(w.within(time.Minute)), ErrMalformed)

		w.store("/c/config", "")
		w.failsWith(NewDoubleBarrier(w.admin, "/c", 2).Enter(w.within(time.Minute)), ErrMalformed)
		w.shows(w.dump("/c"), "[config=]")

		w.store("/d", "")
		_, err := w.admin.Create(w.ctx, "/d/secret", nil, []zk.ACL{{Perms: zk.PermAdmin, Scheme: "world", ID: "anyone"}}, 0)
		w.must(err)
		w.failsWith(NewDoubleBarrier(w.connect(), "/d", 2).Enter(w.within(time.Minute)), ErrMalformed)
	})
}
