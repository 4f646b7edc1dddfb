// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

// gatedFS is the system's files, whose flushes stand still while the gate is held.
type gatedFS struct {
	vfs.FS
	gate *sync.RWMutex
}

func (f gatedFS) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	h, err := f.FS.OpenFile(name, flag, perm)
	return gatedFile{h, f.gate}, err
}

type gatedFile struct {
	vfs.File
	gate *sync.RWMutex
}

func (h gatedFile) Datasync() error {
	h.gate.RLock()
	defer h.gate.RUnlock()
	return h.File.Datasync()
}

func (h gatedFile) Sync() error {
	h.gate.RLock()
	defer h.gate.RUnlock()
	return h.File.Sync()
}

// One stalled disk, the leader's or a follower's, delays no client. Two of three servers log
// each write, and the third still answers its clients.
func TestOneDiskStandsStill(t *testing.T) {
	c := newCluster(t, "ppp", "")
	var gates [3]sync.RWMutex
	for i, n := range c.Servers {
		n.Hooks.FS = gatedFS{vfs.OS, &gates[i]}
	}
	c.Start()
	c.Leader()
	for i := range c.Servers {
		cl := c.connect(i + 1)
		c.create(cl, fmt.Sprintf("/before%d", i))
		func() {
			gates[i].Lock()
			defer gates[i].Unlock()
			c.create(cl, fmt.Sprintf("/meanwhile%d", i))
		}()
		c.agree()
	}
	c.has(1, "/meanwhile0", "/meanwhile1", "/meanwhile2")
}

// gated gives each server a disk that hangs from the call of hang until that of release.
func (c *cluster) gated() (hang func(sids ...int) (release func())) {
	gates := make([]sync.RWMutex, len(c.Servers))
	for i, n := range c.Servers {
		n.Hooks.FS = gatedFS{vfs.OS, &gates[i]}
	}
	return func(sids ...int) func() {
		for _, sid := range sids {
			gates[sid-1].Lock()
		}
		release := sync.OnceFunc(func() {
			for _, sid := range sids {
				gates[sid-1].Unlock()
			}
		})
		c.t.Cleanup(release)
		return release
	}
}

func TestMemberWithHangingDiskStepsAside(t *testing.T) {
	t.Parallel()
	for _, role := range []string{"leader", "follower", "observer"} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, "pppo", longLimits)
			hang := c.gated()
			c.Start()
			lead := c.Leader()
			sick := map[string]int{"leader": lead, "follower": others(lead)[0], "observer": 4}[role]
			cl := c.at(sick, time.Hour)
			id := cl.SessionID()

			release := hang(sick)
			c.create(cl, "/meanwhile")
			c.said(sick, "the disk hangs: a call has not returned yet")
			c.said(sick, "this server's disk hangs, and a quorum goes on without it")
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
	t.Parallel()
	c := newCluster(t, "pppo", longLimits+"reconfigEnabled=true\nskipACL=yes")
	var gates [4]sync.RWMutex
	for i, n := range c.Servers {
		n.Hooks.ConfigFS = gatedFS{vfs.OS, &gates[i]}
	}
	c.Start()
	lead := c.Leader()
	sick, cl := others(lead)[0], c.connect(lead)
	gates[sick-1].Lock()
	defer gates[sick-1].Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	_, _, err := cl.Reconfig(ctx, zk.Reconfiguration{Leaving: []string{"4"}, Version: -1})
	c.must(err)
	c.said(sick, "this server's disk hangs, and a quorum goes on without it")
}

// The stall is longer than the sessions' timeout and than syncLimit. One client waits for a write, one
// is not read because it has too many in flight, and one is idle.
func TestStallOfAllDisksCostsNoSession(t *testing.T) {
	t.Parallel()
	const timeout = 4 * time.Second
	for name, sids := range map[string][]int{"ensemble": {1, 2, 3}, "standalone": {1}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, "ppp"[:len(sids)], "syncLimit=20\nglobalOutstandingLimit=10")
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
			c.await("the third warning", func() bool { return strings.Count(c.Server(1).Log.String(), "the disk hangs") >= 3 }) // after 9 s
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
