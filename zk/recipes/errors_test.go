// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/zk"
	"paddock/zktest"
)

func TestLeaderThatReleasesItsHoldKeepsItsError(t *testing.T) {
	calm(t, func(w *world) {
		failure, terms := errors.New("wrong password"), 0
		err := NewLeaderSelector(w.connect(), "/l").Run(w.within(time.Second), func(ctx context.Context, h *Hold) error {
			w.must(h.Release(ctx))
			terms++
			if terms == 1 {
				return ctx.Err() // only resigns
			}
			return failure
		})
		w.failsWith(err, failure)
		w.shows(terms, "2")
	})
}

func TestConsumeReportsAReleasedItemAndPauses(t *testing.T) {
	calm(t, func(w *world) {
		q, calls := NewQueue(w.connect(), "/q"), 0
		w.must(q.Put(w.ctx, nil))
		var reported error
		err := q.Consume(w.within(5*time.Second), func(ctx context.Context, item *Item) error {
			defer item.Release(ctx)
			calls++
			return nil
		}, func(err error) { reported = err })
		w.failsWith(err, context.DeadlineExceeded)
		w.failsWith(reported, errReleased)
		w.shows(results(calls < 20, len(w.dump("/q"))), "[true 1]")
	})
}

func TestConsumeOutlastsAFullQuota(t *testing.T) {
	calm(t, func(w *world) {
		w.server = zktest.Start(w.t, zktest.WithoutSockets(), zktest.WithSetting("enforceQuota", "true"))
		w.admin = w.server.Connect()
		q := NewQueue(w.admin, "/app/q")
		w.must(q.Put(w.ctx, nil))
		w.settle()
		const limits = "/zookeeper/quota/app/zookeeper_limits"
		w.store(limits, "count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=4")
		w.store("/zookeeper/quota/app/zookeeper_stats", "count=0,bytes=0")
		ctx, stop := context.WithCancel(w.ctx)
		defer stop()
		err := q.Consume(ctx, func(context.Context, *Item) error {
			stop()
			return nil
		}, func(err error) {
			w.failsWith(err, zk.ErrQuotaExceeded)
			w.store("/reports/quota", "")
			w.store(limits, "count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=100")
		})
		w.failsWith(err, context.Canceled)
		w.shows(results(w.dump("/reports"), w.dump("/app/q")), "[[quota=] []]")
	})
}

func TestBackgroundRecipeSaysWhyItCannotConnect(t *testing.T) {
	calm(t, func(w *world) {
		var blocked atomic.Bool
		dial := func(ctx context.Context, addr string) (net.Conn, error) {
			if blocked.Load() {
				return nil, errors.New("blocked by a firewall")
			}
			return w.server.Dial(ctx, addr)
		}
		conn := NewConnector(func(ctx context.Context) (*zk.Client, error) {
			return zk.Connect(ctx, w.server.Addr(), zk.WithDialer(dial), zk.WithSessionTimeout(sessionTimeout))
		})
		defer conn.Close()
		wantReason := func(err error) {
			w.t.Helper()
			if !strings.Contains(fmt.Sprint(err), "firewall") || errors.Is(err, context.Canceled) {
				w.t.Errorf("the error is %v", err)
			}
		}
		blocked.Store(true)
		_, err := WatchNode(w.within(time.Second), conn, "/a", nil)
		w.failsWith(err, context.DeadlineExceeded)
		wantReason(err)

		blocked.Store(false)
		cache, err := WatchNode(w.ctx, conn, "/a", nil)
		w.must(err)
		latch, err := JoinElection(w.ctx, conn, "/l")
		w.must(err)
		blocked.Store(true)
		w.current(conn).Expire()
		time.Sleep(firstConnectLimit + 2*time.Second)
		wantReason(cache.Err())
		wantReason(latch.Err())
		blocked.Store(false)
		w.converges(func() any { return results(cache.Err(), latch.Err()) }, "[<nil> <nil>]")
	})
}

func TestSlowConnectFunctionSucceeds(t *testing.T) {
	calm(t, func(w *world) {
		conn := NewConnector(func(ctx context.Context) (*zk.Client, error) {
			select {
			case <-time.After(3 * firstConnectLimit):
				return w.connect(), nil
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		})
		defer conn.Close()
		w.shows(w.current(conn).State() == zk.Connected, "true")
	})
}

func TestRunRetriesOnlyTheChecksOfAHold(t *testing.T) {
	calm(t, func(w *world) {
		calls := 0
		err := w.connector().Run(w.ctx, func(c *zk.Client) error {
			h, err := NewLock(c, "/l").Acquire(w.ctx)
			w.must(err)
			defer h.Release(w.ctx)
			calls++
			if calls == 1 {
				w.must(w.admin.DeleteAll(w.ctx, "/l"))
			}
			_, err = c.Multi(w.ctx, append(h.Checks(), zk.CheckOp("/missing", zk.AnyVersion))...)
			return err
		})
		w.failsWith(err, zk.ErrNoNode)
		w.shows(calls, "2")
	})
}

func TestRetryOutlastsALostConnection(t *testing.T) {
	calm(t, func(w *world) {
		c, calls := w.connect(), 0
		w.mu.Lock()
		w.faults = map[int]fault{w.messages: cutBefore}
		w.mu.Unlock()
		err := Retry(w.ctx, func() error {
			calls++
			_, _, err := c.Get(w.ctx, "/missing")
			return err
		})
		w.failsWith(err, zk.ErrNoNode)
		w.shows(calls, "2")
	})
}

func TestCounterSetRepairsMalformedData(t *testing.T) {
	calm(t, func(w *world) {
		w.store("/n", "rubbish")
		counter := NewCounter(w.admin, "/n")
		w.must(counter.Set(w.ctx, 7))
		w.shows(results(counter.Get(w.ctx)), "[7 <nil>]")
	})
}

func TestPartyInTheCuratorLayoutIsMalformed(t *testing.T) {
	calm(t, func(w *world) {
		conn := w.connector()
		_, err := JoinGroup(w.ctx, conn, "/g", Member{ID: "a"}, WithLayout(Kazoo))
		w.must(err)
		g, err := WatchGroup(w.ctx, conn, "/g", nil)
		w.must(err)
		w.shows(g.Members(), "[]")
		w.failsWith(g.Err(), ErrMalformed)
	})
}
