// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

const gapWarning = "is missing or incomplete"

// runAndWrite starts some members, creates a znode and stops them. Each of them gets one more log.
func (c *cluster) runAndWrite(path string, sids ...int) {
	c.t.Helper()
	c.Start(sids...)
	client := c.connect(c.Leader())
	c.create(client, path)
	client.Close()
	time.Sleep(time.Second)
	c.stopAll()
}

// withThreeLogs returns a stopped ensemble. All members have /a, and the current ones (by default all) also have /b and /c.
func withThreeLogs(t *testing.T, roles, extra string, current ...int) *cluster {
	c := newClusterWithFiles(t, roles, extra)
	c.runAndWrite("/a")
	c.runAndWrite("/b", current...)
	c.runAndWrite("/c", current...)
	return c
}

// keepOldestSnapshot makes a member need all of its logs.
func (c *cluster) keepOldestSnapshot(sid int) {
	for _, path := range c.snapshots(sid)[1:] {
		c.must(os.Remove(path))
	}
}

func (c *cluster) loseMiddleLog(sids ...int) {
	for _, sid := range sids {
		c.keepOldestSnapshot(sid)
		c.must(os.Remove(c.logs(sid)[1]))
	}
}

// wantRepaired waits until all running members serve all data. None may serve without it meanwhile.
func (c *cluster) wantRepaired() {
	c.t.Helper()
	c.await("all members to serve", func() bool {
		all := true
		for _, s := range c.Servers {
			if !s.Running() {
				continue
			}
			serves := s.Local().Health().Serving
			if serves && !c.holds(s.ID, "/b") {
				c.t.Fatalf("server %d serves without /b", s.ID)
			}
			all = all && serves
		}
		return all
	})
	for _, s := range c.Servers {
		if s.Running() {
			c.has(s.ID, "/a", "/b", "/c")
		}
	}
}

func TestMemberWithMissingLogResyncs(t *testing.T) {
	for name, tc := range map[string]struct{ damaged, started []int }{
		"one damaged member":  {[]int{3}, []int{1, 2, 3}},
		"a voter is down":     {[]int{3}, []int{2, 3}},
		"two damaged members": {[]int{2, 3}, []int{1, 2, 3}},
	} {
		runInBubble(t, name, func(t *testing.T) {
			c := withThreeLogs(t, "ppp", "")
			c.loseMiddleLog(tc.damaged...)
			c.Start(tc.started...)
			c.wantRepaired()
			c.stopAll()
			c.Start(3)
			if s := c.Server(3).Local().Health().DigestStatus; s.InDoubt() || s.Copied {
				t.Errorf("after the resync and a restart: %+v", s)
			}
		})
	}
}

func TestMemberWithMissingLogWaitsForAHealthyOne(t *testing.T) {
	for _, peer := range []string{"lagging", "empty"} {
		runInBubble(t, peer, func(t *testing.T) {
			c := withThreeLogs(t, "ppp", "", 2, 3)
			if peer == "empty" {
				c.wipe(1)
			}
			c.loseMiddleLog(3)
			c.Start(1, 3)
			c.wantNoLeader(1, 3)
			c.gives(3, "log before "+filepath.Base(c.logs(3)[1]), "server 2: it refuses connections", "Start all voters")
			c.Start(2)
			c.wantRepaired()
		})
	}
}

func TestDamagedMajorityWaitsForAHealthyVoterThatIsBehind(t *testing.T) {
	for _, roles := range []string{"ppp", "ppppp"} {
		for _, wayOut := range []string{"restore the missing transaction log", "digest.enforce=false"} {
			runInBubble(t, roles+"/"+wayOut, func(t *testing.T) {
				c := withThreeLogs(t, roles, "4lw.commands.whitelist=*")
				damaged := []int{2, 3, 4, 5}[:len(roles)-1]
				c.runAndWrite("/d", damaged...)
				log := c.logs(3)[1]
				saved, err := os.ReadFile(log)
				c.must(err)
				c.loseMiddleLog(damaged...)
				c.Start()
				c.wantNoLeader(1, 2, 3)
				c.gives(1, "missing an earlier transaction log", wayOut)
				c.gives(2, gapWarning, wayOut)

				if wayOut == "digest.enforce=false" {
					c.restartWith(3, wayOut)
					time.Sleep(time.Minute)
					c.create(c.connect(3), "/next")
					c.has(2, "/a", "/c", "/d", "/next")
					return
				}
				c.Stop(3)
				c.must(os.WriteFile(log, saved, 0o644))
				c.Start(3)
				c.wantRepaired()
				c.has(1, "/d")
			})
		}
	}
}

