// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/test/servertest"
	"paddock/proto"
	"paddock/zk"
)

const givesUp = "gives up committed data"

// wantKept checks that the one warning of a server names files that have a znode.
func (c *cluster) wantKept(sid int, path string) {
	c.t.Helper()
	line := c.Server(sid).Log.Await(c.t, givesUp)
	if !c.namesFilesWith(line, path) || !strings.Contains(line, "WARN") || len(c.keptDirs(sid)) != 1 {
		c.t.Errorf("the files %q lack %s, or the line is wrong: %s", c.keptDirs(sid), path, line)
	}
}

// namesFilesWith reports whether a line of the log names files that have a znode, and their last zxid.
func (c *cluster) namesFilesWith(line, path string) bool {
	c.t.Helper()
	_, from, _ := strings.Cut(line, "paddock restore --from ")
	from, _, _ = strings.Cut(from, " --admin")
	files, err := past.Open(strings.ReplaceAll(strings.Trim(from, "'"), `\\`, `\`))
	c.must(err)
	state, err := files.Tree(context.Background(), past.Moment{})
	c.must(err)
	defer state.Close()
	v := state.Tree.View(0)
	defer v.Close()
	return v.Find(path) != 0 && strings.Contains(line, "last="+v.Zxid().String())
}

// rollBack calls write, and then takes the disks of servers 1 and 2 back to before it. They form a
// quorum without server 3, which stays down.
func (c *cluster) rollBack(write func()) {
	c.agree()
	copies := c.t.TempDir()
	for _, sid := range []int{1, 2} {
		c.must(os.CopyFS(filepath.Join(copies, fmt.Sprint(sid)), os.DirFS(filepath.Join(c.data(sid), "version-2"))))
	}
	write()
	for _, sid := range []int{3, 1, 2} {
		c.Kill(sid)
	}
	for _, sid := range []int{1, 2} {
		c.wipe(sid)
		c.must(os.Rename(filepath.Join(copies, fmt.Sprint(sid)), filepath.Join(c.data(sid), "version-2")))
	}
	c.Start(1, 2)
	c.has(1, "/early")
}

func TestRolledBackMemberKeepsItsFiles(t *testing.T) {
	for name, extra := range map[string]string{"TRUNC": "", "SNAP": "forceSnapshotSync=true"} {
		runInBubble(t, name, func(t *testing.T) {
			c := newClusterWithFiles(t, "ppp", extra)
			c.Start()
			c.create(c.connect(c.Leader()), "/early")
			c.rollBack(func() {
				c.create(c.connect(3), "/late")
				c.create(c.connect(3), "/later") // its new session proves that /late was committed
			})
			c.Start(3)
			c.wantKept(3, "/late")
		})
	}
}

// A wiped voter and a stale voter start before the only server that has the last writes.
func TestWipedAndStaleVoter(t *testing.T) {
	play := func(t *testing.T, wipedSettings string) *cluster {
		c := threeWithData(t, "")
		client := c.connect(3)
		c.agree()
		c.Stop(1)
		for i := range 3 {
			c.create(client, fmt.Sprint("/late", i))
			time.Sleep(200 * time.Millisecond)
		}
		c.kill(2, 3)
		c.wipe(2)
		c.Start(1)
		c.restartWith(2, wipedSettings)
		time.Sleep(5 * time.Second)
		c.Start(3)
		return c
	}
	runInBubble(t, "the truncation logs a warning", func(t *testing.T) {
		c := play(t, "")
		line := c.Server(3).Log.Await(t, "may have been acknowledged")
		if !strings.Contains(line, "level=WARN") || !strings.Contains(line, "transactions=3") || !c.namesFilesWith(line, "/late2") {
			t.Errorf("the line is %s", line)
		}
	})
	runInBubble(t, "db.autocreate=false keeps the writes", func(t *testing.T) {
		play(t, "db.autocreate=false").has(2, "/late2")
	})
}

// Later writes can hide a loss: the leader's tree then looks like a continuation.
func TestHiddenLossIsKeptToo(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterWithFiles(t, "ppp", "forceSnapshotSync=true")
		c.Start()
		c.create(c.connect(c.Leader()), "/early")
		c.rollBack(func() { c.create(c.connect(3), "/early/lost") })
		c.create(c.connect(1), "/early/other")
		c.Start(3)
		c.has(3, "/early/other")
		lines := c.Server(3).Log.Lines("paddock restore --from")
		if len(lines) == 0 || !c.namesFilesWith(lines[len(lines)-1], "/early/lost") {
			t.Errorf("the log names no files with the lost znode: %q", lines)
		}
	})
}

func TestCatchingUpAlarmsNobody(t *testing.T) {
	for name, extra := range map[string]string{"log": "", "tree": "forceSnapshotSync=true"} {
		runInBubble(t, name, func(t *testing.T) {
			c := newClusterWithFiles(t, "ppp", extra)
			c.Start()
			for round := range 3 {
				cl, path := c.connect(c.Leader()), fmt.Sprint("/n", round)
				c.create(cl, path)
				c.create(cl, path+"/child")
				c.agree()
				gone := c.Leader()
				c.Kill(gone)
				c.logProposal(gone, path+"/never")
				cl = c.connect(c.Leader())
				c.must(cl.Delete(context.Background(), path+"/child", -1))
				c.create(cl, path+"/child")
				c.Start(gone)
			}
			c.Leader()
			c.agree()
			for sid, s := range c.Servers {
				if lines := s.Log.Lines("level=WARN", "paddock restore"); len(lines) > 0 {
					t.Errorf("server %d says %q", sid+1, lines)
				}
			}
		})
	}
}

// logProposal appends a transaction to the log of a stopped server, as if no other had received it.
func (c *cluster) logProposal(sid int, path string) {
	c.t.Helper()
	store, t := c.recover(sid)
	defer t.Close()
	var b storage.Batch
	b.Add(&proto.Txn{Session: 1, Cxid: 1, Zxid: store.Log().LastZxid() + 1, Type: proto.OpCreate, Body: &proto.CreateTxn{Path: path, ACL: zk.OpenACL, ParentCversion: -1}})
	c.must(store.Log().AppendSync(&b))
	c.must(store.Close())
}
