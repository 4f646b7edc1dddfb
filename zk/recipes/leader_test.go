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

func TestLatchSaysWhyItHasStopped(t *testing.T) {
	calm(t, func(w *world) {
		c, err := zk.Connect(w.ctx, w.server.Addr()+"/team", zk.WithDialer(w.server.Dial))
		w.must(err)
		defer c.Close()
		latch := NewLeaderLatch(c, "/e")
		<-latch.Done()
		w.failsWith(latch.Err(), zk.ErrNoNode)
	})
}

func TestJoinElectionOutlastsSessionsAndRefusals(t *testing.T) {
	calm(t, func(w *world) {
		conn := NewConnector(func(ctx context.Context) (*zk.Client, error) {
			return zk.Connect(ctx, w.server.Addr()+"/team", zk.WithDialer(w.server.Dial), zk.WithSessionTimeout(sessionTimeout))
		})
		defer conn.Close()
		_, err := JoinElection(w.ctx, conn, "/e")
		w.failsWith(err, zk.ErrNoNode)

		w.store("/team", "")
		latch, err := JoinElection(w.ctx, conn, "/e", WithID("a"))
		w.must(err)
		w.shows(len(w.dump("/team/e")), "1")
		first, err := latch.Await(w.ctx)
		w.must(err)
		w.expire(w.current(conn))
		<-first.Context().Done()
		second, err := latch.Await(w.ctx)
		w.must(err)
		w.shows(results(second.Fence() > first.Fence(), latch.Err()), "[true <nil>]")

		w.wipe()
		<-second.Context().Done()
		_, err = latch.Await(w.within(time.Minute))
		w.failsWith(err, zk.ErrNoNode)
		w.store("/team", "")
		w.converges(func() any { return results(latch.IsLeader(), latch.Err()) }, "[true <nil>]")
	})
}

func TestJoinElectionUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		watcher, err := WatchLeader(w.ctx, w.connector(), "/e", nil)
		w.must(err)
		a, err := JoinElection(w.ctx, w.connector(), "/e", WithID("a"))
		w.must(err)
		b, err := JoinElection(w.ctx, w.connector(), "/e", WithID("b"))
		w.must(err)
		a.Close()
		w.converges(func() any { return results(b.IsLeader(), results(watcher.Leader())) }, "[true [b true]]")
	})
}

func TestWatchLeader(t *testing.T) {
	for _, layout := range []Layout{Curator, Kazoo} {
		calm(t, func(w *world) {
			join := func(id string, opts ...Option) *LeaderLatch {
				latch, err := JoinElection(w.ctx, w.connector(), "/e", append(opts, WithID(id), WithLayout(layout))...)
				w.must(err)
				return latch
			}
			a := join("a")
			news := make(chan any, 10)
			watcher, err := WatchLeader(w.ctx, w.connector(), "/e", func(id string, present bool) { news <- results(id, present) })
			w.must(err)
			w.shows(<-news, "[a true]")
			b, c := join("b"), join("c")
			b.Close()
			a.Close()
			w.shows(<-news, "[c true]")
			c.Close()
			w.shows(<-news, "[ false]")

			w.store("/e/other", "")
			_, err = w.admin.Create(w.ctx, "/e/lock-", nil, adminOnly, zk.Sequential)
			w.must(err)
			time.Sleep(time.Minute)
			w.failsWith(watcher.Err(), zk.ErrNoAuth)
			w.shows(len(news), "0")
		})
	}
}

func TestContendersOfASemaphore(t *testing.T) {
	for _, layout := range []Layout{Curator, Kazoo} {
		calm(t, func(w *world) {
			holds := make(chan *Hold, 4)
			for _, id := range []string{"a", "b", "c", "d"} {
				s := NewSemaphore(w.connect(), "/s", 2, WithID(id), WithLayout(layout))
				w.processes.Go(func() {
					h, _ := s.Acquire(w.ctx)
					holds <- h
				})
				w.settle()
			}
			w.wantContenders("/s", "a", "b")
			w.must((<-holds).Release(w.ctx))
			w.wantContenders("/s", "b", "c")
		})
	}
}

func TestSemaphoreRefusesAnotherLayout(t *testing.T) {
	for first, second := range map[Layout]Layout{Curator: Kazoo, Kazoo: Curator} {
		for _, limit := range []int{1, 5} {
			calm(t, func(w *world) {
				h := w.acquire(NewSemaphore(w.admin, "/s", limit, WithLayout(first)))
				next := NewSemaphore(w.connect(), "/s", limit, WithLayout(first))
				w.processes.Go(func() { w.must(w.acquire(next).Release(w.ctx)) })
				w.settle()
				_, err := NewSemaphore(w.connect(), "/s", limit, WithLayout(second)).Acquire(w.within(time.Minute))
				w.failsWith(err, ErrMalformed)
				w.must(h.Release(w.ctx))
				w.wait()
			})
		}
	}
}

func TestSemaphoreIgnoresOtherChildren(t *testing.T) {
	for layout, child := range map[Layout]string{Curator: "/s/d41d8cd98f00b204e9800998ecf8427e", Kazoo: "/s/config"} {
		calm(t, func(w *world) {
			w.store(child, "")
			_, err := NewSemaphore(w.admin, "/s", 1, WithLayout(layout)).TryAcquire(w.ctx)
			w.must(err)
		})
	}
}

func TestGroupReportsAnotherLayout(t *testing.T) {
	calm(t, func(w *world) {
		conn := NewConnector(func(context.Context) (*zk.Client, error) { return w.connect(), nil })
		defer conn.Close()
		w.store("/g/config", "")
		g, err := WatchGroup(w.ctx, conn, "/g", nil, WithLayout(Kazoo))
		w.must(errors.Join(err, g.Err()))
		_, err = JoinGroup(w.ctx, conn, "/g", Member{ID: "a"})
		w.must(err)
		w.settle()
		w.failsWith(g.Err(), ErrMalformed)
	})
}

func TestRefusedLatchesDoNotSpin(t *testing.T) {
	calm(t, func(w *world) {
		unreadable := []Option{WithACL(adminOnly), WithParentACL(zk.OpenACL)}
		plain := NewLeaderLatch(w.connect(), "/e", unreadable...)
		<-plain.Done()
		w.failsWith(plain.Err(), zk.ErrNoAuth)

		conn, _ := w.routed()
		_, err := JoinElection(w.ctx, conn, "/e", unreadable...)
		w.must(err)
		time.Sleep(time.Minute)
		if writes := w.current(conn).LastZxid(); writes > 300 {
			t.Errorf("%d writes in a minute", writes)
		}
	})
}
