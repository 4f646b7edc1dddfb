// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/consensus/diag"
	"paddock/internal/data/datadir"
	"paddock/internal/ops/probe/words"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

func (c *cluster) lineageID(sid int) string {
	return c.Server(sid).Local().Health().LineageStatus.Lineage.ID
}

// shrinksBesideLeader returns five voters whose leader is not among the first three, and edits the list for later starts.
func shrinksBesideLeader(t *testing.T, beforeStart ...func(*cluster)) (c *cluster, edit func(sid int)) {
	c = newCluster(t, "ppppp", "")
	for _, prepare := range beforeStart {
		prepare(c)
	}
	c.Start(3, 4, 5)
	leader := c.Leader()
	c.Start(1, 2)
	c.create(c.connect(), "/before")
	c.agree()
	if leader <= 3 {
		t.Fatalf("server %d leads, which the new list names", leader)
	}
	c.Members = c.Members[:3]
	return c, func(sid int) {
		if c.Server(sid).Running() {
			c.Stop(sid)
		}
		c.must(os.Remove(c.Server(sid).ConfigFile()))
		c.Start(sid)
	}
}

// Five voters shrink to three as the manual says. The simulator has the other runbooks.
func TestShorterListGetsReadyBesideItsLeader(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, edit := shrinksBesideLeader(t)
		id := c.lineageID(1)
		for sid := 1; sid <= 3; sid++ {
			edit(sid)
			c.has(sid, "/before")
		}
		c.create(c.connect(1), "/meanwhile")
		c.Stop(4)
		c.Stop(5)
		c.has(1, "/before", "/meanwhile")
		if now := c.lineageID(1); now != id {
			t.Errorf("the lineage %s has followed %s", now, id)
		}
	})
}

// Servers 4 and 5, which the new list lacks, may win elections in turn. No write is lost meanwhile.
func TestShorterListGetsReadyDuringWrites(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, edit := shrinksBesideLeader(t, (*cluster).slowDisks)
		load := c.startWriters(3)
		edit(1)
		c.has(1, "/before")
		load.more("after the edit")
		load.finish()
	})
}

// Servers 1 and 2 are a quorum of their list, and lack the last write until server 3 is back.
func TestShorterListWaitsForALateVoter(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, edit := shrinksBesideLeader(t)
		c.Stop(1)
		c.Stop(2)
		c.create(c.connect(3), "/meanwhile")
		c.agree()
		c.Stop(4)
		c.Stop(5)
		c.Stop(3)
		edit(1)
		edit(2)
		c.servesNobody(1)
		c.awaitReadiness(2, "the servers [3] may have writes")
		edit(3)
		c.has(1, "/before", "/meanwhile")
	})
}

// Two voters are lost, and two observers take their place. The voter with the old list has no quorum that could elect it.
func TestPromotedObserversLeadAVoterWithTheOldList(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "pppoo", "")
		c.Start()
		c.create(c.connect(), "/before")
		c.agree()
		for sid := 1; sid <= 5; sid++ {
			c.Kill(sid)
		}
		c.Start(1)
		for sid := 4; sid <= 5; sid++ {
			c.Members[sid-1] = strings.Replace(c.Members[sid-1], ":observer", "", 1)
		}
		c.must(c.editList(4, 1, 4, 5))
		c.must(c.editList(5, 1, 4, 5))
		c.has(4, "/before")
		c.create(c.connect(5), "/after")
	})
}

// A dead member is replaced under a new id. The voter with the old list could not follow the new server.
func TestReplacedMemberNeedsNoWait(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterWithFiles(t, "pppp", "")
		for sid := 1; sid <= 3; sid++ {
			c.must(c.editList(sid, 1, 2, 3))
		}
		c.create(c.connect(1), "/before")
		c.Stop(3)
		c.must(c.editList(4, 1, 2, 4))
		c.has(4, "/before")
		id := c.lineageID(4)
		follower := 3 - c.Leader()
		c.Stop(follower)
		time.Sleep(3 * time.Second)
		began := time.Now()
		c.must(c.editList(follower, 1, 2, 4))
		c.has(follower, "/before")
		now := c.lineageID(follower)
		if took := time.Since(began); took > 3*time.Second || now != id {
			t.Errorf("after %v the lineage %s has followed %s", took, now, id)
		}
	})
}

