// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

// slowFS is a file system whose flushes call wait first.
type slowFS struct {
	vfs.FS
	wait func()
}

func (f slowFS) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	h, err := f.FS.OpenFile(name, flag, perm)
	return slowFile{h, f.wait}, err
}

type slowFile struct {
	vfs.File
	wait func()
}

func (h slowFile) Datasync() error {
	h.wait()
	return h.File.Datasync()
}

func (h slowFile) Sync() error {
	h.wait()
	return h.File.Sync()
}

// flushTime is that of slowDisks.
const flushTime = 20 * time.Millisecond

// slowDisks makes each flush take time. Without that, a write ends in the virtual instant in which it
// began: a fault would never meet one in flight, and a client that writes in a loop would stop the clock.
func (c *cluster) slowDisks() {
	for _, s := range c.Servers {
		s.Hooks.FS = slowFS{s.Disk(), func() { time.Sleep(flushTime) }}
	}
}

// gate holds up its callers while it is shut. Unlike a mutex, it lets virtual time pass meanwhile.
type gate struct{ opened atomic.Pointer[chan struct{}] }

func (g *gate) pass() {
	if opened := g.opened.Load(); opened != nil {
		<-*opened
	}
}

// shut lasts until the call of open, or the end of the test.
func (g *gate) shut(t testing.TB) (open func()) {
	opened := make(chan struct{})
	g.opened.Store(&opened)
	open = sync.OnceFunc(func() { close(opened) })
	t.Cleanup(open)
	return open
}

// One stalled disk, the leader's or a follower's, delays no client. Two of three servers log
// each write, and the third still answers its clients.
func TestOneDiskStandsStill(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		hang := c.gated()
		c.Start()
		c.Leader()
		for i := range c.Servers {
			cl := c.connect(i + 1)
			c.create(cl, fmt.Sprintf("/before%d", i))
			release, begun := hang(i+1), time.Now()
			c.create(cl, fmt.Sprintf("/meanwhile%d", i))
			if took := time.Since(begun); took != 0 {
				t.Errorf("the disk of server %d delayed a write by %v", i+1, took)
			}
			release()
			c.agree()
		}
		c.has(1, "/meanwhile0", "/meanwhile1", "/meanwhile2")
	})
}

// gated gives each server a disk that hangs from the call of hang until that of release.
func (c *cluster) gated() (hang func(sids ...int) (release func())) {
	gates := make([]gate, len(c.Servers))
	for i, n := range c.Servers {
		n.Hooks.FS = slowFS{n.Disk(), gates[i].pass}
	}
	return func(sids ...int) func() {
		var opens []func()
		for _, sid := range sids {
			opens = append(opens, gates[sid-1].shut(c.t))
		}
		return func() {
			for _, open := range opens {
				open()
			}
		}
	}
}

func TestMemberWithHangingDiskStepsAside(t *testing.T) {
	for _, role := range []string{"leader", "follower", "observer"} {
		runInBubble(t, role, func(t *testing.T) {
			c := newCluster(t, "pppo", longLimits)
			hang := c.gated()
			c.Start()
			lead := c.Leader()
			sick := map[string]int{"leader": lead, "follower": others(lead)[0], "observer": 4}[role]
			cl := c.at(sick, time.Hour)
			id := cl.SessionID()

			release := hang(sick)
			c.create(cl, "/meanwhile")
			c.said(sick, "the disk hangs: an I/O system call has not returned yet")
			c.said(sick, "this server's disk I/O is stalled, and a quorum can continue without it")
			c.await("the client's leave", func() bool { return c.clients(sick) == 0 })
			c.create(cl, "/elsewhere")
			if cl.SessionID() != id {
				t.Errorf("session %v became %v", id, cl.SessionID())
			}
			release()
			c.has(sick, "/meanwhile", "/elsewhere")
		})
	}
}

// The configuration may be on a disk of its own.
func TestDiskHangsInAReconfig(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "pppo", longLimits+"reconfigEnabled=true\nskipACL=yes")
		var gates [4]gate
		for i, n := range c.Servers {
			n.Hooks.ConfigFS = slowFS{vfs.OS, gates[i].pass}
		}
		c.Start()
		lead := c.Leader()
		sick, cl := others(lead)[0], c.connect(lead)
		gates[sick-1].shut(t)
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		_, _, err := cl.Reconfig(ctx, zk.Reconfiguration{Leaving: []string{"4"}, Version: -1})
		c.must(err)
		c.said(sick, "this server's disk I/O is stalled, and a quorum can continue without it")
	})
}

// The stall is longer than the sessions' timeout and than syncLimit. One client waits for a write, one
// is not read because it has too many in flight, and one is idle.
func TestStallOfAllDisksCostsNoSession(t *testing.T) {
	const timeout, stall = shortest, 20 * time.Second
	for name, sids := range map[string][]int{"ensemble": {1, 2, 3}, "standalone": {1}} {
		runInBubble(t, name, func(t *testing.T) {
			c := newCluster(t, "ppp"[:len(sids)], "globalOutstandingLimit=10")
			hang := c.gated()
			c.Start()
			ctx, cancel := context.WithTimeout(context.Background(), patience)
			defer cancel()
			var writers, all []*zk.Client
			for _, sid := range sids {
				writers = append(writers, c.at(sid, timeout))
				all = append(all, c.at(sid, timeout), writers[len(writers)-1])
			}
			flood := c.dialFor(sids[0], timeout)
			before := c.handshakes(sids...)

			release := hang(sids...)
			done := make(chan error, len(writers))
			for _, cl := range writers {
				go func() {
					_, err := cl.Set(ctx, "/", nil, -1)
					done <- err
				}()
			}
			for xid := range int32(100) {
				c.must(flood.send(jute.Append(jute.Marshal(&proto.RequestHeader{Xid: xid + 1, Type: proto.OpSetData}), &proto.SetData{Path: "/", Version: -1})))
			}
			time.Sleep(stall)
			if n := len(c.Server(1).Log.Lines("the disk hangs")); n != 3 { // after 1, 3 and 9 s
				t.Errorf("%d warnings, want 3", n)
			}
			release()
			for range writers {
				c.must(<-done)
			}
			for range 100 {
				if _, code := flood.reply(); code != proto.OK {
					t.Fatalf("a write that waited: %v", code)
				}
			}
			for _, cl := range all {
				c.must(cl.Sync(ctx, "/"))
			}
			if n := c.handshakes(sids...) - before; n != 0 {
				t.Errorf("the clients connected %d times more", n)
			}
		})
	}
}