func TestMissingLogBeforeAFailedRequest(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterWithFiles(t, "ppp", "")
		c.runAndWrite("/a")
		c.Start()
		client := c.connect(c.Leader())
		c.create(client, "/b")
		c.agree()
		c.stopAll()
		c.Start()
		c.await("a failed create", func() bool {
			_, err := client.Create(t.Context(), "/a", nil, zk.OpenACL, 0)
			return errors.Is(err, zk.ErrNodeExists)
		})
		c.create(client, "/c")
		c.agree()
		c.stopAll()
		c.loseMiddleLog(3)
		c.Start()
		c.said(3, gapWarning)
		c.wantRepaired()
	})
}

func TestIncompleteTreeServesIfThereIsNoOther(t *testing.T) {
	for name, tc := range map[string]struct {
		roles   string
		damaged []int
	}{
		"three damaged members": {"ppp", []int{1, 2, 3}},
		"a single voter":        {"p", []int{1}},
	} {
		runInBubble(t, name, func(t *testing.T) {
			c := withThreeLogs(t, tc.roles, "standaloneEnabled=false")
			c.loseMiddleLog(tc.damaged...)
			c.Start()
			c.Leader()
			for _, sid := range tc.damaged {
				c.said(sid, gapWarning)
				c.has(sid, "/a", "/c")
			}
		})
	}
}

func TestOperatorAcceptsAMissingLog(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := withThreeLogs(t, "ppp", "4lw.commands.whitelist=*")
		c.runAndWrite("/d", 2, 3)
		c.loseMiddleLog(3)
		c.Start(1, 3)
		c.wantNoLeader(1, 3)
		c.restartWith(3, "digest.enforce=false")
		c.wantShut(1, "differs")
		c.Kill(1)
		c.wipe(1)
		c.Start(1)
		c.create(c.connect(c.Leader()), "/next")
		c.restartWith(3, "")
		c.Leader()
		c.has(1, "/a", "/c", "/d", "/next")
		c.has(3, "/a", "/c", "/d", "/next")
	})
}

// The healthy member's newest log begins with the wrong leader's digests, which looks like a gap.
func TestFollowerOfAWrongLeaderKeepsObjecting(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newDigestCluster(t, "ppp", "")
		c.spoil(3, "/stray")
		c.Start(2, 3)
		c.wantShut(2, "no quorum has confirmed")
		c.create(c.connect(3), "/more")
		c.Kill(2)
		c.Start(2)
		if _, ok := c.Server(2).Local().Recovered.LogAfterGap(); !ok {
			t.Fatal("the logs do not look like a gap")
		}
		time.Sleep(time.Minute)
		c.wantShut(2, "no quorum has confirmed")
		c.Start(1)
		c.wantCopy(3, "/stray")
	})
}

func TestIntactLogsRaiseNoDoubt(t *testing.T) {
	for name, event := range map[string]func(*cluster){
		"SNAP": func(c *cluster) {
			c.runAndWrite("/missed", 1, 2)
			c.keepTree(1)
			c.keepTree(2)
			c.runAndWrite("/synced")
			c.said(3, "by=SNAP")
		},
		"restore": func(c *cluster) { c.restore(c.copyOfData(1), 1, 2, 3) },
		"digest.enabled": func(c *cluster) {
			for _, enabled := range []string{"false", "true"} {
				c.Start()
				for _, s := range c.Servers {
					c.restartWith(s.ID, "digest.enabled="+enabled)
				}
				c.create(c.connect(c.Leader()), "/"+enabled)
				c.stopAll()
			}
		},
	} {
		runInBubble(t, name, func(t *testing.T) {
			c := withThreeLogs(t, "ppp", "")
			event(c)
			c.runAndWrite("/d")
			c.Start()
			c.wantRepaired()
			for _, s := range c.Servers {
				if lines := s.Log.Lines(gapWarning); len(lines) > 0 {
					t.Errorf("server %d: %s", s.ID, lines)
				}
			}
		})
	}
}
