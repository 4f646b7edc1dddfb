// SPDX-License-Identifier: Apache-2.0

package zk_test

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zktest"
)

// withServer runs a test that calls serverAddr: on virtual time, or on real time if ZK_TEST_SERVER
// names another implementation to compare with.
func withServer(t *testing.T, test func(*testing.T)) {
	if os.Getenv("ZK_TEST_SERVER") != "" {
		test(t)
		return
	}
	testnet.Bubble(t, test)
}

// serverAddr returns ZK_TEST_SERVER, or else a fresh server.
func serverAddr(t *testing.T) string {
	if addr := os.Getenv("ZK_TEST_SERVER"); addr != "" {
		return addr
	}
	return zktest.Start(t).Addr()
}

func testContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), testutil.Patience)
	t.Cleanup(cancel)
	return ctx
}

// cutter is a Dialer whose connections the test can break.
type cutter struct {
	t testing.TB

	mu    sync.Mutex
	conns []net.Conn
}

func (k *cutter) dial(ctx context.Context, server string) (net.Conn, error) {
	conn, err := testnet.Dialer(k.t)(ctx, server)
	if err == nil {
		k.mu.Lock()
		k.conns = append(k.conns, conn)
		k.mu.Unlock()
	}
	return conn, err
}

func (k *cutter) cut() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, conn := range k.conns {
		conn.Close()
	}
	k.conns = nil
}

func connect(t testing.TB, servers string, opts ...zk.Option) *zk.Client {
	t.Helper()
	opts = append([]zk.Option{zk.WithDialer(testnet.Dialer(t))}, opts...)
	c, err := zk.Connect(testContext(t), servers, opts...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// home creates an empty znode for the test and returns its path.
func home(t testing.TB, c *zk.Client) string {
	t.Helper()
	path, err := c.Create(testContext(t), "/"+strings.ReplaceAll(t.Name(), "/", "-")+"-", nil, zk.OpenACL, zk.Sequential)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func must[T any](v T, err error) func(testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func want(t testing.TB, what string, err error, code error) {
	t.Helper()
	if !errors.Is(err, code) {
		t.Errorf("%s: error %v, want %v", what, err, code)
	}
}

func nextEvent(t testing.TB, ch <-chan zk.Event) zk.Event {
	t.Helper()
	select {
	case ev, ok := <-ch:
		if !ok {
			t.Fatal("channel closed, an event is due")
		}
		return ev
	case <-time.After(testutil.Patience):
		t.Fatalf("no event in %v", testutil.Patience)
	}
	panic("not reached")
}

func wantEvent(t testing.TB, ch <-chan zk.Event, typ zk.EventType, path string) zk.Event {
	t.Helper()
	ev := nextEvent(t, ch)
	if ev.Type != typ || ev.Path != path {
		t.Fatalf("event %v %q, want %v %q", ev.Type, ev.Path, typ, path)
	}
	return ev
}
