// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/ops/past"
	"paddock/proto"
	"paddock/zk"
)

const givesUp = "gives up committed data"

// wantKept checks that the one warning of a server names files that have a znode.
func (c *cluster) wantKept(sid int, path string) {
	c.t.Helper()
	line := c.Server(sid).Log.Await(c.t, givesUp)
	_, from, _ := strings.Cut(line, "paddock restore --from ")
	from, _, _ = strings.Cut(from, " --admin")
	files, err := past.Open(strings.ReplaceAll(strings.Trim(from, "'"), `\\`, `\`))
	c.must(err)
	state, err := files.Tree(context.Background(), past.Moment{})
	c.must(err)
	defer state.Close()
	v := state.Tree.View(0)
	defer v.Close()
	if v.Find(path) == 0 || !strings.Contains(line, "WARN") || !strings.Contains(line, "last="+v.Zxid().String()) || len(c.keptDirs(sid)) != 1 {
		c.t.Errorf("the files %q end at %s without %s, or the line is wrong: %s", c.keptDirs(sid), v.Zxid(), path, line)
	}
}

// The disks of two members go back to earlier copies, and they form a quorum without the third.
func TestRolledBackMemberKeepsItsFiles(t *testing.T) {
	for name, extra := range map[string]string{"TRUNC": "", "SNAP": "forceSnapshotSync=true"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, "ppp", extra)
			c.Start()
			c.create(c.connect(c.Leader()), "/early")
			c.agree()
			copies := t.TempDir()
			for _, sid := range []int{1, 2} {
				c.must(os.CopyFS(filepath.Join(copies, fmt.Sprint(sid)), os.DirFS(filepath.Join(c.data(sid), "version-2"))))
			}
			c.create(c.connect(3), "/late")
			c.create(c.connect(3), "/later") // its new session proves that /late was committed
			for _, sid := range []int{3, 1, 2} {
				c.Kill(sid)
			}
			for _, sid := range []int{1, 2} {
				c.wipe(sid)
				c.must(os.Rename(filepath.Join(copies, fmt.Sprint(sid)), filepath.Join(c.data(sid), "version-2")))
			}
			c.Start(1, 2)
			c.has(1, "/early")
			c.Start(3)
			c.wantKept(3, "/late")
		})
	}
}

func TestCatchingUpAlarmsNobody(t *testing.T) {
	for name, extra := range map[string]string{"log": "", "tree": "forceSnapshotSync=true"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, "ppp", extra)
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
				if lines, dirs := s.Log.Lines(givesUp), c.keptDirs(sid+1); len(lines) > 0 || len(dirs) > 1 {
					t.Errorf("server %d keeps %q, and says %q", sid+1, dirs, lines)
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
