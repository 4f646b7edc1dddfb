// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/inspect"
	"paddock/internal/ops/history/past"
	"paddock/internal/test/servertest"
)

const staysOut = "stays out of its ensemble"

// served returns a stopped ensemble that has served, a copy of its files from early on, and the
// znodes of then and of later.
func served(t *testing.T, roles, extra string) (c *cluster, early string, before, after []string) {
	c, early = newClusterWithFiles(t, roles, "4lw.commands.whitelist=*\n"+extra), t.TempDir()
	c.Start()
	c.Leader()
	before = c.fill(c.connect(1), "before", 2)
	c.agree()
	c.Stop(1)
	c.must(os.CopyFS(filepath.Join(early, "version-2"), os.DirFS(c.file(1, ""))))
	c.Start(1)
	c.Leader()
	after = c.fill(c.connect(1), "after", 2)
	c.agree()
	c.stopAll()
	return c, early, before, after
}

func (c *cluster) stopAll() {
	for _, s := range c.Servers {
		s.Kill()
	}
}

func (c *cluster) restore(from string, sids ...int) {
	c.t.Helper()
	for _, sid := range sids {
		c.wipe(sid)
		_, err := backup.RestoreDir(c.t.Context(), &past.Files{DataDir: from}, past.Moment{}, c.data(sid), c.data(sid), backup.RestoreOptions{})
		c.must(err)
	}
}

// staysOut waits until a running server says everywhere that it stays out, and why.
func (c *cluster) staysOut(sid int, why string) {
	c.t.Helper()
	c.awaitReadiness(sid, why)
	c.awaitReadiness(sid, staysOut)
	c.said(sid, staysOut)
	time.Sleep(time.Millisecond) // a server that has served gives the reason and leaves its role in one instant of virtual time
	if a := c.Server(sid).Local().Admin(); !strings.Contains(string(a.FourLetter("mntr")), "zk_paddock_stays_out\t1\n") || a.Serving() {
		c.t.Errorf("server %d answers mntr with %s", sid, a.FourLetter("mntr"))
	}
}

// oneLineage waits until the servers have the same settled id on disk, and returns it.
func (c *cluster) oneLineage() (id string) {
	c.t.Helper()
	c.await("one lineage", func() bool {
		for i, s := range c.Servers {
			text, _ := os.ReadFile(c.file(s.ID, datadir.LineageFile))
			l, _ := lineage.Decode(text)
			epoch, _ := os.ReadFile(c.file(s.ID, storage.AcceptedEpoch))
			if !l.Settled || i > 0 && l.ID != id || !bytes.Contains(epoch, []byte(l.ID)) {
				return false
			}
			id = l.ID
		}
		return true
	})
	return id
}

// servedByOther rewrites currentEpoch as Apache's server and earlier paddocks do when they join a leader.
func (c *cluster) servedByOther(sid int) {
	c.t.Helper()
	text, err := os.ReadFile(c.file(sid, storage.CurrentEpoch))
	c.must(err)
	c.must(os.WriteFile(c.file(sid, storage.CurrentEpoch), bytes.TrimSpace(text), 0o600))
}

func TestOneMemberWithOtherDataStaysOut(t *testing.T) {
	for _, tc := range []struct {
		name, why string
		slip      func(c *cluster, early string)
	}{
		{"restored", "restored from a backup as of 20", func(c *cluster, early string) { c.restore(early, 1) }},
		{"restored beside an earlier version's data", "restored", func(c *cluster, early string) {
			c.restore(early, 1)
			c.must(os.Remove(c.file(2, datadir.LineageFile)))
			c.must(os.Remove(c.file(3, datadir.LineageFile)))
		}},
		{"a single server's backup", "restored", func(c *cluster, _ string) {
			other := newClusterWithFiles(c.t, "p", "")
			other.servedAlone()
			c.restore(other.data(1), 1)
		}},
		{"another ensemble's files under its own note", "copied or truncated", func(c *cluster, _ string) {
			other := newClusterWithFiles(c.t, "pp", "")
			for i := range 3 { // so that its epoch would win
				other.Start()
				other.fill(other.connect(other.Leader()), fmt.Sprint("other-", i), 2)
				other.stopAll()
			}
			c.copyVisible(other.file(1, ""), 1)
			c.removeEpochFiles(1)
		}},
	} {
		runInBubble(t, tc.name, func(t *testing.T) {
			c, early, _, after := served(t, "ppp", "readonlymode.enabled=true")
			tc.slip(c, early)
			c.Start(1, 2) // no quorum without it
			c.said(2, "server 1 has a different lineage")
			c.Start(3)
			c.staysOut(1, tc.why)
			c.has(2, after...)
			c.has(3, after...)

			c.Stop(1)
			c.wipe(1)
			c.Start(1)
			c.Leader()
			c.has(1, after...)
		})
	}
}

