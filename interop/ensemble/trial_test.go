// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/kdctest"
	"paddock/zk"
)

var apacheLines = []string{"3.4", "3.5", "3.6", "3.7", "3.8", "3.9"}

// TestTrial runs docs/start/trial.md beside each line of Apache's releases, and checks what the page says of
// the costs and of the vote.
func TestTrial(t *testing.T) {
	lines := apacheLines
	if testing.Short() { // TestSecuredTrial runs the page beside the others
		lines = []string{"3.4", "3.9"}
	}
	for _, line := range lines {
		t.Run(line, func(t *testing.T) {
			tr := newTrial(t, line, "")
			tr.begin()
			leader := tr.awaitLeader()
			epoch := leader.epoch()
			tr.slipsStopIt()
			tr.followPage()
			tr.crew.start()
			tr.join()
			tr.observes()
			tr.doctorAgrees()
			tr.costsLittle(leader)
			tr.crew.verify()
			tr.undisturbed(leader, epoch)
			tr.followsNextLeader()
			tr.neverVotes()
			tr.noAlarms()
		})
	}
}

// TestSecuredTrial runs the page with passwords and TLS between the servers; 3.4 has no TLS there. Apache's servers
// allow only srvr, as they do by default.
func TestSecuredTrial(t *testing.T) {
	for _, line := range apacheLines {
		t.Run(line, func(t *testing.T) {
			tr := newTrial(t, line, "4lw.commands.whitelist=srvr\n"+strings.Join(saslSteps, "\n")+"\n")
			tr.issuePasswords()
			if !tr.as34 {
				tr.issueCertificates()
				for _, s := range tr.servers {
					s.configure("sslQuorum=true")
				}
			}
			tr.begin()
			tr.followPage()
			tr.apacheLogged(acceptedSASL + ": /" + tr.callsFrom())
			if !tr.as34 {
				tr.apacheLogged(acceptedTLS + " /" + tr.callsFrom())
			}
		})
	}
}

// callsFrom returns the address that the members see in the trial's connections.
func (tr *trial) callsFrom() string {
	if tr.lab.real {
		return tr.lab.addr(tr.observer.id)
	}
	return "127.0.0.1"
}

// TestTrialWithKerberos shows that Apache's servers accept only the principals of the hosts that they list.
func TestTrialWithKerberos(t *testing.T) {
	t.Setenv("ENSEMBLE_NETNS", "") // the servers must share the KDC's loopback interface
	tr := newTrial(t, "3.9", strings.Join(saslSteps, "\n")+"\n")
	kdc := kdctest.Start(t)
	tr.issueKeytabs(kdc)
	tr.begin()
	o := tr.observer
	ownPrincipal := o.readFile("jaas.conf")
	o.writeFile("jaas.conf", tr.at(1).readFile("jaas.conf"))
	tr.followPage()

	o.writeFile("jaas.conf", ownPrincipal)
	tr.join()
	tr.until("a member refuses the trial's principal", func() bool {
		return tr.at(1).said(tr.lab.addr(o.id) + "@" + kdc.Realm + " is not authorized to connect")
	})
	for _, s := range tr.voters() {
		s.end(syscall.SIGTERM)
		s.configure(fmt.Sprintf("server.99=%s:2888:3888:observer", tr.lab.addr(o.id)))
		s.start(apache)
		tr.await(s)
	}
	tr.observes()
}

