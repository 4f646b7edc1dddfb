// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testport"
	"paddock/internal/test/testutil"
	"paddock/zk"
)

const patience = servertest.Patience

// retryPause follows a failed request. An error can come at once, and virtual time passes only in a wait.
const retryPause = 10 * time.Millisecond

// The tests of this package run in a Bubble, with production's timing. Four check the wiring to real
// sockets and disks, and two need real time because they hold the lock of a tree. Each of them says so.

// runInBubble runs a row of a table in its own Bubble.
func runInBubble(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { servertest.Bubble(t, test) })
}

// runToday is like runInBubble, but the clock starts today, when the certificates of a table are valid.
func runToday(t *testing.T, name string, test func(*testing.T)) {
	today := time.Now().Truncate(time.Hour)
	runInBubble(t, name, func(t *testing.T) {
		testutil.SkipTime(t, time.Until(today))
		test(t)
	})
}

// freePort returns an unused port, in memory inside a Bubble.
func freePort(t testing.TB) int {
	if n := testnet.Of(t); n != nil {
		return n.Port()
	}
	return testport.Free(t)
}

// mustDial opens a connection that fails after patience, and ends with the test.
func mustDial(t testing.TB, addr string) net.Conn {
	t.Helper()
	nc, err := testnet.Dialer(t)(t.Context(), addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	nc.SetDeadline(time.Now().Add(patience))
	return nc
}

// wordOn returns the answer to a four-letter word, or "" if the connection fails.
func wordOn(nc net.Conn, word string) string {
	defer nc.Close()
	io.WriteString(nc, word)
	answer, _ := io.ReadAll(nc)
	return string(answer)
}

// cluster is an ensemble in this process, with the checks that these tests share.
type cluster struct {
	*servertest.Ensemble
	t      testing.TB
	dialer func(ctx context.Context, addr string) (net.Conn, error) // of clients
}

// newCluster returns an ensemble with extra lines in every zoo.cfg. In a Bubble its network and its
// disks are in memory.
func newCluster(t testing.TB, roles, extra string) *cluster {
	t.Helper()
	c := newClusterWith(t, servertest.Options{}, roles, extra)
	if testnet.Of(t) != nil {
		for _, s := range c.Servers {
			s.Hooks.ConfigFS = unflushed{vfs.OS}
		}
	}
	return c
}

// newClusterWithFiles is like newCluster, but the data is in real files, for the tools that read them.
func newClusterWithFiles(t testing.TB, roles, extra string) *cluster {
	t.Helper()
	opt := servertest.Options{OnDisk: true, Hooks: server.Options{FS: unflushed{vfs.OS}}}
	return newClusterWith(t, opt, roles, "preAllocSize=16\n"+extra)
}

// newClusterOnDisk is like newClusterWithFiles, but the servers also lock and flush. It is for the
// tests that also run on Windows, which has its own rules about open files.
func newClusterOnDisk(t testing.TB, roles, extra string) *cluster {
	t.Helper()
	return newClusterWith(t, servertest.Options{OnDisk: true}, roles, "preAllocSize=16\n"+extra)
}

// newClusterOnRealTime is for a test that holds the lock of a tree. A goroutine that waits for that
// lock would stop the clock of a Bubble. The network and the disks are still in memory.
func newClusterOnRealTime(t testing.TB, roles, extra string) *cluster {
	t.Helper()
	n := servertest.NewNetwork(t, false)
	c := newClusterWith(t, servertest.Options{Net: n}, roles, "preAllocSize=0\n"+extra)
	c.dialer = n.Dial
	for _, s := range c.Servers {
		s.Hooks.FS, s.Hooks.ConfigFS = vfs.NewMem(), unflushed{vfs.OS}
	}
	return c
}

func newClusterWith(t testing.TB, opt servertest.Options, roles, extra string) *cluster {
	t.Helper()
	opt.Hooks.Security = seclibs.Libraries{}
	opt.Settings = map[string]string{"maxClientCnxns": "0"}
	if testnet.Of(t) == nil { // a stall of the machine must not end a role or a session
		maps.Copy(opt.Settings, map[string]string{"quickFailover": "false", "initLimit": "200", "syncLimit": "200", "maxSessionTimeout": "60000"})
	}
	e := servertest.NewEnsemble(t, roles, opt)
	e.Extra = extra
	return &cluster{e, t, testnet.Dialer(t)}
}

// unflushed is a file system that never waits for its disk.
type unflushed struct{ vfs.FS }

func (unflushed) SyncDir(string) error { return nil }

func (f unflushed) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	h, err := f.FS.OpenFile(name, flag, perm)
	return unflushedFile{h}, err
}

type unflushedFile struct{ vfs.File }

func (unflushedFile) Sync() error     { return nil }
func (unflushedFile) Datasync() error { return nil }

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
	if c.Server(sid).OnDisk {
		c.must(os.RemoveAll(c.file(sid, "")))
	} else {
		c.Server(sid).Hooks.FS = vfs.NewMem()
	}
}

// file returns the path of a data file.
func (c *cluster) file(sid int, name string) string {
	return filepath.Join(c.data(sid), "version-2", name)
}

// logs returns the paths of a server's transaction logs.
func (c *cluster) logs(sid int) (paths []string) {
	c.t.Helper()
	files, err := c.Server(sid).Disk().ReadDir(c.file(sid, ""))
	c.must(err)
	for _, f := range files {
		if strings.HasPrefix(f.Name, "log.") {
			paths = append(paths, c.file(sid, f.Name))
		}
	}
	return paths
}

// listens reports whether a port accepts connections.
func (c *cluster) listens(addr string) bool {
	nc, err := c.dialer(c.t.Context(), addr)
	if err == nil {
		nc.Close()
	}
	return err == nil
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
	return servertest.Connect(c.t, c.Addr(sids...), zk.WithDialer(c.dialer))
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
		time.Sleep(retryPause)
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
