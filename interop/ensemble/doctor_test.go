// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestDoctor runs paddock doctor on each member's machine. It must find nothing until a member stops.
func TestDoctor(t *testing.T) {
	c := newCluster(t, "APA", "")
	program := paddock.command(t)
	if len(program) != 2 || program[1] != "server" {
		t.Skip("the server under test is not paddock")
	}
	examine := func(s *server, want ...string) {
		t.Helper()
		args := c.lab.within(s.id, []string{program[0], "doctor", "--skip=disk", "--timeout=30s", filepath.Join(s.dir, "zoo.cfg")})
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Env = append(cmd.Environ(), "SERVER_JVMFLAGS="+s.jvmFlags()) // or it warns that they would be lost
		out, _ := cmd.CombinedOutput()
		t.Logf("%v:\n%s", s, out)
		for _, text := range want {
			if !strings.Contains(string(out), text) {
				t.Errorf("%v: the report lacks %q", s, text)
			}
		}
		if strings.Contains(string(out), "[clock]") || strings.Contains(string(out), "[digests]") {
			t.Errorf("%v: the clocks or the digests were not compared, or differ", s)
		}
	}
	c.startAll()
	cr := newCrew(c, len(c.servers))
	cr.start()
	cr.more(600)
	cr.verify()
	for _, s := range c.servers {
		examine(s, ": leader\n", ": follower\n", "\n0 errors, 0 warnings\n")
	}
	cr.close()
	c.followers()[0].kill()
	examine(c.awaitLeader(), "error [peers]", "is unreachable")
}