// TestTrialBesideReconfig changes the members around a trial, which stays an observer until a reconfig names it.
func TestTrialBesideReconfig(t *testing.T) {
	for _, line := range shortened([]string{"3.9", "3.5"}) {
		t.Run(line, func(t *testing.T) {
			tr := newTrial(t, line, "reconfigEnabled=true\n")
			tr.begin()
			tr.followPage()
			tr.join()
			tr.observes()
			tr.crew.start()
			change := func(r zk.Reconfiguration) {
				t.Helper()
				r.Version = -1
				tr.reconfigure(tr.at(2), r)
				tr.crew.more(50)
				tr.observes()
			}
			o := tr.observer
			for _, s := range []*server{tr.at(1), tr.at(3)} { // a follower, and then the leader
				change(zk.Reconfiguration{Leaving: []string{fmt.Sprint(s.id)}})
				o.end(syscall.SIGTERM)
				o.start(paddock)
				tr.observes()
				change(zk.Reconfiguration{Joining: []string{s.as("participant")}})
				tr.await()
			}
			tr.crew.verify()
			tr.noAlarms()

			line := fmt.Sprintf("server.99=%s:2888:3888:participant;%s", tr.lab.addr(o.id), o.addr())
			tr.reconfigure(tr.at(2), zk.Reconfiguration{Joining: []string{line}, Version: -1})
			tr.until("the trial has a vote", func() bool { return o.mode() == "follower" })
		})
	}
}

// TestTrialBehindAFollower shows that a trial costs the leader nothing where followers serve observers.
func TestTrialBehindAFollower(t *testing.T) {
	tr := newTrial(t, "3.9", observerMasterPort)
	tr.begin()
	tr.followPage()
	tr.join()
	tr.observes()
	if n := tr.awaitLeader().metric("learners"); n != 2 {
		t.Errorf("the leader has %d learners", n)
	}
}

// TestForgottenTrial leaves a trial running while the voters move to paddock, which does not list it either.
func TestForgottenTrial(t *testing.T) {
	tr := newTrial(t, "3.9", "")
	tr.begin()
	tr.followPage()
	tr.join()
	tr.crew.start()
	for _, s := range tr.voters() {
		tr.crew.restart(s, paddock)
	}
	tr.crew.verify()
	tr.observes()
	tr.noAlarms()
}

// TestVoterOnTheTrialsData gives a voter the files of a trial that has missed writes.
func TestVoterOnTheTrialsData(t *testing.T) {
	tr := newTrial(t, "3.9", "")
	tr.begin()
	tr.followPage()
	tr.crew.start()
	tr.crew.more(200)
	voter := tr.at(1)
	voter.end(syscall.SIGTERM)
	voter.wipe()
	must(t, os.Rename(filepath.Join(tr.observer.dir, "trial", "version-2"), voter.data()))
	voter.start(paddock)
	tr.await()
	tr.crew.promote(voter)
	tr.crew.verify()
	tr.crew.close()
}

// TestTrialWithLowID shows why the page asks for an id above every member's.
func TestTrialWithLowID(t *testing.T) {
	tr := newTrial(t, "3.4", "")
	tr.begin()
	tr.followPage()
	o := tr.observer
	must(t, os.RemoveAll(filepath.Join(o.dir, "trial", "version-2")))
	o.writeFile("trial/myid", "0\n")
	o.writeFile("trial.cfg", strings.Replace(o.readFile("trial.cfg"), "server.99=", "server.0=", 1))
	tr.join()
	tr.until("3.4 refuses to call back", func() bool { return tr.at(1).said("Invalid server id: 0") })
	if mode := o.mode(); mode != "" {
		t.Errorf("the trial's mode is %q", mode)
	}
}

func (tr *trial) slipsStopIt() {
	tr.t.Helper()
	stops := func(text string, oldNew ...string) {
		tr.t.Helper()
		if log := tr.slip(oldNew...); !strings.Contains(log, text) {
			tr.t.Errorf("after the slip %q, the log lacks %q:\n%s", oldNew, text, log)
		}
	}
	stops("lacks :observer", ":observer;", ";")
	stops("an earlier line gives this id to", "id=99", "id=2")
	if !tr.as34 {
		stops("this observer cannot have the id 2", "id=99", "id=2", "|4lw", "|4lw|server.2")
	}
}

// doctorAgrees runs the doctor while the tree changes.
func (tr *trial) doctorAgrees() {
	tr.t.Helper()
	report, err := tr.shell("paddock doctor --skip=disk --timeout=30s zoo.cfg")
	if err != nil || !strings.Contains(report, "the tree is the same") {
		tr.t.Errorf("under load the doctor ends with %v:\n%s", err, report)
	}
}

