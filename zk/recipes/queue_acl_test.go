// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"paddock/zk"
)

func TestQueueLeavesNoDirectoryThatTakesNoChildren(t *testing.T) {
	calm(t, func(w *world) {
		slip := NewQueue(w.admin, "/q", WithACL(zk.ReadACL))
		err := slip.Put(w.ctx, nil)
		w.failsWith(err, zk.ErrNoAuth)
		w.shows(strings.Count(err.Error(), "WithParentACL"), "1")

		q := NewQueue(w.admin, "/q", WithACL(zk.ReadACL), WithParentACL(allowing(zk.PermAll&^zk.PermAdmin)))
		w.must(q.Put(w.ctx, []byte("a")))
		w.erase("/q-locks")
		_, err = slip.Take(w.ctx)
		w.failsWith(err, zk.ErrNoAuth)
		w.shows(drain(w, q.queue), "a")
	})
}

func TestRequeueOpensNoPrivateItem(t *testing.T) {
	calm(t, func(w *world) {
		c := w.server.Connect(zk.WithDigest("worker", "secret"))
		q := NewQueue(c, "/q").queue
		_, err := c.SetACL(w.ctx, fill(w, q, "a", "b"), []zk.ACL{{Perms: zk.PermRead, Scheme: "auth"}}, zk.AnyVersion)
		w.must(err)
		w.failsWith(takeItem(w, q, "a").Requeue(w.ctx), zk.ErrNoAuth)

		q = NewQueue(c, "/q", WithACL(zk.CreatorAllACL)).queue
		w.must(takeItem(w, q, "a").Requeue(w.ctx))
		w.must(takeItem(w, q, "b").Ack(w.ctx))
		_, err = NewQueue(w.admin, "/q").TryTake(w.ctx)
		w.failsWith(err, zk.ErrNoAuth)
	})
}

func TestConsumerThatMayNotRequeueGoesOn(t *testing.T) {
	for _, takes := range []time.Duration{0, 2 * auditInterval} {
		calm(t, func(w *world) {
			q := NewQueue(w.admin, "/q").queue
			fill(w, q, "fails", "fails", "a", "b")
			w.restrict("/q", allowing(zk.PermRead|zk.PermDelete))
			var done []string
			refusals := 0
			err := q.Consume(w.within(time.Minute), func(_ context.Context, it *Item) error {
				if string(it.Data) == "fails" {
					time.Sleep(takes)
					return errors.ErrUnsupported
				}
				done = append(done, string(it.Data))
				return nil
			}, func(err error) {
				if errors.Is(err, zk.ErrNoAuth) && errors.Is(err, errors.ErrUnsupported) {
					refusals++
				}
			})
			w.failsWith(err, context.DeadlineExceeded)
			w.shows(results(done, len(w.dump("/q"))), "[[a b] 2]")
			if refusals < 3 || refusals > 30 {
				w.t.Errorf("%d refusals in a minute", refusals)
			}
		})
	}
}

func TestLockPathIsNoItem(t *testing.T) {
	calm(t, func(w *world) {
		q := NewQueue(w.admin, "/q", WithLockPath("/q/queue-locks"))
		w.must(q.Put(w.ctx, []byte("a")))
		w.shows(results(q.Len(w.ctx)), "[1 <nil>]")
	})
}
