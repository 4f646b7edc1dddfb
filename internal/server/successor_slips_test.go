// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/ops/probe/words"
	"paddock/internal/server/recovery"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
)

// killedAfter lets a number of files be replaced. It then changes nothing more, as if the process were killed.
type killedAfter struct {
	vfs.FS
	renames int
	killed  bool
}

var errKilled = errors.New("killed")

func (k *killedAfter) Rename(from, to string) error {
	if k.renames == 0 {
		k.killed = true
		return errKilled
	}
	k.renames--
	return k.FS.Rename(from, to)
}

func (k *killedAfter) Remove(name string) error {
	if k.killed {
		return errKilled
	}
	return k.FS.Remove(name)
}

// interruptRecover reports whether the command had more than that many files to replace.
func (c *cluster) interruptRecover(sid, renames int) bool {
	files := &killedAfter{FS: vfs.OS, renames: renames}
	_, _ = recovery.Stopped(c.t.Context(), c.load(sid), recovery.Gone{1: {ID: 1}, 2: {ID: 2}, 3: {ID: 3}}, false, files, c.dialer,
		func(warning string) { c.t.Error(warning) })
	return files.killed
}

// The command is killed after each of its writes. The operator runs it again, at once or after a start.
func TestInterruptedRecoverIsRunAgain(t *testing.T) {
	for _, extra := range []string{"reconfigEnabled=true", "members.managed=true"} {
		for _, startsFirst := range []bool{false, true} {
			for renames, interrupted := 1, true; interrupted; renames++ {
				interrupted = false
				t.Run(fmt.Sprintf("%s, %d writes, a start first: %v", extra, renames, startsFirst), func(t *testing.T) {
					servertest.Bubble(t, func(t *testing.T) {
						c := twoSites(t, "pppoo", extra)
						c.kill(1, 2, 3, 4, 5)
						for _, sid := range survivors {
							c.list(sid, survivors...)
							interrupted = c.interruptRecover(sid, renames)
						}
						if !interrupted && renames == 1 {
							t.Fatal("the command has only one write")
						}
						if startsFirst {
							c.Start(survivors...)
							time.Sleep(10 * time.Second)
							c.kill(survivors...)
						}
						for _, sid := range survivors {
							if got := c.tryRecover(sid, "1,2,3", false); strings.HasPrefix(got, "error") {
								t.Fatalf("server %d: %s", sid, got)
							}
						}
						c.Start(survivors...)
						c.create(c.connect(4), "/outage")
						c.Start(lostSite...)
						for _, sid := range lostSite {
							c.staysOut(sid, wasReplaced)
						}
						c.has(5, "/before", "/outage")
					})
				})
			}
		}
	}
}

func TestRecoverNamesAnObserverThatIsLeftOut(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := twoSites(t, "pppoo", "standaloneEnabled=false")
		c.kill(1, 2, 3, 4)
		c.list(4, 4)
		c.recoverSays(4, "1,2,3", "Observer 5 is not in the server list")
	})
}

// Server 2 reaches no survivor, but a server that has met one.
func TestReplacedServerIsNotCalledAnotherHistory(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := twoSites(t, "pppoo", "")
		c.kill(lostSite...)
		c.goOn(survivors...)
		c.create(c.connect(4), "/outage")
		c.Start(1)
		c.staysOut(1, wasReplaced)
		c.kill(survivors...)
		c.Start(2)
		c.said(2, "server 1 reports that a recovery replaced the ensemble that both servers belong to; this server has")
		if log := c.Server(2).Log.String(); strings.Contains(log, "has a different lineage") {
			t.Error(log)
		}
	})
}

// The lost servers are emptied and started together while the survivors are away, and so begin an empty ensemble.
// The survivors' files are as Apache's server leaves them, so the successor replaces no id.
func TestStatusSeesAnEmptyEnsembleBesideTheSuccessor(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, other := twoSites(t, "pppoo", ""), newCluster(t, "ppp", "4lw.commands.whitelist=*")
		other.Start()
		c.kill(1, 2, 3, 4, 5)
		for _, sid := range survivors {
			c.must(os.Remove(c.file(sid, datadir.LineageFile)))
			c.servedByOther(sid)
			c.list(sid, survivors...)
			c.recoverSays(sid, c.addressed(lostSite), "The recovery is recorded")
		}
		c.Start(survivors...)
		c.create(c.connect(4), "/outage")
		c.kill(survivors...)
		for _, sid := range lostSite {
			c.wipe(sid)
			c.list(sid, 1, 2, 3, 4, 5)
		}
		c.Start(lostSite...)
		empty := c.Addr(c.Leader())
		c.Start(survivors...)
		c.has(4, "/outage")
		successor := c.Addr(int(c.Server(4).Local().Health().Leader))

		all := c.status(empty, successor, other.Addr(other.Leader()))
		if !strings.Contains(all[0].Reason, successor+" is also a leader") || all[1].State != words.NotReady || all[2].State != words.Ready {
			t.Errorf("got %+v", all)
		}
	})
}

