// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/probe/words"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testdns"
	"paddock/internal/test/testnet"
)

// reason returns what paddock status and the console say of a server.
func (c *cluster) reason(sid int) string {
	client := words.Client{Timeout: patience, Dial: testnet.NetDial(c.t)}
	status, _ := client.StatusOf(c.t.Context(), c.Addr(sid))
	return status.Reason
}

func (c *cluster) gives(sid int, parts ...string) {
	c.t.Helper()
	reason := c.reason(sid)
	for _, part := range parts {
		if !strings.Contains(reason, part) {
			c.t.Errorf("server %d does not say %q: %s", sid, part, reason)
		}
	}
}

func TestReasonNamesTheMissingVoters(t *testing.T) {
	for name, tc := range map[string]struct {
		fault func(*cluster, *testdns.Zone)
		want  string
	}{
		"they are down": {func(*cluster, *testdns.Zone) {}, "it refuses connections"},
		"no such name": {func(_ *cluster, z *testdns.Zone) {
			z.Set("zk1.example", "")
			z.Set("zk3.example", "")
		}, "its hostname does not resolve"},
		"no name server": {func(_ *cluster, z *testdns.Zone) { z.SetDelay(testdns.Timeout) }, "the DNS lookup of its hostname fails"},
		"a partition": {func(c *cluster, _ *testdns.Zone) {
			testnet.Of(c.t).Partition(2)
			c.Start(1, 3)
		}, "connections to it time out"},
	} {
		runInBubble(t, name, func(t *testing.T) {
			c := newCluster(t, "ppp", "quorumListenOnAllIPs=true\n4lw.commands.whitelist=srvr\n")
			tc.fault(c, c.nameMembers())
			c.Start(2)
			time.Sleep(30 * time.Second)
			c.gives(2, "too few voters answer (no quorum); server 1: "+tc.want+"; server 3: "+tc.want+". Start")
			if reason := c.reason(2); strings.Contains(reason, "example") || strings.Contains(reason, "127.") {
				t.Errorf("a stranger learns an address: %s", reason)
			}
		})
	}
}

func TestRecoveryIsOfferedOnlyWithData(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.Start(1)
		time.Sleep(time.Second)
		if reason := c.reason(1); strings.Contains(reason, "recover") {
			t.Errorf("an empty server says: %s", reason)
		}
		c.Start(2, 3)
		c.create(c.connect(c.Leader()), "/a")
		c.agree()
		c.kill(2, 3)
		time.Sleep(30 * time.Second)
		c.gives(1, `"paddock server recover /etc/zookeeper/zoo.cfg --gone 2,3"`)
	})
}

func TestReasonHasAddressesIfTheWhitelistAllows(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "4lw.commands.whitelist=diag\n")
		c.Start(1)
		time.Sleep(time.Second)
		c.gives(1, "server 2: it refuses connections (dial tcp 127.0.0.1:")
	})
}

func TestVoterThatAnswersIsNotMissing(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppppp", "")
		c.Start(2, 4)
		for range 120 {
			time.Sleep(time.Second)
			for _, sid := range []int{2, 4} {
				var ids []int64
				for _, m := range c.Server(sid).Local().Health().Reason.Missing {
					ids = append(ids, m.Sid)
				}
				if fmt.Sprint(ids) != "[1 3 5]" {
					t.Fatalf("server %d says: %s", sid, c.reason(sid))
				}
			}
		}
	})
}

func TestReasonOfAServerWithoutData(t *testing.T) {
	for settings, remedy := range map[string]string{
		"members.managed=true\nmembers.found=false\n": "paddock container recover --from BACKUP",
		"db.autocreate=false\n":                       "restore a backup",
	} {
		runInBubble(t, settings, func(t *testing.T) {
			c := newCluster(t, "ppp", settings)
			c.Start()
			time.Sleep(15 * time.Second)
			c.gives(1, "this server has no data", remedy)
			if lines := c.Server(1).Log.Lines("level=ERROR", remedy); len(lines) != 1 {
				t.Errorf("the errors are %q", lines)
			}
		})
	}
}

func TestReasonOfTheOnlyServerWithData(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := twoSites(t, "ppp", "members.managed=true\n")
		c.kill(2, 3)
		c.wipe(2)
		c.wipe(3)
		c.Start(2, 3)
		time.Sleep(15 * time.Second)
		c.gives(1, "too many voters have no data", "paddock container recover")
	})
}