// The voters get new ids while one is down. They wait for it once, as all do that have another server's directory.
func TestRenumberedMajorityGoesOn(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterWithFiles(t, "pppppp", "")
		for sid := 1; sid <= 3; sid++ {
			c.must(c.editList(sid, 1, 2, 3))
		}
		c.create(c.connect(1), "/before")
		c.agree()
		synctest.Wait()
		c.kill(1, 2, 3)
		began := time.Now()
		for _, sid := range []int{4, 5} {
			c.must(os.RemoveAll(c.file(sid, "")))
			c.must(os.CopyFS(c.file(sid, ""), os.DirFS(c.file(sid-3, ""))))
			c.must(c.editList(sid, 4, 5, 6))
		}
		c.has(4, "/before")
		if took := time.Since(began); took > 15*time.Second {
			t.Errorf("they serve after %v", took)
		}
	})
}

// Two of four voters are lost with a proposal, and the others go on with their own list.
func TestLostHalfJoinsAgain(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, net := newCluster(t, "pppp", ""), testnet.Of(t)
		c.Start(2, 3, 4)
		client := c.connect(c.Leader())
		c.Start(1)
		c.create(client, "/before")
		c.agree()
		net.Partition(1, 2)
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		if _, err := client.Create(ctx, "/proposed", nil, zk.OpenACL, 0); err == nil {
			t.Fatal("a write was acknowledged without a quorum")
		}
		c.kill(1, 2, 3, 4)
		net.Partition()
		c.must(c.editList(1, 1, 2))
		c.must(c.editList(2, 1, 2))
		c.create(c.connect(1), "/during")
		c.Start(3, 4)
		c.has(4, "/before", "/during")
		c.lacks(4, "/proposed")
	})
}

// Three voters have shrunk to one, and the retired hosts boot again.
func TestRetiredVotersFollowTheSurvivor(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := threeWithData(t, "standaloneEnabled=false")
		survivor := c.Leader()
		c.kill(others(survivor)...)
		c.must(c.editList(survivor, survivor))
		c.create(c.connect(survivor), "/after")
		epoch := c.Server(survivor).Local().Health().Epoch
		c.Start(others(survivor)...)
		for sid := 1; sid <= 3; sid++ {
			c.has(sid, "/before", "/after")
		}
		if now := c.Server(survivor).Local().Health().Epoch; now != epoch {
			t.Errorf("the epoch %d has followed %d", now, epoch)
		}
	})
}

// The others' logs no longer contain server 3's last transaction, and its oldest znode is deleted. Only its lineage
// file proves the common history, so the refused start must keep that file's tree identity.
func TestMemberRejoinsAfterRefusingToRunStandalone(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := twoSites(t, "ppp", "snapCount=20")
		time.Sleep(time.Minute) // the lineage file follows the tree with a delay
		c.Stop(3)
		client := c.connect(c.Leader())
		c.must(client.Delete(t.Context(), "/before", zk.AnyVersion))
		paths := c.fill(client, "new", 100)
		time.Sleep(time.Minute)
		for _, sid := range others(3) {
			c.Stop(sid)
			c.removeFiles(sid, "log.100000001")
		}
		c.Start(1, 2)
		c.Leader()

		err := c.editList(3, 3)
		if err == nil || !strings.Contains(err.Error(), diag.CauseShrunkList) {
			t.Fatalf("got %v, want a refusal to run standalone", err)
		}
		c.must(c.editList(3, 1, 2, 3))
		c.has(3, paths...)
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
				} else if err == nil || !strings.Contains(err.Error(), "continued without it") {
					t.Fatalf("the start ends with %v", err)
				}
			}
			if tc.inherited {
				c.stopAll()
				c.inherit()
				c.Start(removed...)
				c.Leader()
			}
			isRefused("is the leader of the voters [1 2 3]")
			c.create(c.connect(removed...), "/meanwhile")
			c.kill(removed...)
			if tc.extra == asEnsemble {
				c.servesNobody(sid)
			}
			isRefused("paddock server recover")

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

// raisesAlarm checks that a member's leader serves, and tells of a second ensemble in each way.
func (c *cluster) raisesAlarm(member int, text string) {
	c.t.Helper()
	sid := int(c.Server(member).Local().Health().Leader)
	c.said(sid, "a second ensemble serves beside this one")
	c.statusSays(sid, text)
	if err := c.Server(sid).Local().Driver().Behind(time.Minute); err != nil {
		c.t.Errorf("server %d is not ready: %v", sid, err)
	}
	for word, want := range map[string]string{"mntr": "zk_paddock_second_ensemble\t1", "diag": `"second_ensemble"`} {
		if got := wordOn(mustDial(c.t, c.Addr(sid)), word); !strings.Contains(got, want) {
			c.t.Errorf("%s of server %d lacks %s", word, sid, want)
		}
	}
}