func (c *cluster) removeEpochFiles(sid int) {
	c.must(os.Remove(c.file(sid, storage.CurrentEpoch)))
	c.must(os.Remove(c.file(sid, storage.AcceptedEpoch)))
}

// runAlone runs server 1 as a single server, and returns the znodes that it creates.
func (c *cluster) runAlone() []string {
	c.must(os.Remove(filepath.Join(c.Dir, "zoo1.cfg")))
	return c.servedAlone()
}

// Each row does to server 1 what operators do on Apache's server, and returns the znodes that this adds.
func TestMemberOfTheSameHistoryJoins(t *testing.T) {
	for name, runbook := range map[string]func(c *cluster, early string) []string{
		"chopped": func(c *cluster, early string) []string {
			files, chopped := &past.Files{DataDir: early}, filepath.Join(c.t.TempDir(), "chopped")
			end, err := files.Resolve(c.t.Context(), past.Moment{})
			c.must(err)
			_, err = inspect.Rebuild(c.t.Context(), files, past.AtZxid(end.Zxid-1), chopped)
			c.must(err)
			c.wipe(1)
			c.must(os.Rename(filepath.Join(chopped, "version-2"), c.file(1, "")))
			return nil
		},
		"seeded from earlier files": func(c *cluster, early string) []string {
			c.wipe(1)
			c.must(os.MkdirAll(c.file(1, ""), 0o700))
			c.copyVisible(filepath.Join(early, "version-2"), 1)
			c.removeEpochFiles(1)
			return nil
		},
		"ran alone": func(c *cluster, _ string) []string { return c.runAlone() },
		"ran alone without its epoch files": func(c *cluster, _ string) []string {
			c.removeEpochFiles(1)
			return c.runAlone()
		},
	} {
		runInBubble(t, name, func(t *testing.T) {
			c, early, _, after := served(t, "ppp", "digest.enabled=false\ncommitLogCount=500")
			id := c.oneLineage()
			after = append(after, runbook(c, early)...)
			c.Start(1, 2) // no quorum without it
			c.Leader()
			c.Start(3)
			c.Leader()
			for sid := 1; sid <= 3; sid++ {
				c.has(sid, after...)
			}
			if again := c.oneLineage(); again != id {
				t.Errorf("the lineage was %s and is %s", id, again)
			}
		})
	}
}

func TestWritesMadeAloneAreNotTruncated(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _, _, _ := served(t, "ppp", "")
		alone := c.runAlone()
		c.Start(2, 3)
		c.fill(c.connect(c.Leader()), "others", 5)
		c.refuses("former member", alone)
	})
}

func TestMemberThatWasOnlyLookedAtJoins(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _, _, _ := served(t, "ppp", "")
		members := c.Members
		c.Members = nil
		c.must(os.Remove(filepath.Join(c.Dir, "zoo1.cfg")))
		c.Start(1)
		c.connect(1).Close()
		c.Stop(1)
		c.must(os.Remove(filepath.Join(c.Dir, "zoo1.cfg")))
		c.Members = members

		c.Start(2, 3)
		later := c.fill(c.connect(c.Leader()), "later", 5)
		c.Start(1)
		c.Leader()
		c.has(1, later...)
	})
}

