// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

// Five voters shrink to three by rolling restarts. The leader is not in the new list, so the first two
// servers with that list could elect a second one. The simulator has the other runbooks.
func TestShorterListWaitsBesideItsLeader(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppppp", "")
		c.Start(3, 4, 5)
		leader := c.Leader()
		c.Start(1, 2)
		c.create(c.connect(), "/before")
		c.agree()
		if leader <= 3 {
			t.Fatalf("server %d leads, which the new list names", leader)
		}
		c.Members = c.Members[:3]
		edit := func(sid int) {
			c.Stop(sid)
			c.must(os.Remove(c.Server(sid).ConfigFile()))
			c.Start(sid)
		}
		edit(1)
		edit(2)
		time.Sleep(time.Minute)
		for _, sid := range []int{1, 2} {
			c.said(sid, "leads with the voters [1 2 3 4 5]")
			err := c.Server(sid).Local().Driver().Behind(time.Second)
			if err == nil || !strings.Contains(err.Error(), "no second quorum") {
				t.Fatalf("server %d is not ready because of %v", sid, err)
			}
		}
		c.create(c.connect(leader), "/meanwhile")

		// Servers 1 and 2 are a quorum of their list, and lack the last write until server 3 is back.
		c.Stop(3)
		time.Sleep(time.Minute)
		c.said(1, "the servers [4 5] have newer data")
		c.must(os.Remove(c.Server(3).ConfigFile()))
		c.Start(3)
		c.Stop(4)
		c.Stop(5)
		c.has(1, "/before", "/meanwhile")
	})
}

// editList restarts a server with the lines of these voters, and returns the error of its start.
func (c *cluster) editList(sid int, voters ...int) error {
	c.t.Helper()
	if c.Server(sid).Running() {
		c.Stop(sid)
	}
	c.list(sid, voters...)
	return c.Server(sid).Start()
}

// servesNobody checks that a server does not begin to serve in twice syncLimit.
func (c *cluster) servesNobody(sid int) {
	c.t.Helper()
	for range 40 {
		if mode := c.Server(sid).Mode(); mode != "" {
			c.t.Fatalf("server %d serves as %s", sid, mode)
		}
		time.Sleep(time.Second / 2)
	}
}

// threeWithData returns three serving voters that all have /before.
func threeWithData(t *testing.T, extra string) *cluster {
	c := newClusterWithFiles(t, "ppp", extra)
	c.Start()
	c.create(c.connect(c.Leader()), "/before")
	c.agree()
	synctest.Wait() // a follower may apply a transaction before its own log has it
	return c
}

// inherit makes the directories of the stopped servers look like those of Apache's server.
func (c *cluster) inherit() {
	for _, s := range c.Servers {
		c.must(os.Remove(c.file(s.ID, datadir.LineageFile)))
		c.servedByOther(s.ID)
	}
}

// The survivor gets its list of one first, and the removed servers are stopped last.
func TestSurvivorKeepsWritesOfRemovedServers(t *testing.T) {
	const asEnsemble = "standaloneEnabled=false"
	ca := certtest.NewCA(t)
	withTLS := tlsRequired + peerStores(ca, ca.Issue("peer"))
	for _, tc := range []struct {
		name, extra        string
		survivor           int
		inherited, givesUp bool
	}{
		{name: "an ensemble of one", extra: asEnsemble, survivor: 1},
		{name: "an ensemble of one, on Apache's data", extra: asEnsemble, survivor: 3, inherited: true},
		{name: "an ensemble of one gives the writes up", extra: asEnsemble, survivor: 1, givesUp: true},
		{name: "a single server", survivor: 1},
		{name: "a single server that dials back, with TLS", extra: withTLS, survivor: 3},
		{name: "a single server, on Apache's data", survivor: 3, inherited: true},
		{name: "a single server gives the writes up", survivor: 1, givesUp: true},
	} {
		runToday(t, tc.name, func(t *testing.T) {
			c := threeWithData(t, tc.extra)
			sid, removed := tc.survivor, others(tc.survivor)
			isRefused := func(why string) {
				t.Helper()
				err := c.editList(sid, sid)
				if tc.extra == asEnsemble {
					c.must(err)
					c.servesNobody(sid)
					c.awaitReadiness(sid, why)
				} else if err == nil || !strings.Contains(err.Error(), "has gone on without it") {
					t.Fatalf("the start ends with %v", err)
				}
			}
			if tc.inherited {
				c.stopAll()
				c.inherit()
				c.Start(removed...)
				c.Leader()
			}
			isRefused("leads with the voters [1 2 3]")
			c.create(c.connect(removed...), "/meanwhile")
			c.kill(removed...)
			if tc.extra == asEnsemble {
				c.servesNobody(sid)
			}
			isRefused("use paddock server recover")

			switch {
			case tc.givesUp && tc.extra == asEnsemble:
				c.Stop(sid)
				c.recoverSays(sid, "2,3", "The recovery is recorded")
				c.Start(sid)
				c.has(sid, "/before")
			case tc.givesUp:
				c.must(c.editList(sid))
				c.has(sid, "/before")
			default:
				c.Start(removed...)
				c.must(c.editList(sid, 1, 2, 3))
				c.Leader()
				c.Stop(removed[0])
				c.Stop(removed[1])
				c.must(c.editList(sid, sid))
				c.has(sid, "/before", "/meanwhile")
			}
		})
	}
}