// The mistyped server has drawn a lineage id of its own, and lacks a write of the others.
func TestListOfOneOnApachesDataRaisesTheAlarm(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := threeWithData(t, "standaloneEnabled=false\n4lw.commands.whitelist=*")
		c.Stop(3)
		c.create(c.connect(1), "/missed")
		c.stopAll()
		c.inherit()
		c.must(c.editList(3, 3))
		c.has(3, "/before")
		c.Start(1, 2)
		c.has(1, "/before", "/missed")
		c.raisesAlarm(3, "leads the voters [1 2 3]")
		c.raisesAlarm(1, "server 3 leads the voters [3]")
	})
}

// Each half has gone on in a partition. Neither stops the other, and neither is truncated when the lists are equal again.
func TestSidesOfEqualSize(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, net := newCluster(t, "pppp", "4lw.commands.whitelist=*"), testnet.Of(t)
		c.Start()
		c.create(c.connect(c.Leader()), "/before")
		c.agree()
		c.stopAll()
		net.Partition(1, 2)
		for _, list := range [][]int{{1, 2, 4}, {3, 4}} {
			c.must(c.editList(list[0], list...))
			c.must(c.editList(list[1], list...))
			c.create(c.connect(list[0]), fmt.Sprint("/at-", list[0]))
		}
		net.Partition()
		c.raisesAlarm(2, "leads the voters [3 4]")
		c.raisesAlarm(4, "Both sides have the writes up to zxid 0x1")
		c.has(1, "/at-1")
		c.has(3, "/at-3")

		c.kill(3, 4)
		c.await("the end of the alarm", func() bool { return c.status(c.Addr(2))[0].State == words.Ready })
		c.must(c.editList(4, 1, 2, 4))
		c.staysOut(4, "a minority that continued with an edited server list")
	})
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

// Without its note, a member cannot tell that its list is edited. Its later epoch must not win against the last write.
func TestListOfOneWithoutItsNoteTruncatesNobody(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _, _, _ := served(t, "ppp", "")
		c.Start(2, 3)
		missed := c.fill(c.connect(c.Leader()), "missed", 2)
		c.stopAll()
		c.must(os.Remove(c.file(1, datadir.LineageFile)))
		c.runAsSoleVoter()

		c.Start()
		c.waitsForOperator(1, 2, 3)
		c.stopAll()
		c.Start(2, 3)
		c.Leader()
		c.has(2, missed...)
		c.has(3, missed...)
	})
}

// A shell's * has left the notes behind, and the leader listens in vain for the observer.
func TestEnsembleWithoutItsNotesKeepsItsLineage(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _, before, _ := served(t, "pppo", "tickTime=100\nsyncLimit=12\ninitLimit=40")
		c.Start(1, 2, 3)
		id := c.lineageID(c.Leader())
		c.stopAll()
		for sid := 1; sid <= 3; sid++ {
			c.must(os.Remove(c.file(sid, datadir.LineageFile)))
		}
		c.Start(1, 2, 3)
		leader := c.Leader()
		c.has(leader, before...)
		if got := c.lineageID(leader); got != id {
			t.Errorf("the lineage was %s, and is %s", id, got)
		}
	})
}

// The only voter cannot show that it always was, so its id changes. But it must not advise a recovery.
func TestOnlyVoterWithoutItsNoteAdvisesNoRecovery(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _, before, _ := served(t, "p", "standaloneEnabled=false")
		c.must(os.Remove(c.file(1, datadir.LineageFile)))
		c.Start()
		c.has(c.Leader(), before...)
		if log := c.Server(1).Log.String(); strings.Contains(log, "server recover") || !strings.Contains(log, "has no lineage file") {
			t.Errorf("the log is\n%s", log)
		}
	})
}

// A majority that returns beside a list of one is about to elect its own leader. The advice for a server that stays
// out would have the operator empty one of its voters.
func TestReturningMajorityDoesNotSayThatItStaysOut(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := threeWithData(t, "standaloneEnabled=false")
		c.Stop(3)
		c.create(c.connect(1), "/missed")
		c.stopAll()
		c.must(c.editList(3, 3))
		c.Leader() // it writes nothing, so the others need not wait for an operator
		c.Start(2)
		c.said(2, "has a different lineage")
		time.Sleep(2 * time.Second)
		c.Start(1)
		c.has(2, "/missed")
		for sid := 1; sid <= 2; sid++ {
			if log := c.Server(sid).Log.String(); strings.Contains(log, "version-2 directories away") {
				t.Errorf("the log of server %d is\n%s", sid, log)
			}
		}

		c.kill(1, 2)
		c.Start(2)
		c.staysOut(2, "a minority that continued with an edited server list") // without server 1, the operator needs the remedies
	})
}
