// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

const patience = servertest.Patience

// cluster is an ensemble in this process, with the checks that these tests share.
type cluster struct {
	*servertest.Ensemble
	t testing.TB
}

// newCluster returns an ensemble with short ticks and extra lines in every zoo.cfg.
func newCluster(t testing.TB, roles, extra string) *cluster {
	t.Helper()
	return newClusterOn(t, nil, roles, extra)
}

// newPartitionable is like newCluster, but the servers are on a network in memory.
func newPartitionable(t testing.TB, roles, extra string) (*cluster, *testnet.Network) {
	t.Helper()
	n := servertest.NewNetwork(t, true)
	return newClusterOn(t, n, roles, extra), n
}

func newClusterOn(t testing.TB, n *testnet.Network, roles, extra string) *cluster {
	t.Helper()
	settings := map[string]string{"tickTime": "250", "initLimit": "40", "syncLimit": "8", "maxClientCnxns": "0"}
	e := servertest.NewEnsemble(t, roles, servertest.Options{Settings: settings, Net: n,
		Hooks: server.Options{Security: seclibs.Libraries{}}})
	e.Extra = extra
	return &cluster{e, t}
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) data(sid int) string { return c.Server(sid).DataDir }

func (c *cluster) load(sid int) *config.Config {
	c.t.Helper()
	cfg, err := config.Load(config.Source{File: c.Server(sid).ConfigFile()})
	c.must(err)
	return cfg
}

// wipe empties the data directory of a server that does not run.
func (c *cluster) wipe(sid int) {
	c.t.Helper()
	c.must(os.RemoveAll(filepath.Join(c.data(sid), "version-2")))
}

// await waits until ok holds.
func (c *cluster) await(what string, ok func() bool) {
	c.t.Helper()
	servertest.Await(c.t, what, ok)
}

// agree waits until all running servers have the same tree.
func (c *cluster) agree() {
	c.t.Helper()
	c.await("the same tree on every server", func() bool {
		type state struct {
			zxid   any
			digest uint64
			nodes  int
		}
		seen := map[state]bool{}
		for _, n := range c.Servers {
			if n.Running() {
				v := n.Local().Tree().View(0)
				seen[state{v.Zxid(), v.Digest(), v.Nodes()}] = true
				v.Close()
			}
		}
		return len(seen) == 1
	})
	for _, n := range c.Servers {
		if n.Running() {
			if bad := n.Local().Pipe().Counts().DigestMismatches.Load(); bad != 0 {
				c.t.Errorf("server %d: %d digests differed", n.ID, bad)
			}
		}
	}
}

// connect opens a session at servers, all of them if none is named.
func (c *cluster) connect(sids ...int) *zk.Client {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	c.t.Cleanup(cancel)
	cl, err := zk.Connect(ctx, c.Addr(sids...), zk.WithSessionTimeout(5*time.Second))
	c.must(err)
	c.t.Cleanup(func() { cl.Detach() })
	return cl
}

// said waits until the log of a server, since the test began, has a text.
func (c *cluster) said(sid int, text string) {
	c.t.Helper()
	c.Server(sid).Log.Await(c.t, text)
}

// create makes a znode, again and again while the connection is lost.
func (c *cluster) create(cl *zk.Client, path string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for {
		_, err := cl.Create(ctx, path, []byte(path), zk.OpenACL, 0)
		if err == nil {
			return
		}
		if _, there, e := cl.Exists(ctx, path); e == nil && there {
			return
		}
		if ctx.Err() != nil {
			c.t.Fatalf("create %s: %v", path, err)
		}
	}
}

// has checks that a server shows znodes, after a sync.
func (c *cluster) has(sid int, paths ...string) {
	c.t.Helper()
	cl := c.connect(sid)
	defer cl.Close()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	c.must(cl.Sync(ctx, "/"))
	for _, p := range paths {
		data, _, err := cl.Get(ctx, p)
		if err != nil || string(data) != p {
			c.t.Errorf("server %d: %s is %q, %v", sid, p, data, err)
		}
	}
}