// costsLittle checks how the leader counts the trial, and that it drops a trial that hangs without waiting for it.
func (tr *trial) costsLittle(leader *server) {
	tr.t.Helper()
	learners := "followers"
	if leader.program().hasDigests() { // from 3.6 on
		learners = "learners"
		tr.until("the leader counts an observer", func() bool { return leader.metric("synced_observers") == 1 })
	}
	tr.until("the leader counts the trial", func() bool { return leader.metric(learners) == 3 })
	if n := leader.metric("synced_followers"); n != 2 {
		tr.t.Errorf("zk_synced_followers is %d", n)
	}
	tr.observer.freeze()
	tr.crew.more(100)
	tr.until("the leader drops the trial", func() bool { return leader.metric(learners) == 2 })
	tr.observer.thaw()
	tr.until("the trial returns", func() bool { return leader.metric(learners) == 3 })
	tr.observes()
}

// undisturbed checks that there was no election, and that every request got its answer.
func (tr *trial) undisturbed(leader *server, epoch int64) {
	tr.t.Helper()
	if tr.awaitLeader() != leader || leader.epoch() != epoch {
		tr.t.Error("the ensemble has had an election")
	}
	for _, w := range tr.crew.workers {
		if w.lost > 0 {
			tr.t.Errorf("%s got no answer to %d requests", w.root, w.lost)
		}
	}
}

func (tr *trial) followsNextLeader() {
	tr.t.Helper()
	tr.crew.start()
	old := tr.awaitLeader()
	old.kill()
	tr.crew.more(50)
	tr.observes()
	old.start(apache)
	tr.crew.verify()
}

const tooFewVoters = "too few voters answer"

// neverVotes leaves the trial with a leader alone, with one voter, and then with none.
func (tr *trial) neverVotes() {
	tr.t.Helper()
	tr.crew.close()
	o, leader, followers := tr.observer, tr.awaitLeader(), tr.followers()
	cl := tr.connectTo(leader, sessionTimeout)
	for _, s := range followers {
		s.freeze()
	}
	ctx, cancel := context.WithTimeout(tr.t.Context(), 2*syncLimit*tick)
	defer cancel()
	if _, err := cl.Create(ctx, "/without-a-quorum", nil, zk.OpenACL, 0); err == nil {
		tr.t.Error("the leader and the trial have committed a write")
	}
	cl.Detach()
	for _, s := range followers {
		s.kill()
	}
	nobodyServes := func(when string) {
		tr.t.Helper()
		tr.until(when+", nobody serves", func() bool { return leader.mode()+o.mode() == "" })
		for end := time.Now().Add(2 * syncLimit * tick); time.Now().Before(end); time.Sleep(tick) {
			if leader.mode()+o.mode() != "" {
				tr.t.Fatalf("%s:\n%s", when, tr.state())
			}
		}
	}
	nobodyServes("with one voter")
	leader.kill()
	o.kill()
	o.start(paddock)
	nobodyServes("after a restart without any voter")
	// A server logs a wait after ten seconds, with the reason of that moment. While the voters start, that is another.
	tr.until("the trial logs why it does not serve", func() bool { return o.said(tooFewVoters) })
	for _, s := range tr.voters() {
		s.start(apache)
	}
	tr.await()
	tr.observes()
	tr.sameTrees()
}

// noAlarms checks that no paddock has logged an error, or anything of rivals or edited lists.
func (tr *trial) noAlarms() {
	tr.t.Helper()
	alarm := regexp.MustCompile(`.*(level=ERROR|second ensemble|split brain|stays out).*`)
	log := tr.observer.readFile("trial.log")
	for _, s := range tr.servers {
		if s.kind != paddock {
			continue
		}
		log += s.readFile(filepath.Base(s.log()))
		if n := s.metric("paddock_second_ensemble"); n != 0 {
			tr.t.Errorf("%v shows paddock_second_ensemble %d", s, n)
		}
	}
	for _, line := range alarm.FindAllString(log, -1) {
		if !strings.Contains(line, tooFewVoters) { // which is true while they are down
			tr.t.Errorf("a paddock has logged: %s", line)
		}
	}
}