func TestReasonNamesAClosedQuorumPort(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.Start(2, 3)
		leader := c.Leader()
		fields := strings.Split(c.Members[leader-1], ":")
		fields[1] = fmt.Sprint(freePort(t))
		c.Members[leader-1] = strings.Join(fields, ":")
		c.Start(1)
		time.Sleep(15 * time.Second)
		c.gives(1, fmt.Sprintf("server %d: on the quorum port, it refuses connections", leader), "open the quorum port")
	})
}

// The elected leader has an edited list, and waits for server 5.
func TestReasonPointsToAWaitingLeader(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := twoSites(t, "pppoo", "")
		c.kill(1, 2, 3, 4, 5)
		c.wipe(4)
		c.must(c.editList(1, 1, 4, 5))
		c.must(c.editList(4, 1, 4, 5))
		for range 3 { // also after initLimit has ended the first attempt
			time.Sleep(15 * time.Second)
			c.gives(4, `Run "paddock status" on server 1`)
			if reason := c.reason(4); strings.Contains(reason, "port") {
				t.Errorf("the follower blames a port: %s", reason)
			}
		}
	})
}

func TestReasonNamesAHangingDisk(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		hang := c.gated()
		c.Start()
		c.Leader()
		cl := c.connect(2)
		c.agree()
		defer hang(1)()
		c.create(cl, "/a")
		time.Sleep(30 * time.Second)
		if lines := c.Server(1).Log.Lines("level=ERROR", "its disk I/O is stalled"); len(lines) != 1 {
			t.Errorf("the errors are %q", c.Server(1).Log.Lines("level=ERROR"))
		}
	})
}

// Server 3 listens at 127.0.0.2, and its clone at the same ports of 127.0.0.1.
func TestCloneSaysThatItIsOne(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.Members[2] = strings.Replace(c.Members[2], "127.0.0.1", "127.0.0.2", 1)
		c.Start(1, 2)
		c.Leader()
		c.Start(3)
		c.create(c.connect(3), "/before")
		clones := newCluster(t, "ppp", "quorumListenOnAllIPs=true\n")
		clones.Members = c.Members
		clones.Start(3)
		time.Sleep(time.Minute)
		clones.gives(3, "another server has the id 3", "Stop this server")
		if lines := c.Server(3).Log.Lines("looking for a leader"); len(lines) > 0 {
			t.Errorf("the member was evicted: %q", lines)
		}
		if lines := c.Server(1).Log.Lines("level=ERROR", "two servers have the same id"); len(lines) != 1 {
			t.Errorf("server 1 has logged %q", lines)
		}
	})
}

func TestLastingWaitIsLoggedRarely(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.Start()
		c.Leader()
		errors := func() []string { return c.Server(1).Log.Lines("level=ERROR") }
		c.Stop(2)
		c.Stop(3)
		time.Sleep(9 * time.Second)
		if len(errors()) > 0 {
			t.Errorf("a short wait is an error: %q", errors())
		}
		time.Sleep(10 * time.Minute)
		if got := errors(); len(got) != 1 || !strings.Contains(got[0], "server 3: it refuses connections (dial tcp") {
			t.Errorf("the errors are %q", got)
		}
		time.Sleep(10 * time.Minute)
		if got := errors(); len(got) != 2 {
			t.Errorf("want one reminder, got %q", got)
		}
		c.Start(2)
		c.Leader()
		if reason := c.Server(1).Local().Health().Reason; reason != nil {
			t.Errorf("with a leader: %v", reason)
		}
	})
}

func TestRefusedClientsAreCounted(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.Start(1)
		time.Sleep(time.Minute)
		for range 100 {
			nc := mustDial(t, c.Addr(1))
			wordOn(nc, "\x00\x00\x00\x2d"+strings.Repeat("\x00", 24)+"\x00\x00\x00\x10"+strings.Repeat("\x00", 17))
		}
		time.Sleep(10 * time.Minute)
		lines := c.Server(1).Log.Lines("the server has no leader")
		if len(lines) != 2 || !strings.Contains(lines[1], "count=99") {
			t.Errorf("the lines are %q", lines)
		}
	})
}
