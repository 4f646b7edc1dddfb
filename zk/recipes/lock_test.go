// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/data/contender"
	"paddock/proto"
	"paddock/zk"
)

func (w *world) acquire(l acquirer) *Hold {
	w.t.Helper()
	h, err := l.Acquire(w.ctx)
	w.must(err)
	return h
}

func (w *world) wantBusy(l acquirer) {
	w.t.Helper()
	if _, err := l.TryAcquire(w.ctx); err != ErrBusy {
		w.t.Fatalf("TryAcquire: %v, want ErrBusy", err)
	}
}

// ephemerals returns the sorted ephemeral znodes of c.
func (w *world) ephemerals(c *zk.Client) []string {
	paths, err := c.GetEphemerals(w.ctx, "/")
	w.must(err)
	return slices.Sorted(slices.Values(paths))
}

func (w *world) wantContenders(path string, want ...string) {
	w.t.Helper()
	w.settle()
	if got, err := Contenders(w.ctx, w.admin, path); err != nil || !slices.Equal(got, want) {
		w.t.Fatalf("contenders: %q, %v, want %q", got, err, want)
	}
}

// The names are those that Curator 5.9.0 and kazoo 2.11 create.
func TestLockLayouts(t *testing.T) {
	expand := strings.NewReplacer("UUID", "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "HEX", "[0-9a-f]{32}", "#", "0000000000")
	for _, tt := range []struct {
		name, curator, kazoo string
		take                 func(*world, ...Option)
	}{
		{"lock", "_c_UUID-lock-#", "HEX__lock__#", func(w *world, o ...Option) { w.acquire(NewLock(w.admin, "/a/b", o...)) }},
		{"read", "_c_UUID-__READ__#", "HEX__rlock__#", func(w *world, o ...Option) { w.acquire(NewReadLock(w.admin, "/a/b", o...)) }},
		{"write", "_c_UUID-__WRIT__#", "HEX__lock__#", func(w *world, o ...Option) { w.acquire(NewWriteLock(w.admin, "/a/b", o...)) }},
		{"semaphore", "leases/_c_UUID-lease-#", "HEX", func(w *world, o ...Option) { w.acquire(NewSemaphore(w.admin, "/a/b", 2, o...)) }},
		{"latch", "_c_UUID-latch-#", "HEX__lock__#", func(w *world, o ...Option) { NewLeaderLatch(w.admin, "/a/b", o...).Await(w.ctx) }},
		{"double barrier", "UUID", "HEX", func(w *world, o ...Option) { NewDoubleBarrier(w.admin, "/a/b", 1, o...).Enter(w.ctx) }},
	} {
		for layout, want := range map[Layout]string{Curator: tt.curator, Kazoo: tt.kazoo} {
			calm(t, func(w *world) {
				acl := []zk.ACL{{Perms: zk.PermAll &^ zk.PermWrite, Scheme: "world", ID: "anyone"}}
				tt.take(w, WithLayout(layout), WithID("me"), WithACL(acl))
				path := strings.Join(w.ephemerals(w.admin), " ")
				data, _, _ := w.admin.Get(w.ctx, path)
				if !regexp.MustCompile("^/a/b/"+expand.Replace(want)+"$").MatchString(path) || string(data) != "me" {
					w.t.Errorf("%s: %s holds %q, want %s", tt.name, path, data, want)
				}
				for _, path := range []string{"/a", path} {
					if got, _, _ := w.admin.GetACL(w.ctx, path); !slices.Equal(got, acl) {
						w.t.Errorf("%s: %s has the ACL %v", tt.name, path, got)
					}
				}
			})
		}
	}
}

func TestFenceOutlastsTheParent(t *testing.T) {
	for _, layout := range []Layout{Curator, Kazoo} {
		calm(t, func(w *world) {
			l := NewLock(w.admin, "/l", WithLayout(layout))
			first := w.acquire(l)
			w.must(first.Release(w.ctx))
			time.Sleep(3 * time.Minute)
			if _, stays, _ := w.admin.Exists(w.ctx, "/l"); stays != (layout == Kazoo) {
				w.t.Errorf("layout %d: the parent exists: %v", layout, stays)
			}
			if second := w.acquire(l); second.Fence() <= first.Fence() {
				w.t.Errorf("the fencing number %d follows %d", second.Fence(), first.Fence())
			}
		})
	}
}

func TestHoldEndsWhenItMayBeLost(t *testing.T) {
	for _, tt := range []struct {
		name   string
		want   []error // one of them
		within time.Duration
		cause  func(*world, *zk.Client)
	}{
		{"silence", []error{zk.ErrLeaseExpired}, sessionTimeout - time.Second, func(w *world, c *zk.Client) { w.stop(c, time.Minute) }},
		{"expiry", []error{zk.ErrSessionExpired, ErrLost}, time.Second, (*world).expire},
		{"close", []error{zk.ErrClosed}, time.Millisecond, func(_ *world, c *zk.Client) { c.Close() }},
		{"deletion", []error{ErrLost}, 10 * time.Millisecond, func(w *world, c *zk.Client) {
			w.must(w.admin.Delete(w.ctx, w.ephemerals(c)[1], zk.AnyVersion))
		}},
	} {
		calm(t, func(w *world) {
			c := w.connect()
			h := w.acquire(NewMultiLock(c, []string{"/a", "/b"}))
			ctx, cancel := context.WithCancel(h.Context())
			defer cancel()
			w.server.Drop(c.SessionID())
			time.Sleep(time.Minute)
			_, err := w.admin.Set(w.ctx, w.ephemerals(c)[1], nil, zk.AnyVersion)
			w.must(err)
			w.settle()
			w.must(context.Cause(ctx)) // neither a quick reconnect nor new data ends a hold
			tt.cause(w, c)
			time.Sleep(tt.within)
			if err := context.Cause(ctx); !slices.ContainsFunc(tt.want, func(want error) bool { return errors.Is(err, want) }) {
				w.t.Errorf("%s: the cause is %v, want %v", tt.name, err, tt.want)
			}
			w.must(h.Release(w.ctx))
		})
	}
}

func TestHoldGuardsWrites(t *testing.T) {
	calm(t, func(w *world) {
		h := w.acquire(NewLock(w.admin, "/l"))
		write := append(h.Checks(), zk.SetOp("/", nil, zk.AnyVersion))
		_, err := w.admin.Multi(w.ctx, write...)
		w.must(errors.Join(err, h.Release(w.ctx), h.Release(w.ctx)))
		if _, err := w.admin.Multi(w.ctx, write...); !errors.Is(err, zk.ErrNoNode) || context.Cause(h.Context()) != context.Canceled {
			w.t.Errorf("after Release: the write gives %v, the context %v", err, context.Cause(h.Context()))
		}
	})
}

func TestReadersShareAndDoNotOvertake(t *testing.T) {
	calm(t, func(w *world) {
		read := NewReadLock(w.admin, "/l", WithID("r"))
		first, second := w.acquire(read), w.acquire(read)
		w.must(second.Release(w.ctx))
		w.wantBusy(NewWriteLock(w.admin, "/l"))
		w.spawn(func(c *zk.Client) error { return w.takeTurn(w.ctx, c, NewWriteLock(c, "/l", WithID("w")), false) })
		w.settle()
		w.wantBusy(read)
		w.wantContenders("/l", "r", "w")
		w.must(first.Release(w.ctx))
		w.awaitNoChildren("/l")
	})
}

func TestMultiLockTakesAllOrNone(t *testing.T) {
	calm(t, func(w *world) {
		w.acquire(NewLock(w.admin, "/b"))
		w.wantBusy(NewMultiLock(w.admin, []string{"/b", "/a"}))
		w.wantContenders("/a")
		w.acquire(NewMultiLock(w.admin, []string{"/a", "/a"}))
	})
}

func TestWaiterWhoseZnodeIsDeletedStartsAgain(t *testing.T) {
	for name, lock := range map[string]func(*zk.Client, ...string) acquirer{
		"lock":       func(c *zk.Client, _ ...string) acquirer { return NewLock(c, "/l") },
		"semaphore":  func(c *zk.Client, _ ...string) acquirer { return NewSemaphore(c, "/l", 1) },
		"multi-lock": func(c *zk.Client, more ...string) acquirer { return NewMultiLock(c, append(more, "/l")) },
	} {
		calm(t, func(w *world) {
			h, c := w.acquire(lock(w.admin)), w.connect()
			w.processes.Go(func() {
				if _, err := c.Multi(w.ctx, w.acquire(lock(c, "/a")).Checks()...); err != nil {
					w.t.Errorf("%s: %v", name, err)
				}
			})
			w.settle()
			w.must(w.admin.Delete(w.ctx, w.ephemerals(c)[0], zk.AnyVersion))
			w.must(h.Release(w.ctx))
			w.wait()
		})
	}
}

func TestAcquireRefusals(t *testing.T) {
	calm(t, func(w *world) {
		c, kazoo := w.admin, WithLayout(Kazoo)
		w.must(newBase(c, "/", nil).ensure(w.ctx, "/s", nil))
		w.acquire(NewSemaphore(c, "/s", 1, kazoo))
		rootless, err := zk.Connect(w.ctx, w.server.Addr()+"/missing", zk.WithDialer(w.server.Dial))
		w.must(err)
		defer rootless.Close()
		for _, tt := range []struct {
			lock acquirer
			want string
		}{
			{NewLock(c, ""), zk.ErrBadArguments.Error()},
			{NewLock(c, "/a/"), zk.ErrBadArguments.Error()},
			{NewLock(c, "/closed", WithACL(zk.ReadACL)), zk.ErrNoAuth.Error()},
			{NewLock(rootless, "/a/b"), zk.ErrNoNode.Error()},
			{NewMultiLock(c, nil), "at least one path"},
			{NewSemaphore(c, "/s", 0), "less than 1"},
			{NewSemaphore(c, "/s", 2, kazoo), `has the limit "1", not 2`},
			{NewSemaphore(c, "/s", 1, kazoo), ErrBusy.Error()},
		} {
			if _, err := tt.lock.TryAcquire(w.ctx); !strings.Contains(fmt.Sprint(err), tt.want) {
				w.t.Errorf("got %v, want %q", err, tt.want)
			}
		}
	})
}

func TestBlocker(t *testing.T) {
	own, _ := contender.Parse("x-lock-0000000005")
	for _, tt := range []struct{ name, children, want string }{
		{"the nearest", "z-lock-0000000000 a-lock-0000000003 b-lock-0000000002 c-lock-0000000006", "a-lock-0000000003"},
		{"another layout", "a__lock__0000000000", "a__lock__0000000000"},
		{"other znodes", "a 0000000001 order-0000000001 lock-1", ""},
		{"a counter that has wrapped", "a-lock--2147483648 a-lock--000000001 a__lock__-000000001", ""},
	} {
		if got := own.Blocker(strings.Fields(tt.children)); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
	if _, ok := contender.Parse("x-lock-2147483647"); ok {
		t.Error("the last number, which a server repeats, is accepted")
	}
}

func TestLockWithTooManyChildrenLeavesNoZnode(t *testing.T) {
	calm(t, func(w *world) {
		w.must(newBase(w.admin, "/", nil).ensure(w.ctx, "/app/l/"+strings.Repeat("x", 1000), nil))
		c, err := zk.Connect(w.ctx, w.server.Addr()+"/app", zk.WithDialer((&proxy{w: w}).dial), zk.WithMaxReply(500))
		w.must(err)
		defer c.Close()
		duringCreate, cancel := context.WithTimeout(w.ctx, time.Microsecond)
		defer cancel()
		for _, ctx := range []context.Context{duringCreate, w.ctx} {
			_, err := NewLock(c, "/l").Acquire(ctx)
			if _, tooLarge := errors.AsType[*zk.ReplyTooLargeError](err); tooLarge != (ctx == w.ctx) {
				w.t.Errorf("Acquire: %v", err)
			}
			w.wantContenders("/app/l")
		}
	})
}

func TestCallsThatTimeOutLeaveNoWatch(t *testing.T) {
	calm(t, func(w *world) {
		c := w.connect()
		holder := w.acquire(NewLock(w.admin, "/l")).grants[0].path
		semaphore := NewSemaphore(c, "/s", 1, WithLayout(Kazoo))
		w.acquire(semaphore)
		w.must(NewBarrier(w.admin, "/b").Set(w.ctx))
		for watched, call := range map[string]func(context.Context) error{
			holder:     func(ctx context.Context) error { return w.takeTurn(ctx, c, NewLock(c, "/l"), false) },
			"/s":       func(ctx context.Context) error { return w.takeTurn(ctx, c, semaphore, false) },
			"/b":       NewBarrier(c, "/b").Wait,
			"/d/ready": NewDoubleBarrier(c, "/d", 2).Enter,
		} {
			w.failsWith(call(w.within(time.Second)), context.DeadlineExceeded)
			if c.ForgetWatches(watched, zk.WatchAny) == nil {
				w.t.Errorf("the client still watches %s", watched)
			}
		}
	})
}

func TestWaiterKeepsItsWatchWhenAnotherGivesUp(t *testing.T) {
	calm(t, func(w *world) {
		h, read := w.acquire(NewWriteLock(w.admin, "/l")), NewReadLock(w.connect(), "/l")
		w.processes.Go(func() { w.acquire(read) })
		_, err := read.Acquire(w.within(time.Second))
		w.failsWith(err, context.DeadlineExceeded)
		w.must(h.Release(w.ctx))
		w.wait()
	})
}

// After a lost reply, a lagging server would not show the znode, and the lock would create a second one.
func TestSearchForOwnZnodeSyncsFirst(t *testing.T) {
	calm(t, func(w *world) {
		var calls []proto.OpCode
		record := func(_ context.Context, op proto.OpCode, _ string) func(zk.CallInfo) {
			calls = append(calls, op)
			return nil
		}
		conn, _ := w.routed(zk.WithHooks(zk.Hooks{Call: record}))
		_, err := newBase(w.current(conn), "/lock", nil).find(w.ctx, "/lock/own-")
		w.must(err)
		w.shows(results(calls), "[[sync getEphemerals]]")
	})
}
