// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bytes"
	"context"
	"io"
	"net"
	"slices"
	"sync/atomic"
	"testing"

	"paddock/internal/ops/progress"
	"paddock/internal/security/acl"
	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest"
)

// A lossyConn breaks instead of delivering the response to the first request with an entry of the scheme auth.
type lossyConn struct {
	net.Conn
	broken *atomic.Bool
	loses  atomic.Bool
}

func (c *lossyConn) Write(b []byte) (int, error) {
	if bytes.Contains(b, []byte("\x04auth")) && !c.broken.Swap(true) {
		c.loses.Store(true)
	}
	return c.Conn.Write(b)
}

func (c *lossyConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.loses.Load() {
		return 0, io.ErrUnexpectedEOF
	}
	return n, err
}

func TestCopyClosesFirst(t *testing.T) {
	final := []zk.ACL{{Perms: zk.PermAll, Scheme: acl.Digest, ID: "ann:" + acl.DigestHashes([]byte("ann:pw"))[0]}}
	for name, login := range map[string]string{"without a login": "", "the response is lost": "joe:pw"} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				ctx, server, broken := t.Context(), zktest.Start(t), new(atomic.Bool)
				c := server.Connect(zk.WithDialer(func(ctx context.Context, addr string) (net.Conn, error) {
					conn, err := testnet.Dialer(t)(ctx, addr)
					return &lossyConn{Conn: conn, broken: broken}, err
				}))
				_, err := c.Multi(ctx, zk.CreateOp("/a", []byte("old"), zk.OpenACL, 0))
				must(t, err)
				site := siteOf(t, c)
				if login != "" {
					must(t, c.AddAuth(ctx, acl.Digest, []byte(login)))
					site.Rights.Digests = []string{login}
				}
				d := dumpOf(t, []Znode{{Path: "/a", Data: []byte("new"), ACL: final}})
				p, err := NewCopy(ctx, site, d, "/a", CopyOptions{Policy: Overwrite}, progress.None)
				must(t, err)
				defer p.Close()
				_, err = p.Apply(ctx, progress.None)
				must(t, err)

				owner := server.Connect()
				must(t, owner.AddAuth(ctx, acl.Digest, []byte("ann:pw")))
				list, stat, err := owner.GetACL(ctx, "/a")
				must(t, err)
				hasAllWrites := stat.Version == 1 && stat.Aversion == 2
				if !slices.Equal(list, final) || !hasAllWrites || broken.Load() != (login != "") {
					t.Errorf("the ACL is %v, with %+v; the connection broke: %t", list, stat, broken.Load())
				}
			})
		})
	}
}
