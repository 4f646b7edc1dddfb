// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"testing"
	"time"

	"paddock/zk"
)

func TestLatchStepsDownAndStandsAgain(t *testing.T) {
	calm(t, func(w *world) {
		a := NewLeaderLatch(w.connect(), "/e", WithID("a"))
		h, err := a.Await(w.ctx)
		w.must(err)
		b := NewLeaderLatch(w.connect(), "/e", WithID("b"))
		w.wantContenders("/e", "a", "b")
		w.must(h.Release(w.ctx))
		w.wantContenders("/e", "b", "a")
		if a.IsLeader() || !b.IsLeader() {
			w.t.Errorf("a leads: %v, b leads: %v", a.IsLeader(), b.IsLeader())
		}
		b.Close()
		w.wantContenders("/e", "a")
		if _, err := b.Await(w.ctx); !errors.Is(err, context.Canceled) || !a.IsLeader() {
			w.t.Errorf("Await after Close: %v; a leads: %v", err, a.IsLeader())
		}
	})
}

func TestSelectorLeadsUntilItsFunctionReturns(t *testing.T) {
	calm(t, func(w *world) {
		ctx, cancel := context.WithTimeout(w.ctx, time.Second)
		defer cancel()
		terms := 0
		err := NewLeaderSelector(w.admin, "/e", WithID("a")).Run(ctx, func(ctx context.Context, _ *Hold) error {
			if terms++; terms == 2 {
				<-ctx.Done()
				w.wantContenders("/e", "a")
			}
			return ctx.Err()
		})
		if terms != 2 || !errors.Is(err, context.DeadlineExceeded) {
			w.t.Errorf("Run returns %v after %d terms", err, terms)
		}
		w.wantContenders("/e")
	})
}

func TestLatchEndsWithItsSession(t *testing.T) {
	calm(t, func(w *world) {
		c := w.connect()
		latch := NewLeaderLatch(c, "/e")
		w.settle()
		w.expire(c)
		w.settle()
		if _, err := latch.Await(w.ctx); !errors.Is(err, zk.ErrSessionExpired) {
			w.t.Errorf("Await: %v", err)
		}
	})
}

func TestLatchOutlastsTheLargeReplyOfAnotherCall(t *testing.T) {
	calm(t, func(w *world) {
		w.store("/large", string(make([]byte, 5000)))
		c := w.server.Connect(zk.WithMaxReply(1000))
		thaw := w.server.Freeze(c.SessionID())
		c.Async(w.ctx, zk.GetOp("/large"))
		latch := NewLeaderLatch(c, "/e")
		defer latch.Close()
		w.settle()
		thaw()
		_, err := latch.Await(w.ctx)
		w.must(err)
	})
}