// Server 2 acknowledged writes that only server 3 has too. Then it is seeded from server 1, which lacks them.
func TestMemberThatReturnsToSeededVotersKeepsItsFiles(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _, _, after := served(t, "ppp", "")
		c.Start(2, 3)
		c.fill(c.connect(c.Leader()), "lost", 2)
		c.stopAll()
		c.copyVisible(c.file(1, ""), 2)
		c.removeEpochFiles(2)
		c.Start(1, 2)
		after = append(after, c.fill(c.connect(c.Leader()), "new", 1)...)
		c.said(2, "voting without the unresponsive voters")

		c.Start(3)
		c.Leader()
		c.has(3, after...)
		c.said(3, "The old files stay for a day")
		c.said(3, "the leader's tree lacks transaction")
		if logs, _ := filepath.Glob(filepath.Join(c.data(3), datadir.ReplacedDir, "*", "log.2*")); len(logs) == 0 {
			t.Error("server 3 has not kept the log of the writes that it gave up")
		}
	})
}

func TestForgottenMembersStayOut(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, early, before, _ := served(t, "pppo", "")
		var first []string
		for _, emptied := range [][]int{{2, 3, 4}, {2}} {
			c.stopAll()
			for _, sid := range emptied {
				c.wipe(sid)
			}
			c.restore(early, 1)
			c.Start(1, 2)
			c.Leader()
			if first == nil {
				c.Start(3, 4)
				c.Leader()
				first = c.fill(c.connect(3), "first", 2)
				c.agree()
			}
		}
		second := c.fill(c.connect(1), "second", 5)
		c.Start(3, 4)
		c.staysOut(3, "initialized from data restored")
		c.staysOut(4, "initialized from data restored")
		c.has(2, append(before, second...)...)

		// Its files are whole, and the other remedy works too.
		c.Stop(1)
		c.Stop(2)
		c.wipe(1)
		c.wipe(2)
		c.Start(1)
		c.Leader()
		c.has(1, first...)
		c.has(4, first...)
	})
}

// The new servers reach the same epoch as the old ones, so their zxids give nothing away.
func TestEmptyMembersThatOutnumberReplaceNothing(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "4lw.commands.whitelist=*")
		c.Start()
		c.Leader()
		paths := c.fill(c.connect(1), "old", 2)
		c.agree()
		c.stopAll()
		c.wipe(2)
		c.wipe(3)
		c.Start(2, 3)
		c.Leader()
		c.fill(c.connect(2), "new", 5)
		c.refuses("initialized from an empty tree", paths)
	})
}

func TestEarlierDataGetsOneLineage(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _, _, after := served(t, "pppo", "")
		for sid := 1; sid <= 4; sid++ {
			c.must(os.Remove(c.file(sid, datadir.LineageFile)))
			c.servedByOther(sid)
		}
		c.Start()
		id := c.oneLineage()
		c.stopAll()

		// Server 1 is away during a downgrade, in which server 3 has lost its note.
		c.servedByOther(2)
		c.servedByOther(3)
		c.must(os.Remove(c.file(3, datadir.LineageFile)))
		c.Start(2, 3)
		c.Leader()
		c.Start(1, 4)
		c.Leader()
		c.has(1, after...)
		if again := c.oneLineage(); again != id {
			t.Errorf("the lineage was %s and is %s", id, again)
		}
	})
}

func TestStaleNoteLocksNobodyOut(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _, _, after := served(t, "ppp", "")
		c.must(os.WriteFile(c.file(1, datadir.LineageFile), lineage.Lineage{ID: "other", Settled: true, Served: true}.Encode(), 0o600))
		epoch, err := os.ReadFile(c.file(1, storage.AcceptedEpoch))
		c.must(err)
		c.must(os.WriteFile(c.file(1, storage.AcceptedEpoch), append(bytes.Fields(epoch)[0], "\nother\n"...), 0o600))
		c.Start()
		c.Leader()
		c.has(1, after...)
		c.oneLineage()
	})
}

