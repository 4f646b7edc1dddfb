// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"paddock/zk"
)

// A referee checks the holds on one resource.
type referee struct {
	w     *world
	limit int // of holders at a time

	mu    sync.Mutex
	turns []turn
}

type turn struct {
	c      *zk.Client
	hold   *Hold
	done   <-chan struct{} // taken at the start: it must close although nobody asks
	shared bool
}

// live reports whether the holder may rely on its hold. No client can foresee an
// expiry by call; then only the fencing number protects the resource.
func (r *referee) live(t turn) bool {
	select {
	case <-t.done:
		return false
	default:
		return !r.w.wasExpired(t.c)
	}
}

func (r *referee) enter(c *zk.Client, h *Hold, shared bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now, holders := turn{c, h, h.Context().Done(), shared}, 1
	for _, earlier := range r.turns {
		if shared && earlier.shared {
			continue
		}
		if r.live(earlier) {
			holders++
		}
		if f := earlier.hold.Fence(); h.Fence() == f || h.Fence() < f && r.limit == 1 && r.live(now) {
			r.w.t.Errorf("the fencing number %d follows %d", h.Fence(), f)
		}
	}
	if holders > r.limit && r.live(now) {
		r.w.t.Errorf("%d holders, want at most %d", holders, r.limit)
	}
	r.turns = append(r.turns, now)
}

// labour is a holder's work. It needs an answer from the server, so a holder that is
// cut off keeps its hold until the context ends.
func labour(c *zk.Client, h *Hold) {
	time.Sleep(20 * time.Millisecond)
	if _, _, err := c.Exists(h.Context(), "/"); err != nil {
		select {
		case <-h.Context().Done():
		case <-time.After(3 * sessionTimeout):
		}
	}
}

type acquirer interface {
	Acquire(context.Context) (*Hold, error)
	TryAcquire(context.Context) (*Hold, error)
}

func (w *world) takeTurn(ctx context.Context, c *zk.Client, l acquirer, shared bool, referees ...*referee) error {
	h, err := l.Acquire(ctx)
	if err != nil {
		return err
	}
	for _, r := range referees {
		r.enter(c, h, shared)
	}
	labour(c, h)
	return h.Release(ctx)
}

// awaitNoChildren waits for the processes, and fails if they leave a znode in dirs.
func (w *world) awaitNoChildren(dirs ...string) {
	w.wait()
	w.heal()
	for _, dir := range dirs {
		for {
			names, _, watch, err := w.admin.ChildrenWatch(w.ctx, dir)
			if w.must(ignore(err, zk.ErrNoNode)); len(names) == 0 {
				break
			}
			if await(w.ctx, watch) != nil {
				w.t.Fatalf("%s keeps %q", dir, names)
			}
		}
	}
}

func TestLockUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		r := &referee{w: w, limit: 1}
		for range 3 {
			w.spawn(func(c *zk.Client) error { return w.takeTurn(w.ctx, c, NewLock(c, "/l"), false, r) })
		}
		w.awaitNoChildren("/l")
	})
}

// The deadlines fall into the create, the wait and the release.
func TestImpatientCallersUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		r := &referee{w: w, limit: 1}
		w.must(newBase(w.admin, "/l", nil).ensure(w.ctx, "/l", nil))
		for _, patience := range []time.Duration{time.Microsecond, 10 * time.Millisecond, 15 * time.Millisecond} {
			w.spawn(func(c *zk.Client) error {
				ctx, cancel := context.WithTimeout(w.ctx, patience)
				defer cancel()
				return ignore(w.takeTurn(ctx, c, NewLock(c, "/l", WithLayout(Kazoo)), false, r), context.DeadlineExceeded)
			})
		}
		w.wait()
		time.Sleep(sessionTimeout) // a create may still be on its way
		w.awaitNoChildren("/l")
	})
}

func TestReadWriteLockUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		r := &referee{w: w, limit: 1}
		read := func(c *zk.Client) error { return w.takeTurn(w.ctx, c, NewReadLock(c, "/l"), true, r) }
		write := func(c *zk.Client) error { return w.takeTurn(w.ctx, c, NewWriteLock(c, "/l"), false, r) }
		for _, process := range []func(*zk.Client) error{read, write, read} {
			w.spawn(process)
			time.Sleep(5 * time.Millisecond)
		}
		w.awaitNoChildren("/l")
	})
}

func TestMultiLockUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		a, b := &referee{w: w, limit: 1}, &referee{w: w, limit: 1}
		for _, paths := range [][]string{{"/a", "/b"}, {"/b", "/a"}} {
			w.spawn(func(c *zk.Client) error { return w.takeTurn(w.ctx, c, NewMultiLock(c, paths), false, a, b) })
		}
		time.Sleep(5 * time.Millisecond)
		w.must(w.takeTurn(w.ctx, w.admin, NewLock(w.admin, "/a"), false, a))
		w.awaitNoChildren("/a", "/b")
	})
}

func TestSemaphoreUnderFaults(t *testing.T) {
	for layout, dirs := range [][]string{Curator: {"/s/locks", "/s/leases"}, Kazoo: {"/s-__lock__", "/s"}} {
		explore(t, func(w *world) {
			r := &referee{w: w, limit: 2}
			semaphore := func(c *zk.Client) *Semaphore { return NewSemaphore(c, "/s", 2, WithLayout(Layout(layout))) }
			h := w.acquire(semaphore(w.admin))
			r.enter(w.admin, h, false)
			for range 2 {
				w.spawn(func(c *zk.Client) error { return w.takeTurn(w.ctx, c, semaphore(c), false, r) })
			}
			w.wait()
			w.must(h.Release(w.ctx))
			w.awaitNoChildren(dirs...)
		})
	}
}

func TestLeaderSelectorUnderFaults(t *testing.T) {
	finished := errors.New("finished")
	explore(t, func(w *world) {
		r := &referee{w: w, limit: 1}
		for range 2 {
			w.spawn(func(c *zk.Client) error {
				return ignore(NewLeaderSelector(c, "/e").Run(w.ctx, func(_ context.Context, h *Hold) error {
					r.enter(c, h, false)
					labour(c, h)
					return finished
				}), finished)
			})
		}
		w.awaitNoChildren("/e")
	})
}

func TestLeaderLatchUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		r := &referee{w: w, limit: 1}
		for range 2 {
			w.spawn(func(c *zk.Client) error {
				latch := NewLeaderLatch(c, "/e")
				defer latch.Close()
				for {
					h, err := latch.Await(w.ctx)
					if err != nil {
						return err
					}
					r.enter(c, h, false)
					if labour(c, h); h.Context().Err() == nil {
						return nil
					}
				}
			})
		}
		w.awaitNoChildren("/e")
	})
}
