// SPDX-License-Identifier: Apache-2.0

package gateway_test

import (
	"context"
	"net"
	"sync/atomic"
	"testing"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/zk"
	"paddock/zktest"
)

type countingConn struct {
	net.Conn
	received *atomic.Int64
}

func (c countingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.received.Add(int64(n))
	return n, err
}

func TestPagesShareOneList(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := zktest.Start(t)
		direct := s.Connect()
		create(t, direct, "/app", "", zk.OpenACL)
		fill(t, direct, "/app", 5000)
		e := consoletest.Ensemble(t, "default", s.Addr())
		var received atomic.Int64
		dial := e.Login.Dialer
		e.Login.Dialer = func(ctx context.Context, addr string) (net.Conn, error) {
			conn, err := dial(ctx, addr)
			return countingConn{conn, &received}, err
		}
		c := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{e}})
		var page struct{ Next string }
		c.Get("/children/v1/app?limit=1").Into(&page)
		received.Store(0)
		c.Get("/children/v1/app?limit=1&after="+page.Next).Want(200, `"next"`)
		if n := received.Load(); n > 5000 {
			t.Errorf("the server has sent %d bytes for a page of one child", n)
		}
	})
}