func TestDamagedNoteIsRefused(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _, _, _ := served(t, "pp", "")
		c.must(os.WriteFile(c.file(1, datadir.LineageFile), []byte(`{"id":`), 0o600))
		if err := c.Server(1).Start(); err == nil || !strings.Contains(err.Error(), datadir.LineageFile) {
			t.Errorf("the start ends with %v", err)
		}
	})
}

// copyVisible replaces the files of a server as rm and cp do with version-2/*.
func (c *cluster) copyVisible(from string, sid int) {
	old, _ := filepath.Glob(c.file(sid, "[^.]*"))
	for _, f := range old {
		c.must(os.Remove(f))
	}
	files, _ := filepath.Glob(filepath.Join(from, "[^.]*"))
	for _, f := range files {
		text, err := os.ReadFile(f)
		c.must(err)
		c.must(os.WriteFile(c.file(sid, filepath.Base(f)), text, 0o600))
	}
}

func TestCopyWithoutTheNoteKeepsItsLineage(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _, _, after := served(t, "ppp", "")
		other := newClusterWithFiles(t, "pp", "")
		other.Start()
		other.fill(other.connect(other.Leader()), "other", 9)
		id := other.oneLineage()
		other.stopAll()

		c.must(os.Remove(c.file(3, datadir.LineageFile)))
		c.copyVisible(c.file(2, ""), 3)
		c.Start(2, 3)
		c.Leader()
		for _, oldNote := range []bool{true, false} {
			if c.copyVisible(other.file(1, ""), 1); !oldNote {
				c.must(os.Remove(c.file(1, datadir.LineageFile)))
			}
			c.Start(1)
			c.staysOut(1, id)
			c.Stop(1)
		}
		c.has(3, after...)
	})
}

// Removing version-2/* leaves the hidden notes.
func TestNoteOutlivesItsData(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, early, before, _ := served(t, "ppp", "")
		for sid := 1; sid <= 3; sid++ {
			c.must(os.WriteFile(c.file(sid, datadir.DigestNote), []byte(`{"differs":true,"outvoted":true,"copied":true}`), 0o600))
			files, _ := filepath.Glob(c.file(sid, "[^.]*"))
			for _, f := range files {
				c.must(os.Remove(f))
			}
		}
		_, err := backup.RestoreDir(t.Context(), &past.Files{DataDir: early}, past.Moment{}, c.data(1), c.data(1), backup.RestoreOptions{})
		c.must(err)
		c.Start(1, 2)
		c.Leader()
		c.Start(3)
		c.Leader()
		c.has(3, before...)
		for _, s := range c.Servers {
			if verdict, kept := s.Local().Health().DigestStatus, c.keptDirs(s.ID); verdict.Copied || len(kept) > 0 {
				t.Errorf("server %d has the verdict %+v, and keeps %q", s.ID, verdict, kept)
			}
		}
	})
}

// runAsSoleVoter runs server 1 with a list of members that names only itself, and returns the znodes that it creates.
func (c *cluster) runAsSoleVoter() []string {
	members, extra := c.Members, c.Extra
	cfg := filepath.Join(c.Dir, "zoo1.cfg")
	c.must(os.Remove(cfg))
	c.Members = members[:1]
	c.Extra += "\nstandaloneEnabled=false"
	c.Start(1)
	paths := c.fill(c.connect(1), "sole", 3)
	c.Kill(1)
	c.must(os.Remove(cfg))
	c.Members, c.Extra = members, extra
	return paths
}

// holdElections lets servers 2 and 3 begin epochs without a write, and leaves them running.
func (c *cluster) holdElections(n int) {
	for range n {
		c.stopAll()
		c.Start(2, 3)
		c.Leader()
	}
}

