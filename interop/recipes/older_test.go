// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zk/recipes"
)

// TestOlderApache runs on the server under test, and on each release from 3.5 that apache/older names.
func TestOlderApache(t *testing.T) {
	needSuite(t)
	text, err := os.ReadFile("../apache/older")
	must(t, err)
	for _, release := range append(strings.Fields(string(text)), "SUT") {
		if strings.HasPrefix(release, "3.4.") { // it has no containers
			continue
		}
		t.Run(release, func(t *testing.T) {
			command := "SUT"
			if release != command {
				command = "REFERENCE"
				t.Setenv("APACHE_VERSION", release)
			}
			server, addr := startServer(t, command, 1, "")
			defer func() { ports-- }() // the suite has only ten
			defer server.Kill()
			must(t, server.AwaitServing(addr))
			o := older{t, addr, nil}
			o.writer = o.connect()
			o.lostReplyOfAcquire()
			o.queueIsDrained()
			if !strings.HasPrefix(release, "3.5.") { // it has no persistent watches
				o.consumerWaits()
				o.cachesShareAPath()
				o.oneShotsOutliveAWatcher()
			}
		})
	}
}

type older struct {
	t      *testing.T
	addr   string
	writer *zk.Client
}

func (o older) connect(opts ...zk.Option) *zk.Client {
	c, err := zk.Connect(deadline(o.t), o.addr, opts...)
	must(o.t, err)
	o.t.Cleanup(c.Detach)
	return c
}

func (o older) store(path, data string) {
	_, err := o.writer.CreateWithParents(deadline(o.t), zk.CreateOp(path, []byte(data), zk.OpenACL, 0), zk.OpenACL)
	if errors.Is(err, zk.ErrNodeExists) {
		_, err = o.writer.Set(deadline(o.t), path, []byte(data), zk.AnyVersion)
	}
	must(o.t, err)
}

func (o older) wantEvent(events <-chan zk.Event, want zk.EventType) {
	o.t.Helper()
	for ctx := deadline(o.t); ; {
		select {
		case ev, ok := <-events:
			if ev.Type == want {
				return
			} else if !ok {
				o.t.Fatalf("the watch has ended without %v", want)
			}
		case <-ctx.Done():
			o.t.Fatalf("no %v", want)
		}
	}
}

// lossy loses the next reply after lose is set.
type lossy struct {
	net.Conn
	lose *atomic.Bool
}

func (c lossy) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.lose.Swap(false) {
		return 0, net.ErrClosed
	}
	return n, err
}

func (o older) lostReplyOfAcquire() {
	t, ctx := o.t, deadline(o.t)
	o.store("/lock", "")
	var lose atomic.Bool
	c := o.connect(zk.WithDialer(func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
		return lossy{conn, &lose}, err
	}))
	lose.Store(true)
	hold, err := recipes.NewLock(c, "/lock").Acquire(ctx)
	must(t, err)
	must(t, hold.Release(hold.Context()))
	if left, err := c.Children(ctx, "/lock"); len(left) > 0 || err != nil {
		t.Errorf("the lock has the znodes %q, %v", left, err)
	}
}

// Before 3.9 a server keeps one kind of watch for each path and connection.
func (o older) cachesShareAPath() {
	t, ctx := o.t, deadline(o.t)
	o.store("/app/db", "")
	c := o.connect()
	conn := recipes.NewConnector(func(context.Context) (*zk.Client, error) { return c, nil })
	defer conn.Close()
	tree, err := recipes.WatchTree(ctx, conn, "/app", nil)
	must(t, err)
	cfg, err := recipes.WatchConfig(ctx, conn, "/app", func(b []byte) (string, error) { return string(b), nil }, nil)
	must(t, err)
	follow := func(value string, withTree bool) {
		t.Helper()
		for _, value := range []string{value + " 1", value + " 2"} {
			o.store("/app", value)
			o.store("/app/db", value)
			testutil.Await(t, value, func() bool {
				db, _ := tree.Get("/app/db")
				return cfg.Get() == value && cfg.Err() == nil && (!withTree || string(db.Data) == value && tree.Err() == nil)
			})
		}
	}
	follow("with two caches", true)

	_, _, changed, err := c.GetWatch(ctx, "/app")
	must(t, err)
	follow("after GetWatch", true)
	o.wantEvent(changed, zk.EventDataChanged)

	_, _, changed, err = c.ChildrenWatch(ctx, "/app")
	must(t, err)
	follow("after ChildrenWatch", true)
	o.store("/app/new", "")
	o.wantEvent(changed, zk.EventChildrenChanged)

	tree.Close()
	follow("without the tree", false)
	cfg.Close()
	testutil.Await(t, "the removal of the watch", func() bool { return errors.Is(c.CheckWatches(ctx, "/app", zk.WatchAny), zk.ErrNoWatcher) })
}

func (o older) oneShotsOutliveAWatcher() {
	t, ctx, c := o.t, deadline(o.t), o.connect()
	for _, mode := range []zk.Mode{zk.Persistent, zk.Recursive} {
		o.store("/dir", "")
		must(t, c.Sync(ctx, "/"))
		_, _, data, err := c.GetWatch(ctx, "/dir")
		must(t, err)
		_, _, children, err := c.ChildrenWatch(ctx, "/dir")
		must(t, err)
		w, err := c.AddWatch(ctx, "/dir", mode)
		must(t, err)
		w.Close()
		o.store("/dir/child", "")
		o.wantEvent(children, zk.EventChildrenChanged)
		o.store("/dir", "")
		o.wantEvent(data, zk.EventDataChanged)
		must(t, c.DeleteAll(ctx, "/dir"))
	}
}

func (o older) queueIsDrained() {
	ctx, q := deadline(o.t), recipes.NewPriorityQueue(o.connect(), "/drained")
	for _, job := range []string{"c", "b", "a"} {
		must(o.t, q.Put(ctx, []byte(job), int32(job[0])))
	}
	for _, job := range []string{"a", "b", "c"} {
		item, err := q.Take(ctx)
		must(o.t, err)
		same(o.t, string(item.Data), job)
		must(o.t, item.Ack(ctx))
	}
	_, err := q.TryTake(ctx)
	same(o.t, err, recipes.ErrEmpty)
}

func (o older) consumerWaits() {
	ctx, q := deadline(o.t), recipes.NewDelayQueue(o.connect(), "/awaited")
	for range 3 {
		put := make(chan error, 1)
		go func() {
			put <- recipes.NewDelayQueue(o.writer, "/awaited").Put(ctx, nil, time.Now().Add(50*time.Millisecond))
		}()
		item, err := q.Take(ctx)
		must(o.t, errors.Join(err, <-put))
		must(o.t, item.Ack(ctx))
	}
}