// No transaction links the newest survivor to the others: its logs no longer contain their last transaction, and their
// oldest znode is deleted. Only its lineage file proves the common history, so the command must keep that file's
// tree identity.
func TestRecoveryElectsTheNewestDataAfterAPurge(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, paths := lagBehindTheLogs(t, "pppoo", "", 4, 5)
		for _, sid := range []int{3, 4, 5} {
			c.list(sid, 3, 4, 5)
			c.recoverSays(sid, "1,2", "The recovery is recorded")
		}
		c.Start(3, 4, 5)
		c.Leader()
		for _, sid := range []int{3, 4, 5} {
			c.lacks(sid, "/before")
			c.has(sid, paths...)
		}
	})
}

// The new servers are a quorum, and the survivor abstains while it calls the lost servers.
func TestRecoveryWithNewServersServesTheSurvivorsData(t *testing.T) {
	for _, extra := range []string{"", "reconfigEnabled=true"} {
		runInBubble(t, extra, func(t *testing.T) {
			c := twoSites(t, "pppoo", extra)
			c.kill(1, 2, 3, 4, 5)
			c.wipe(4)
			c.wipe(5)
			for _, sid := range []int{3, 4, 5} {
				c.list(sid, 3, 4, 5)
			}
			c.recoverSays(3, "1,2", "Empty servers that take part in the recovery can form an empty ensemble")
			c.Start(3, 4, 5)
			for _, sid := range []int{4, 5, 3} {
				c.has(sid, "/before")
			}
		})
	}
}

func TestEmptyServerWithoutAVoteSaysHowToJoinARecovery(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := twoSites(t, "pppoo", "")
		c.kill(1, 2, 3, 4, 5)
		c.wipe(5)
		file := c.Server(5).ConfigFile()
		text, err := os.ReadFile(file)
		c.must(err)
		c.must(os.WriteFile(file, append(text, "db.autocreate=false\n"...), 0o600))
		c.goOn(4)
		c.wantNoLeader(survivors...)
		c.gives(5, "keep the survivors running, create the file initialize and restart this server")

		c.Kill(5)
		c.must(os.WriteFile(filepath.Join(c.data(5), "initialize"), nil, 0o600))
		c.Start(5)
		c.has(5, "/before")
	})
}

// Server 5 was not wiped after a rehearsal, so at the real failover the command changes only server 4.
func TestUnwipedStandbyFencesTheRealSurvivor(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := twoSites(t, "pppoo", "")
		usual, err := os.ReadFile(c.Server(4).ConfigFile())
		c.must(err)
		c.kill(lostSite...)
		c.goOn(survivors...)
		c.create(c.connect(5), "/rehearsed")
		c.kill(survivors...)
		c.wipe(4)
		c.must(os.WriteFile(c.Server(4).ConfigFile(), usual, 0o600))
		c.Start(1, 2, 3, 4)
		c.create(c.connect(4), "/real")
		c.agree()

		c.kill(lostSite...)
		c.goOn(4)
		c.staysOut(4, wasReplaced)

		c.kill(survivors...)
		c.wipe(5)
		_, err = recovery.TakeBack(t.Context(), c.load(4), false, vfs.OS, c.dialer)
		c.must(err)
		c.goOn(4)
		for _, sid := range survivors {
			c.has(sid, "/before", "/real")
		}
	})
}

func TestContainerAdvisesABackupThatWorksInTheImage(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := twoSites(t, "pppoo", "")
		c.kill(lostSite...)
		c.goOn(survivors...)
		c.Leader()
		c.Server(1).Hooks.ContainerConfig = "/opt/conf/zoo.cfg"
		c.Start(1)
		c.awaitReadiness(1, `first save them with "paddock backup --from /opt/conf/zoo.cfg --uncommitted -"`)
	})
}

func TestRepeatedRecoveryWarnsOfARehearsal(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := twoSites(t, "pppoo", "")
		c.kill(lostSite...)
		c.goOn(survivors...)
		c.create(c.connect(5), "/rehearsed")
		c.kill(survivors...)
		want := regexp.MustCompile(`^warning: if the earlier recovery was a rehearsal, .* wipe .* ` +
			`written at \d{4}-\d\d-\d\dT.*\n` +
			`This server has already recovered without the servers \[1 2 3\]\. Nothing was changed\.$`)
		for _, dryRun := range []bool{true, false} {
			if got := c.tryRecover(5, "1,2,3", dryRun); !want.MatchString(got) {
				t.Errorf("with dryRun=%t, got %q, want %v", dryRun, got, want)
			}
		}
	})
}