func TestWritesOfASoleVoterAreNotTruncated(t *testing.T) {
	for name, tc := range map[string]struct {
		extra       string
		fromApache  bool
		othersWrite bool
	}{
		"the others have only held elections": {},
		"the others have written":             {othersWrite: true},
		"data from Apache's server":           {fromApache: true},
		"with reconfig":                       {extra: "reconfigEnabled=true"},
	} {
		runInBubble(t, name, func(t *testing.T) {
			c, _, _, _ := served(t, "ppp", tc.extra)
			for sid := 1; tc.fromApache && sid <= 3; sid++ {
				c.must(os.Remove(c.file(sid, datadir.LineageFile)))
				c.servedByOther(sid)
			}
			sole := c.runAsSoleVoter()
			c.holdElections(3)
			if tc.othersWrite {
				c.fill(c.connect(2), "others", 5)
			}
			c.refuses("a single-voter ensemble", sole)
		})
	}
}

func TestSoleVoterContinuesTheHistory(t *testing.T) {
	for _, elections := range []int{0, 3} {
		runInBubble(t, fmt.Sprint(elections, " elections of the others"), func(t *testing.T) {
			c, _, _, after := served(t, "ppp", "")
			after = append(after, c.runAsSoleVoter()...)
			c.holdElections(elections)
			c.stopAll()
			c.Start(1, 2)
			c.Leader()
			c.Start(3)
			c.Leader()
			for sid := 1; sid <= 3; sid++ {
				c.has(sid, after...)
			}
		})
	}
}

// Server 1 logs nothing in the larger ensemble, and returns when no log has its last transaction.
func TestFormerSoleVoterReturnsAfterAPurge(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, paths := servedOnce(t, "old", 1)
		paths = append(paths, c.runAsSoleVoter()...)
		c.Start(1, 2, 3)
		c.Leader()
		c.agree()
		c.Stop(1)
		paths = append(paths, c.fill(c.connect(c.Leader()), "new", 100)...)
		c.stopAll()
		c.removeFiles(2, "log.[12]00000001")
		c.removeFiles(3, "log.[12]00000001")

		c.Start(2, 3)
		c.Leader()
		c.Start(1)
		c.has(1, paths...)
	})
}

// copyFiles copies the data files of another server that match a pattern to server sid.
func (c *cluster) copyFiles(pattern string, sid int) {
	files, _ := filepath.Glob(pattern)
	if len(files) == 0 {
		c.t.Fatalf("no file is named %s", pattern)
	}
	c.must(os.MkdirAll(c.file(sid, ""), 0o700))
	for _, f := range files {
		text, err := os.ReadFile(f)
		c.must(err)
		c.must(os.WriteFile(c.file(sid, filepath.Base(f)), text, 0o600))
	}
}

func (c *cluster) removeFiles(sid int, pattern string) {
	files, _ := filepath.Glob(c.file(sid, pattern))
	for _, f := range files {
		c.must(os.Remove(f))
	}
}

// servedOnce returns a stopped ensemble that has created n znodes in its first epoch.
func servedOnce(t *testing.T, name string, n int) (c *cluster, paths []string) {
	c = newClusterWithFiles(t, "ppp", "4lw.commands.whitelist=*\nsnapCount=20")
	c.Start()
	paths = c.fill(c.connect(c.Leader()), name, n)
	c.agree()
	time.Sleep(time.Second) // the notes catch up
	c.stopAll()
	return c, paths
}

// Server 2 proves that server 3 has a copy of the ensemble's files. Server 1 has the ensemble's id too, but
// beside another ensemble's snapshot.
func TestCopyElectsNoForeignTreeUnderAnIntactNote(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, paths := servedOnce(t, "own", 2)
		other, _ := servedOnce(t, "other", 100)
		c.removeFiles(1, "log.*")
		c.copyFiles(other.file(1, "snapshot.*"), 1)
		c.copyVisible(c.file(2, ""), 3)
		c.removeEpochFiles(3)

		c.Start()
		c.staysOut(1, "does not describe")
		c.has(2, paths...)
		c.has(3, paths...)
	})
}

