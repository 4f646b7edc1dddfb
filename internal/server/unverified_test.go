// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// lagBehindTheLogs returns a stopped ensemble in which the lagging servers have no transaction in common with the
// others, and the znodes that they lack. Server 3 is up to date.
func lagBehindTheLogs(t *testing.T, roles, extra string, lagging ...int) (c *cluster, paths []string) {
	c = twoSites(t, roles, "snapCount=20\n"+extra)
	time.Sleep(time.Minute) // the lineage file follows the tree with a delay
	c.kill(lagging...)
	c.Leader()
	client := c.connect(3)
	c.must(client.Delete(t.Context(), "/before", zk.AnyVersion))
	paths = c.fill(client, "new", 100)
	c.agree()
	time.Sleep(time.Minute)
	for _, s := range c.Servers {
		if s.Running() {
			s.Kill()
			c.removeFiles(s.ID, "log.100000001")
		}
	}
	return c, paths
}

// doubt changes the lineage files as if the servers had stopped just after their oldest znode was deleted.
func (c *cluster) doubt(sids ...int) {
	c.t.Helper()
	for _, sid := range sids {
		file := c.file(sid, datadir.LineageFile)
		text, err := os.ReadFile(file)
		c.must(err)
		note, err := lineage.Decode(text)
		c.must(err)
		note.Content.Eldest.Zxid--
		c.must(os.WriteFile(file, note.Encode(), 0o600))
	}
}

func (c *cluster) restartEmpty(sid int) {
	c.t.Helper()
	c.Kill(sid)
	c.wipe(sid)
	c.Start(sid)
}

func TestRecoveryWaitsForAnUnverifiedSurvivor(t *testing.T) {
	all := []int{3, 4, 5}
	for name, tc := range map[string]struct {
		extra                     string
		doubted, commanded, wiped []int
	}{
		"the newest is doubted":          {"", []int{3}, all, []int{4}},
		"the others are doubted":         {"", []int{4, 5}, all, []int{4, 5}},
		"the command ran on the newest":  {"", []int{3}, []int{3}, []int{4, 5}},
		"the command ran on a wiped one": {"members.managed=true", []int{3}, []int{4}, []int{4, 5}},
	} {
		runInBubble(t, name, func(t *testing.T) {
			c, paths := lagBehindTheLogs(t, "pppoo", tc.extra, 4, 5)
			c.doubt(tc.doubted...)
			for _, sid := range all {
				c.list(sid, all...)
			}
			for _, sid := range tc.commanded {
				c.recoverSays(sid, "1,2", "The recovery is recorded")
			}
			c.Start(all...)
			c.wantNoLeader(all...)
			c.gives(3, "server 3 has a higher zxid than server 4", "If server 4 still does not serve, stop it")
			c.gives(4, "its recovery is blocked: server 3 has newer data", "leave server 3 running, stop this server")

			for _, sid := range tc.wiped {
				c.restartEmpty(sid)
			}
			c.Leader()
			for _, sid := range all {
				c.has(sid, paths...)
			}
		})
	}
}

func TestUnverifiedMemberAdvisesWipingOnlyItself(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, paths := lagBehindTheLogs(t, "ppp", "", 1)
		c.doubt(1)
		c.Start(2, 3)
		c.Leader()
		c.Start(1)
		c.wantNoLeader(1)
		c.staysOut(1, "has a higher zxid than server 1")
		c.gives(1, "resync server 1 from the serving ensemble")
		if reason := c.reason(1); strings.Contains(reason, "cluster ID") {
			t.Errorf("the IDs are equal, but the reason is %q", reason)
		}
		c.restartEmpty(1)
		c.has(1, paths...)
	})
}

// A quorum is still possible, because server 2 could return.
func TestStatusExplainsUnverifiedVoters(t *testing.T) {
	for name, doubted := range map[string]int{"the older is doubted": 1, "the newer is doubted": 3} {
		runInBubble(t, name, func(t *testing.T) {
			c, paths := lagBehindTheLogs(t, "ppp", "", 1)
			c.doubt(doubted)
			c.Start(1, 3)
			c.wantNoLeader(1, 3)
			for _, sid := range []int{1, 3} {
				c.gives(sid, "server 3 has a higher zxid than server 1", "start all voters. If server 1 still does not serve")
			}
			c.restartEmpty(1)
			c.has(1, paths...)
		})
	}
}

func TestStatusExplainsUnverifiedVotersAfterAListChange(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _ := lagBehindTheLogs(t, "pppoo", "", 4, 5)
		c.doubt(3)
		for _, sid := range []int{3, 4, 5} {
			c.list(sid, 3, 4, 5)
		}
		c.Start(3, 4, 5)
		c.wantNoLeader(3, 4, 5)
		c.gives(4, "server 3 has a higher zxid than server 4")
	})
}
