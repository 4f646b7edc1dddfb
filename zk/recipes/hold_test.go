// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"testing"
	"time"

	"paddock/zk"
)

func TestReleaseWithTheContextThatItEnds(t *testing.T) {
	for name, derive := range map[string]func(context.Context) (context.Context, context.CancelFunc){
		"its own": func(ctx context.Context) (context.Context, context.CancelFunc) { return ctx, func() {} },
		"a child": context.WithCancel,
		"a timeout": func(ctx context.Context) (context.Context, context.CancelFunc) {
			return context.WithTimeout(ctx, time.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			calm(t, func(w *world) {
				h, err := NewMultiLock(w.connect(), []string{"/a", "/b"}).Acquire(w.ctx)
				w.must(err)
				ctx, cancel := derive(h.Context())
				defer cancel()
				w.processes.Go(func() {
					_, err := NewLock(w.admin, "/a").Acquire(w.ctx)
					w.shows(results(err, ctx.Err()), "[<nil> context canceled]")
				})
				w.settle()
				w.server.SlowDisk(2 * cleanUpWait)
				w.must(h.Release(ctx))
				w.shows(w.dump("/b"), "[]")
				w.wait()
				w.server.SlowDisk(0)
				w.must(h.Release(ctx))
			})
		})
	}
}

func TestReleaseKeepsTheCallersLimits(t *testing.T) {
	calm(t, func(w *world) {
		conn, route := w.routed()
		h, err := NewLock(w.current(conn), "/l").Acquire(w.ctx)
		w.must(err)
		route.Cut()
		timed, cancel := context.WithTimeout(h.Context(), time.Second)
		defer cancel()
		begun := time.Now()
		w.failsWith(h.Release(timed), context.DeadlineExceeded)
		w.shows(time.Since(begun), "1.25s")

		foreign, cancel := context.WithCancel(w.ctx)
		cancel()
		w.failsWith(h.Release(foreign), context.Canceled)
		route.Heal()
		w.lists("/l", "[]")
	})
}

// A lateLease has run out, and its timer has not run yet.
type lateLease struct {
	context.Context
	cancel context.CancelCauseFunc
}

func (l lateLease) Err() error {
	l.cancel(zk.ErrLeaseExpired)
	return l.Context.Err()
}

// A process that continues after a stop can hear first that its znode went with the session.
func TestTheLeaseEndsBeforeLaterNews(t *testing.T) {
	var lease lateLease
	lease.Context, lease.cancel = context.WithCancelCause(t.Context())
	held, cancel := newHoldContext(nil, &lease)
	cancel(ErrLost)
	if cause := context.Cause(held); cause != zk.ErrLeaseExpired {
		t.Errorf("the cause is %v, want %v", cause, zk.ErrLeaseExpired)
	}
}