// The other ensemble has the same epoch and a higher zxid, so its tree would win the election.
func TestForeignTreeUnderAnIntactNoteStaysOut(t *testing.T) {
	for name, slip := range map[string]func(c, other *cluster){
		"snapshots beside its own files": func(c, other *cluster) {
			c.copyFiles(other.file(1, "snapshot.*"), 1)
		},
		"snapshots in place of its own files": func(c, other *cluster) {
			c.removeFiles(1, "log.*")
			c.copyFiles(other.file(1, "snapshot.*"), 1)
		},
		"snapshots and purged logs": func(c, other *cluster) {
			c.removeFiles(1, "log.*")
			other.removeFiles(1, "log.100000001")
			c.copyFiles(other.file(1, "snapshot.*"), 1)
			c.copyFiles(other.file(1, "log.*"), 1)
		},
	} {
		runInBubble(t, name, func(t *testing.T) {
			c, paths := servedOnce(t, "own", 2)
			other, _ := servedOnce(t, "other", 100)
			slip(c, other)
			for range 2 { // the first start must not make the note fit
				c.Start(1, 2)
				c.said(2, "this server does not vote for server 1")
				c.Start(3)
				c.staysOut(1, "does not describe")
				c.has(2, paths...)
				c.stopAll()
			}
		})
	}
}

// Server 3 is away while all znodes and logs that it knows are replaced. Only the notes show its descent then.
func TestNoteFollowsTheTree(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, old := servedOnce(t, "old", 1)
		c.Start(1, 2)
		cl := c.connect(c.Leader())
		paths := c.fill(cl, "new", 100)
		c.must(cl.Delete(t.Context(), old[0], -1))
		c.agree()
		time.Sleep(time.Second)
		c.stopAll()
		c.removeFiles(1, "log.100000001")

		c.Start(1, 3)
		c.Leader()
		c.has(3, paths...)
	})
}

func TestCopiesOfARestoreAreOneHistory(t *testing.T) {
	for _, order := range [][]int{{1, 2, 3}, {2, 3, 1}, {3, 1, 2}} {
		for _, restored := range []int{1, 3} { // the highest id wins among equal trees
			runInBubble(t, fmt.Sprint("restored ", restored, " started ", order), func(t *testing.T) {
				c, early, before, _ := served(t, "ppp", "")
				c.restore(early, restored)
				for _, sid := range []int{2, 4 - restored} {
					c.copyVisible(c.file(restored, ""), sid)
				}
				c.Start(order[:2]...)
				before = append(before, c.fill(c.connect(c.Leader()), "new", 1)...)
				c.Start(order[2])
				c.Leader()
				for sid := 1; sid <= 3; sid++ {
					c.has(sid, before...)
				}
				c.oneLineage()
			})
		}
	}
}

// One voter grows to three by edited lists, and is slow to restart. The new voters go on without it.
func TestSoleVoterReturnsToNewVoters(t *testing.T) {
	for name, writesAlone := range map[string]bool{"they have all its writes": false, "they lack its last writes": true} {
		runInBubble(t, name, func(t *testing.T) {
			c := newClusterWithFiles(t, "ppp", "standaloneEnabled=false")
			members := c.Members
			c.Members = members[:1]
			c.Start(1)
			c.Members = members
			cl := c.connect(1)
			paths := c.fill(cl, "first", 3)
			c.Start(2, 3)
			c.Leader()
			c.agree()
			if writesAlone {
				c.Kill(2)
				c.Kill(3)
				paths = append(paths, c.fill(cl, "alone", 3)...)
				c.Kill(1)
				c.Start(2, 3)
			} else {
				c.Kill(1)
			}
			c.awaitReadiness(3, "the servers [1] may have writes")
			c.kill(2, 3)
			c.must(c.editList(2, 2, 3))
			c.must(c.editList(3, 2, 3))
			later := c.fill(c.connect(2), "later", 3)
			c.must(os.Remove(c.Server(1).ConfigFile()))
			if writesAlone {
				c.list(2, 1, 2, 3) // for their next start
				c.list(3, 1, 2, 3)
				c.refuses(mustChoose, paths)
				return
			}
			c.Start(1)
			c.has(1, append(paths, later...)...)
		})
	}
}