func TestOrdinaryWaysToShrinkToOne(t *testing.T) {
	ways := map[string]func(c *cluster){
		"the others stop first": func(c *cluster) {
			c.Stop(3)
			c.Stop(2)
			c.must(c.editList(1, 1))
		},
		"all stop on Apache's server": func(c *cluster) {
			c.stopAll()
			c.inherit()
			c.must(c.editList(1, 1))
		},
		"one other runs without a quorum": func(c *cluster) {
			c.Stop(3)
			c.Leader()
			c.must(c.editList(1, 1))
		},
		"one server at a time": func(c *cluster) {
			c.Stop(3)
			for _, sid := range []int{1, 2} {
				c.must(c.editList(sid, 1, 2))
				c.Leader()
			}
			c.must(c.editList(1, 1))
			c.Stop(2)
		},
		"the wait is over when the server has followed again": func(c *cluster) {
			_ = c.editList(1, 1) // a single server is refused
			time.Sleep(5 * time.Second)
			c.must(c.editList(1, 1, 2, 3))
			c.Leader()
			c.stopAll()
			c.must(c.editList(1, 1))
		},
	}
	for name, shrink := range ways {
		for _, extra := range []string{"standaloneEnabled=true", "standaloneEnabled=false"} {
			runInBubble(t, name+"/"+extra, func(t *testing.T) {
				c := threeWithData(t, extra)
				shrink(c)
				c.has(1, "/before")
			})
		}
	}
}

// The copy has the line of a member that runs.
func TestCopyOfAMemberRunsAlone(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := threeWithData(t, "")
		copied := newClusterWithFiles(t, "p", "")
		c.must(os.CopyFS(copied.file(1, ""), os.DirFS(c.file(1, ""))))
		copied.Members = c.Members[:1]
		copied.Start()
		copied.has(1, "/before")
	})
}

// The mistyped server has drawn a lineage id of its own before the others start.
func TestListOfOneOnApachesDataStepsDown(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := threeWithData(t, "standaloneEnabled=false")
		c.stopAll()
		c.inherit()
		c.must(c.editList(3, 3))
		c.has(3, "/before")
		c.Start(1, 2)
		c.said(3, "leads with the voters [1 2 3]")
		c.servesNobody(3)
		c.has(1, "/before")
	})
}

// Two leaders with two voters each have begun in a partition. The longer list stays, whichever sids lead.
func TestSidesOfEqualSize(t *testing.T) {
	for name, lists := range map[string][2][]int{
		"the lower sids stay":  {{1, 2, 4}, {3, 4}},
		"the higher sids stay": {{3, 4, 2}, {1, 2}},
	} {
		runInBubble(t, name, func(t *testing.T) {
			c, net := newCluster(t, "pppp", ""), testnet.Of(t)
			c.Start()
			c.create(c.connect(c.Leader()), "/before")
			c.agree()
			c.stopAll()
			net.Partition(1, 2)
			for _, list := range lists {
				c.must(c.editList(list[0], list...))
				c.must(c.editList(list[1], list...))
				c.has(list[0], "/before")
			}
			net.Partition()
			stays, yields := lists[0], lists[1]
			time.Sleep(20 * time.Second)
			c.servesNobody(yields[0])
			c.servesNobody(yields[1])
			c.create(c.connect(stays[0]), "/after")
		})
	}
}

// The new weights make server 1 a quorum by itself, and the old ones let the others go on without it.
func TestEditedWeightsFormNoSecondQuorum(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := threeWithData(t, "")
		c.Extra += "\ngroup.1=1:2:3\nweight.1=3"
		var paths []string
		for sid := 1; sid <= 3; sid++ {
			c.Stop(sid)
			c.must(os.Remove(c.Server(sid).ConfigFile()))
			c.Start(sid)
			time.Sleep(15 * time.Second) // a leader with an edited list has stopped waiting by now
			paths = append(paths, c.fill(c.connect(3), fmt.Sprint("through-3-after-", sid), 1)...)
			c.has(1, paths...)
		}
		c.Kill(2)
		c.Kill(3)
		c.has(1, paths...)
	})
}
