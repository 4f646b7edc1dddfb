// SPDX-License-Identifier: Apache-2.0

package secure

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/security/pki"
	"paddock/internal/test/servertest"
)

// TestBoundSessionsSurvive checks that binding sessions to certificates costs no client its session. Each step
// restarts every member, so that every client has to resume its session.
func TestBoundSessionsSurvive(t *testing.T) {
	needSuite(t)
	if strings.HasSuffix(os.Getenv(sut), "apache/server") {
		t.Skip("Apache's server lacks acl.subtrees")
	}
	out, err := exec.Command("../earlier").Output()
	must(t, err)
	earlier := []string{strings.TrimSpace(string(out)), "server"}
	libraries := slices.DeleteFunc(buildDrivers(t), func(l library) bool { return l.name != "Java" && l.name != "kazoo" })

	c := &cluster{pki: issue(t)}
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{Command: earlier})
	var addrs []string
	for _, s := range e.Servers {
		s.Settings = properties(s.Settings).with(issuedSettings(t, c.pki, s.ID)).with(isolatedSettings)
		addrs = append(addrs, "127.0.0.1:"+s.Settings["secureClientPort"])
	}
	e.Start()
	e.Leader()

	var drivers []*driver
	startDrivers := func() {
		for _, lib := range libraries {
			drivers = append(drivers, startDriver(t, lib, strings.Join(addrs, ","), c.file("server-ca"), c.file("shop")))
		}
	}
	restart := func(step string, id int, program []string) {
		t.Logf("%s: restarting member %d", step, id)
		e.Server(id).Kill()
		e.Server(id).Command = program
		must(t, e.Server(id).Start())
		e.Leader()
		for _, d := range drivers {
			d.expectSameSession()
		}
	}
	restartAll := func(step string, programs ...[]string) {
		for i, program := range programs {
			restart(step, i+1, program)
		}
	}
	current := command(sut)

	startDrivers()
	restartAll("upgrade", current, current, current)
	startDrivers()
	restart("leader kill", e.Leader(), current)

	renewal := pki.Request{Role: pki.Client, Dir: c.pki, Subjects: []string{"shop"}, ValidFor: time.Hour, Renew: true}
	_, err = pki.Issue(renewal, time.Now())
	must(t, err)
	restartAll("renewal", current, current, current)

	var id uint64
	_, err = fmt.Sscanf(drivers[len(drivers)-1].session, "connected %x", &id)
	if err != nil || id>>54&3 != 1 {
		t.Errorf("the session %#x is not bound: %v", id, err)
	}
	restartAll("beside Apache", command(reference), current, current)
	restartAll("downgrade", earlier, earlier, earlier)
}

// expectSameSession waits until a read succeeds, and fails if the driver has opened another session.
func (d *driver) expectSameSession() {
	d.t.Helper()
	deadline := time.After(driverWait)
	d.send("get /")
	for {
		switch line := d.next(deadline, "a read"); {
		case strings.HasPrefix(line, "read /"):
			return
		case strings.HasPrefix(line, "error "): // the connection was lost
			d.send("get /")
		case line != d.session:
			d.t.Fatalf("got %q, want %q", line, d.session)
		}
	}
}
