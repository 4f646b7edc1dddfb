// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestApplications moves real applications from Apache's servers to the server under test while they work, and
// then makes servers fail. No step may lose acknowledged work. Once all servers are paddocks, no fault of a
// server may cost a session or cause a failover.
//
// If the server under test is Apache's, the run is a control: sessions and failovers are only counted.
func TestApplications(t *testing.T) {
	for _, name := range selectedApplications(t) {
		if name == clickhouse.name || name == patroni.name {
			continue
		}
		t.Run(name, func(t *testing.T) {
			i := slices.IndexFunc(applications, func(app application) bool { return app.name == name })
			if i < 0 {
				t.Fatal("the application has no adapter")
			}
			s := newSite(t, applications[i], "AAA")
			s.step("start", s.begin)
			s.step("migration", s.migrate)
			s.expectNoHarm(s.step("leader killed", s.killLeader))
			s.expectNoHarm(s.step("leader's host lost", s.loseLeadersHost))
			s.expectNoHarm(s.step("rolling restart", s.restartAll))
			victim := s.active()
			s.expectTakeover(victim, s.step("own leader killed", func() { s.killActive(victim) }))
			if !sutIsApache() {
				s.noMismatch()
			}
		})
	}
}

func selectedApplications(t *testing.T) []string {
	names := strings.Fields(os.Getenv("APPLICATIONS"))
	if len(names) == 0 {
		t.Skip("this is run by interop/run applications")
	}
	return names
}

// An outcome is what one step has cost the application.
type outcome struct {
	lost       sessions
	terms      int  // how often a daemon became the application's leader
	moved      bool // another daemon leads than before
	recoveries int  // the other failovers
}

// step does something to the site, checks the application's work, and prints the counts.
func (s *site) step(name string, do func()) outcome {
	s.t.Helper()
	s.note("=== %s", name)
	begun, lost, active := time.Now(), s.lostSessions(), s.active()
	terms, recoveries := s.logged(s.app.leads), s.logged(s.app.recovers...)
	acknowledged, failed := len(s.units("acknowledged")), len(s.units("failed"))

	do()
	s.settle()
	s.checkWork()

	o := outcome{
		lost:       s.lostSessions(),
		terms:      s.logged(s.app.leads) - terms,
		moved:      s.active() != active,
		recoveries: s.logged(s.app.recovers...) - recoveries,
	}
	maps.DeleteFunc(o.lost, func(id string, _ *session) bool { return lost[id] != nil })
	fmt.Printf("counted: %-6s %-18s %3.0f s; units: %3d done, %d failed; sessions lost %d, elected %d, recovered %d\n",
		s.app.name, name, time.Since(begun).Seconds(),
		len(s.units("acknowledged"))-acknowledged, len(s.units("failed"))-failed, len(o.lost), o.terms, o.recoveries)
	return o
}

func (s *site) expectNoHarm(o outcome) {
	s.t.Helper()
	if sutIsApache() {
		return
	}
	for id, one := range o.lost {
		if s.app.onReconnect != opensSession {
			s.t.Errorf("the session 0x%s of %s is lost", id, one.addr)
		}
	}
	if o.terms > 0 && s.app.onReconnect == keepsRole {
		s.t.Errorf("the application elected a leader %d times", o.terms)
	}
	if o.moved && s.app.onReconnect != mayLoseRole {
		s.t.Error("the application has another leader")
	}
	if o.recoveries > 0 {
		s.t.Errorf("the application logged %q %d times", s.app.recovers, o.recoveries)
	}
}

// expectTakeover also shows that the counts of the other steps can be above zero.
func (s *site) expectTakeover(victim *host, o outcome) {
	s.t.Helper()
	if len(o.lost) == 0 || o.terms == 0 {
		s.t.Errorf("the end of %s was not counted", victim.host)
	}
	maps.DeleteFunc(o.lost, func(_ string, one *session) bool { return one.addr == s.lab.addr(victim.id) })
	s.expectNoHarm(outcome{lost: o.lost})
}

// settle waits until the running servers serve, every session has reconnected or ended, and work goes on.
func (s *site) settle() {
	s.t.Helper()
	s.await()
	s.waitFor("each session has reconnected or ended", s.census)
	s.work()
}

func (s *site) begin() {
	s.startAll()
	s.startApplication()
	s.waitFor("the application has a leader", func() bool { return s.active() != nil && s.census() })
	s.checkTimeout()
}

// checkTimeout fails if the servers have shortened the session of the application's leader.
func (s *site) checkTimeout() {
	s.t.Helper()
	if got := s.sessionOf(s.active()).timeout; got != s.app.timeout {
		s.t.Errorf("%s has a session of %v, want %v", s.active().host, got, s.app.timeout)
	}
}

// migrate follows docs/start/migration.md#move-an-ensemble.
func (s *site) migrate() {
	s.restartAll()
	s.checkTimeout()
}

func (s *site) restartAll() {
	for _, server := range s.leaderLast() {
		s.restart(server)
	}
}

// restart stops a server of either kind cleanly, and starts the server under test on its files.
func (s *site) restart(server *server) {
	server.end(syscall.SIGTERM)
	server.start(paddock)
	s.settle()
}

func (s *site) killLeader() {
	leader := s.exposedLeader()
	leader.kill()
	s.settle()
	leader.start(paddock)
}

// loseLeadersHost gives neither the other servers nor the clients a sign. A client notices the silence only
// after two thirds of its session timeout, and the host stays away until all clients have.
func (s *site) loseLeadersHost() {
	leader := s.exposedLeader()
	s.lab.plug(leader.id, "down")
	leader.kill()
	s.settle()
	s.lab.plug(leader.id, "up")
	leader.start(paddock)
}

// exposedLeader returns the ensemble's leader, once the application's leader is connected to it. A fault of
// that server is the hardest for the application. A client tries the servers in turn, so few restarts are needed.
func (s *site) exposedLeader() *server {
	s.t.Helper()
	for range 20 {
		s.awaitTiming()
		s.waitFor("each session has a connection", s.census)
		server := s.sessionOf(s.active()).server
		if server == s.awaitLeader() {
			return server
		}
		s.restart(server)
	}
	s.t.Fatalf("%s never connects to the ensemble's leader", s.active().host)
	return nil
}

// killActive kills the application's leader, and waits until another daemon has replaced it.
func (s *site) killActive(victim *host) {
	s.note("kill %s", victim.host)
	victim.kill()
	s.waitFor("another daemon replaces "+victim.host, func() bool { return s.active() != victim })
}
