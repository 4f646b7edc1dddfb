// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/request/pipeline"
	"paddock/internal/test/servertest"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

// newDigestCluster returns a stopped ensemble whose members have the same history, with /good in it.
func newDigestCluster(t *testing.T, roles, extra string) *cluster {
	c := newClusterWithFiles(t, roles, "4lw.commands.whitelist=*\n"+extra)
	c.Start()
	c.create(c.connect(c.Leader()), "/good")
	c.agree()
	for _, s := range c.Servers {
		s.Kill()
	}
	return c
}

// plant adds a znode to a tree without a transaction, as a defect would.
func plant(t *tree.Tree, path string) {
	w := t.Write(nil)
	defer w.Close()
	w.ApplyOp(&proto.Txn{Zxid: 1}, proto.SubTxn{Type: proto.OpCreate, Body: &proto.CreateTxn{Path: path, Data: []byte(path), ACL: zk.OpenACL, ParentCversion: -1}})
}

// recover opens the files of a stopped server. The caller closes both results.
func (c *cluster) recover(sid int) (*storage.Store, *tree.Tree) {
	c.t.Helper()
	store, err := storage.Open(storage.Options{DataDir: c.data(sid), WriteDigest: true})
	c.must(err)
	t := tree.New()
	_, err = treefile.Recover(store, t, slog.New(slog.DiscardHandler))
	c.must(err)
	return store, t
}

// spoil plants a znode in the files of a stopped server. Its zxid stays.
func (c *cluster) spoil(sid int, path string) {
	c.t.Helper()
	store, t := c.recover(sid)
	defer store.Close()
	defer t.Close()
	plant(t, path)
	c.must(treefile.Snapshot(store, t))
}

func (c *cluster) holds(sid int, path string) bool {
	v := c.Server(sid).Local().Tree().View(0)
	defer v.Close()
	return v.Nodes() > 0 && v.Find(path) != 0
}

// wantShut waits until a server names a problem, and checks that it turns clients away.
func (c *cluster) wantShut(sid int, problem string) {
	c.t.Helper()
	s := c.Server(sid)
	c.await(fmt.Sprintf("server %d to say %q", sid, problem), func() bool {
		return strings.Contains(fmt.Sprint(s.Local().Admin().Ready()), problem)
	})
	mntr := wordOn(mustDial(c.t, s.Addr()), "mntr")
	if s.Mode() != "" || !strings.Contains(mntr, "zk_server_state\tdiverged\n") || !strings.Contains(mntr, "zk_paddock_tree_differs\t1\n") {
		c.t.Errorf("the mode is %q, and mntr says %.200s", s.Mode(), mntr)
	}
	if c.admits(sid) {
		c.t.Errorf("server %d accepts a client", sid)
	}
}

// admits reports whether a server answers a handshake.
func (c *cluster) admits(sid int) bool {
	conn := mustDial(c.t, c.Addr(sid))
	defer conn.Close()
	hello := jute.Marshal(&proto.ConnectRequest{TimeOut: 5000, Passwd: make([]byte, 16)})
	conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(hello))), hello...))
	n, _ := conn.Read(make([]byte, 1))
	return n > 0
}

// wantCopy waits until a server has replaced the tree with the planted znode.
func (c *cluster) wantCopy(sid int, planted string) {
	c.t.Helper()
	c.wantKept(sid, planted)
	c.await("the copy", func() bool {
		h := c.Server(sid).Local().Health()
		return h.Serving && h.DigestStatus.Copied && !h.DigestStatus.Differs
	})
	if c.has(sid, "/good"); c.holds(sid, planted) {
		c.t.Errorf("server %d still has %s", sid, planted)
	}
}

// keptDirs returns the directories of the committed data that a server has given up.
func (c *cluster) keptDirs(sid int) []string {
	dirs, _ := filepath.Glob(filepath.Join(c.data(sid), ".paddock.kept", "*"))
	return slices.DeleteFunc(dirs, func(dir string) bool {
		note, _ := os.ReadFile(filepath.Join(dir, "note.json"))
		return bytes.Contains(note, []byte(`"committed":false`))
	})
}

