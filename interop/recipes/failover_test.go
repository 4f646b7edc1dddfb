// SPDX-License-Identifier: Apache-2.0

//go:build unix

package recipes

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

// The usual timing of an ensemble, and the shortest session that it allows.
const (
	syncLimit    = 10 * time.Second
	shortSession = 4 * time.Second
)

var usualTiming = map[string]string{"tickTime": "2000", "initLimit": "10", "syncLimit": "5"}

// The leader gets SIGSTOP for longer than syncLimit. Curator's clients at the other servers keep
// their locks and latches. A client at the leader is told before a rival gets its own.
//
// A machine that stalls for a second and a half disturbs such sessions by itself. So if one of two
// attempts is disturbed, the majority of five decides. A second holder counts at once.
func TestCuratorOutlastsAStoppedLeader(t *testing.T) {
	needSuite(t)
	if filepath.Clean(os.Getenv("SUT")) == filepath.Clean(os.Getenv("REFERENCE")) {
		t.Skip("Apache's followers disconnect their clients for each election")
	}
	for calm, disturbed := 0, 0; calm < 2+min(disturbed, 1); {
		disturbance := stopLeader(t)
		if disturbance == "" {
			calm++
			continue
		}
		if disturbed++; disturbed == 3 {
			t.Fatal(disturbance)
		}
		t.Log("disturbed: ", disturbance)
	}
}

// A contest is a lock and a latch below /NAME. The client NAME holds both, and NAME-rival waits.
type contest struct {
	name          string
	holder, rival int // their servers
}

// stopLeader returns what has disturbed a client, or "".
func stopLeader(t *testing.T) (disturbance string) {
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{Command: strings.Fields(os.Getenv("SUT")), Settings: usualTiming})
	e.Start()
	defer func() { e.Kill(1); e.Kill(2); e.Kill(3) }()
	p := &peer{name: "curator", t: t, command: []string{"java", "-XX:TieredStopAtLevel=1", "CuratorRivals.java"}}
	p.start()
	defer p.process.Kill()
	events := func() []string { return strings.Fields(p.do("events")) }

	leader := e.Leader()
	a, b := leader%3+1, (leader+1)%3+1
	contests := []contest{{"idle-a", a, b}, {"idle-b", b, a}, {"busy", a, b}, {"stranded", leader, b}}
	c, err := zk.Connect(deadline(t), e.Addr(a))
	must(t, err)
	defer c.Detach()
	sessions := map[string]string{} // of the clients at healthy servers
	for _, k := range contests {
		p.do("compete", k.name, e.Addr(k.holder), "/"+k.name)
		becomes(t, func() any { return holds(events(), k.name) }, "true")
		p.do("compete", k.name+"-rival", e.Addr(k.rival), "/"+k.name)
		for _, recipe := range []string{"/lock", "/latch"} {
			becomes(t, func() any { names, _ := c.Children(deadline(t), "/"+k.name+recipe); return len(names) }, "2")
		}
		for _, name := range []string{k.name, k.name + "-rival"} {
			sessions[name] = p.do("session", name)
			same(t, strings.HasSuffix(sessions[name], fmt.Sprint("/", shortSession.Milliseconds())), true)
		}
	}
	delete(sessions, "stranded")
	p.do("write", "busy", "/busy")
	writes := func() int32 {
		if _, stat, err := c.Get(deadline(t), "/busy"); err == nil {
			return stat.Version
		}
		return 0
	}

	// watch judges the events until done returns true, or a client is disturbed.
	watch := func(done func() bool) {
		becomes(t, func() any {
			seen := events()
			for _, k := range contests {
				checkOneHolder(t, seen, k.name)
			}
			if i := slices.IndexFunc(seen, disturbs); i >= 0 {
				disturbance = fmt.Sprintf("%s, among the events %v", seen[i], seen)
			}
			return disturbance != "" || done()
		}, "true")
	}
	watch(func() bool { return writes() > 0 })
	e.Server(leader).Process().Signal(syscall.SIGSTOP)
	stopped := time.Now()
	watch(func() bool { return holds(events(), "stranded-rival") })
	if early := time.Since(stopped); disturbance == "" && early <= syncLimit {
		return fmt.Sprintf("the session at the stopped leader has expired after %v, earlier than with Apache's server", early)
	}
	e.Server(leader).Process().Signal(syscall.SIGCONT)
	woken, before := time.Now(), writes()
	watch(func() bool {
		return time.Since(woken) > shortSession && e.Server(leader).Mode() == "follower" && writes() > before
	})
	if disturbance == "" {
		for name, session := range sessions {
			same(t, name+" "+p.do("session", name), name+" "+session)
		}
		t.Logf("the leader was stopped for %v, and woke %v ago; the events are %v", woken.Sub(stopped), time.Since(woken), events())
	}
	return disturbance
}

func holds(events []string, client string) bool {
	return slices.Contains(events, client+":locks") && slices.Contains(events, client+":leads")
}

// disturbs reports whether an event shows that a client of a healthy server has come to harm.
func disturbs(event string) bool {
	client, what, _ := strings.Cut(event, ":")
	switch client {
	case "stranded":
		return false
	case "busy": // a write that was under way costs it the connection
		return what == "LOST"
	}
	return what == "LOST" || what == "SUSPENDED" || what == "resigns"
}

// checkOneHolder ends the test if the rival gets in while the holder believes that it is inside.
// Curator's mutex has no event of its own: its holder must stop when the connection is in doubt.
func checkOneHolder(t *testing.T, events []string, holder string) {
	var locks, leads, rivalLocks, rivalLeads bool
	var acquired bool // in the current session
	for _, event := range events {
		switch strings.TrimPrefix(event, holder) {
		case ":locks":
			acquired, locks = true, true
		case ":SUSPENDED":
			locks = false
		case ":RECONNECTED":
			locks = acquired
		case ":LOST":
			acquired, locks = false, false
		case ":leads":
			leads = true
		case ":resigns":
			leads = false
		case "-rival:locks":
			rivalLocks = true
		case "-rival:leads":
			rivalLeads = true
		case "-rival:SUSPENDED", "-rival:LOST":
			rivalLocks = false
		case "-rival:resigns":
			rivalLeads = false
		}
		if locks && rivalLocks || leads && rivalLeads {
			t.Fatalf("/%s has two holders at %s, among the events %v", holder, event, events)
		}
	}
}