// No transaction follows the synchronisation, and the member has the highest id.
func TestDivergedMemberCopiesOnce(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newDigestCluster(t, "ppp", "")
		c.Start(1, 2)
		c.Leader()
		c.spoil(3, "/stray")
		c.Start(3)
		c.wantCopy(3, "/stray")
		if dirs := c.keptDirs(3); len(dirs) != 1 || len(c.keptDirs(1))+len(c.keptDirs(2)) > 0 {
			t.Errorf("kept: %q, %q, %q", c.keptDirs(1), c.keptDirs(2), dirs)
		}

		client := c.connect(3)
		plant(c.Server(3).Local().Tree(), "/again")
		c.create(c.connect(1), "/more")
		c.wantShut(3, "stays out")
		c.await("its client to be disconnected", func() (gone bool) {
			gone = true
			c.Server(3).Local().EachClient(func(cl *pipeline.Client) { gone = gone && cl.Session() == nil })
			return gone
		})
		client.Detach()

		// It is no candidate after a restart, though it is as far as any.
		c.Kill(3)
		c.spoil(3, "/again")
		c.Kill(1)
		c.Kill(2)
		ledBefore := len(c.Server(3).Log.Lines("Peer state changed: leading"))
		c.Start(3, 1, 2)
		c.create(c.connect(1, 2), "/last")
		c.wantShut(3, "stays out")
		if dirs, led := c.keptDirs(3), c.Server(3).Log.Lines("Peer state changed: leading"); len(dirs) != 1 || len(led) > ledBefore {
			t.Errorf("kept: %q; it has led: %q", dirs, led[ledBefore:])
		}

		c.Kill(3)
		c.wipe(3)
		c.Start(3)
		c.has(3, "/good", "/more")
	})
}

// One against one, nobody knows who is right. The member still makes the leader's quorum.
func TestDivergedMemberWaitsForAQuorum(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newDigestCluster(t, "ppp", "")
		c.Start()
		leader := c.Leader()
		odd, absent := leader%3+1, (leader+1)%3+1
		c.Kill(absent)
		plant(c.Server(odd).Local().Tree(), "/stray")
		c.create(c.connect(leader), "/one")
		c.wantShut(odd, "no quorum has confirmed")
		c.create(c.connect(leader), "/two")
		if dirs := c.keptDirs(odd); len(dirs) > 0 || !c.holds(odd, "/stray") {
			t.Errorf("it has copied the tree: %q", dirs)
		}
		c.Start(absent)
		c.wantCopy(odd, "/stray")
		c.Kill(odd)
		c.Start(odd)
		c.has(odd, "/good", "/one", "/two")
	})
}

// loseSoundCopy leaves /latest only on a member whose tree differs. Of the other two, which are down, one is
// behind and one is empty.
func (c *cluster) loseSoundCopy() (odd, behind, empty int) {
	c.Start()
	empty = c.Leader()
	odd, behind = empty%3+1, (empty+1)%3+1
	c.agree()
	c.Kill(behind)
	plant(c.Server(odd).Local().Tree(), "/stray")
	c.create(c.connect(empty), "/latest")
	c.wantShut(odd, "no quorum has confirmed")
	c.Kill(empty)
	c.wipe(empty)
	return odd, behind, empty
}

// wantNoLeader checks that a minute passes without a leader.
func (c *cluster) wantNoLeader(sids ...int) {
	c.t.Helper()
	time.Sleep(time.Minute)
	for _, sid := range sids {
		if mode := c.Server(sid).Mode(); mode != "" {
			c.t.Fatalf("server %d serves as %s", sid, mode)
		}
	}
}

// An empty voter and one that is behind are a quorum. Their leader would truncate the latest write.
func TestEmptyVoterWaitsForTheWritesOfADivergedMember(t *testing.T) {
	digestNote := func(c *cluster, sid int) string { return c.file(sid, ".paddock.digest") }
	for _, autocreate := range []string{"true", "false"} {
		runInBubble(t, "the operator lets the member lead, db.autocreate="+autocreate, func(t *testing.T) {
			c := newDigestCluster(t, "ppp", "")
			odd, behind, empty := c.loseSoundCopy()
			c.Server(empty).Settings["db.autocreate"] = autocreate
			c.must(os.Remove(c.Server(empty).ConfigFile())) // or the member would keep its former settings
			c.Start(empty, behind)
			c.wantNoLeader(odd, behind, empty)
			hasVote := len(c.Server(empty).Log.Lines("this server votes only for a candidate")) > 0
			if hasVote != (autocreate == "true") {
				t.Errorf("the empty server has a vote: %v", hasVote)
			}
			c.Kill(odd)
			c.wantNoLeader(behind, empty)
			c.must(os.Remove(digestNote(c, odd)))
			c.Start(odd)
			for _, s := range c.Servers {
				c.has(s.ID, "/good", "/latest")
			}
		})
	}
	runInBubble(t, "the member is lost for good", func(t *testing.T) {
		c := newDigestCluster(t, "ppp", "")
		odd, behind, empty := c.loseSoundCopy()
		c.Start(empty, behind)
		c.said(empty, "restart this server")
		c.Kill(odd)
		c.Kill(empty)
		c.Start(empty)
		c.has(empty, "/good")
	})
	runInBubble(t, "a difference that was brought along needs no operator", func(t *testing.T) {
		c := newDigestCluster(t, "ppp", "")
		odd, behind, empty := c.loseSoundCopy()
		c.Kill(odd)
		c.must(os.WriteFile(digestNote(c, odd), []byte(`{"epoch":2,"differs":true,"brought_along":true}`), 0o644))
		c.Start(odd, empty, behind)
		for _, s := range c.Servers {
			c.has(s.ID, "/good", "/latest")
		}
	})
}

// The manual's way out with two voters, if the leader's tree is the wrong one.
func TestEmptiedLeaderVotesForTheDivergedMember(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newDigestCluster(t, "pp", "")
		c.Start()
		leader := c.Leader()
		other := leader%2 + 1
		plant(c.Server(leader).Local().Tree(), "/stray")
		c.create(c.connect(leader), "/one")
		c.wantShut(other, "no quorum has confirmed")
		c.Kill(leader)
		c.wipe(leader)
		c.Start(leader)
		c.has(leader, "/good", "/one")
		if c.holds(leader, "/stray") {
			t.Error("the wrong tree is back")
		}
	})
}

func TestDivergedLeaderStepsDown(t *testing.T) {
	for name, atStart := range map[string]bool{"in its files": true, "while it leads": false} {
		runInBubble(t, name, func(t *testing.T) {
			c := newDigestCluster(t, "ppp", "")
			odd := 3
			if atStart {
				c.spoil(odd, "/stray")
				c.Start(odd, 1)
				c.wantShut(1, "no quorum has confirmed")
				c.Start(2)
			} else {
				c.Start()
				odd = c.Leader()
				plant(c.Server(odd).Local().Tree(), "/stray")
				c.create(c.connect(odd%3+1), "/one")
			}
			c.wantCopy(odd, "/stray")
			for _, sid := range []int{odd%3 + 1, (odd+1)%3 + 1} {
				if c.has(sid, "/good"); c.holds(sid, "/stray") || len(c.keptDirs(sid)) > 0 {
					t.Errorf("server %d has copied the tree", sid)
				}
			}
		})
	}
}

// asApacheLeavesIt removes from the directory of a stopped server what only paddock writes.
func (c *cluster) asApacheLeavesIt(sid int) {
	dir := filepath.Join(c.data(sid), "version-2")
	notes, _ := filepath.Glob(filepath.Join(dir, ".paddock*"))
	for _, note := range notes {
		c.must(os.Remove(note))
	}
	for _, name := range []string{"acceptedEpoch", "currentEpoch"} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		c.must(err)
		epoch, _, _ := bytes.Cut(text, []byte("\n"))
		c.must(os.WriteFile(filepath.Join(dir, name), epoch, 0o644))
	}
}

// No two trees are alike. One wins, and the other two members keep their files.
func TestThreeTreesBecomeOne(t *testing.T) {
	for name, broughtAlong := range map[string]bool{"brought along": true, "arisen in paddock's files": false} {
		runInBubble(t, name, func(t *testing.T) {
			c := newDigestCluster(t, "ppp", "")
			stray := func(sid int) string { return fmt.Sprint("/stray", sid) }
			for sid := 1; sid <= 3; sid++ {
				c.spoil(sid, stray(sid))
				if broughtAlong {
					c.asApacheLeavesIt(sid)
				}
			}
			c.Start()
			c.await("two copies", func() bool { return len(c.keptDirs(1))+len(c.keptDirs(2))+len(c.keptDirs(3)) == 2 })
			leader := c.Leader()
			for _, s := range c.Servers {
				c.has(s.ID, "/good", stray(leader))
				if s.ID == leader {
					continue
				}
				c.wantKept(s.ID, stray(s.ID))
				copied := s.Local().Health().DigestStatus.Copied
				steppedDown := len(s.Log.Lines("stepped down as leader")) > 0
				if copied == broughtAlong || steppedDown == broughtAlong {
					t.Errorf("server %d: the copy counts: %v; it has stepped down: %v", s.ID, copied, steppedDown)
				}
			}
		})
	}
}

func TestDivergedObserverCopies(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newDigestCluster(t, "ppo", "")
		c.spoil(3, "/stray")
		c.Start()
		c.create(c.connect(1), "/one")
		c.wantCopy(3, "/stray")
	})
}

// The switch also frees a member that was out.
func TestDigestSwitchOnlyWarns(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newDigestCluster(t, "ppp", "digest.enforce=false")
		c.Start(2, 3)
		c.Leader()
		c.spoil(1, "/stray")
		note := filepath.Join(c.data(1), "version-2", ".paddock.digest")
		c.must(os.WriteFile(note, []byte(`{"epoch":1,"differs":true,"outvoted":true}`), 0o644))
		c.Start(1)
		c.said(1, "digest mismatch: after transaction")
		c.has(1, "/good", "/stray")
		c.must(c.Server(1).Local().Admin().Ready())
		c.await("the note to go", func() bool { _, err := os.Stat(note); return err != nil })
	})
}

func TestDamagedDigestNotesStopNobody(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newDigestCluster(t, "ppp", "")
		for sid := 1; sid <= 3; sid++ {
			c.must(os.WriteFile(filepath.Join(c.data(sid), "version-2", ".paddock.digest"), []byte("{"), 0o644))
		}
		c.Start()
		c.create(c.connect(), "/one")
		c.Leader()
	})
}
