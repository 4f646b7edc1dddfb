// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// ownDisks gives each server its own file system, which the test can stall.
func (c *cluster) ownDisks() {
	c.t.Helper()
	if !c.lab.real || os.Getuid() != 0 {
		c.t.Skip("needs to mount")
	}
	do := func(command string, args ...string) {
		c.t.Helper()
		if out, err := exec.Command(command, args...).CombinedOutput(); err != nil {
			c.t.Skipf("%s %v: %v: %s", command, args, err, out)
		}
	}
	for _, s := range c.servers {
		// The data's file system is an image inside another. Freezing the outer one stalls the disk.
		outer, data := filepath.Join(s.dir, "outer"), filepath.Join(s.dir, "data")
		must(c.t, os.MkdirAll(outer, 0o700))
		for _, d := range []struct {
			image, at string
			size      int64
		}{{filepath.Join(s.dir, "disk"), outer, 400 << 20}, {filepath.Join(outer, "disk"), data, 300 << 20}} {
			must(c.t, os.WriteFile(d.image, nil, 0o600))
			must(c.t, os.Truncate(d.image, d.size))
			do("mkfs.ext4", "-q", "-F", d.image)
			do("mount", "-o", "loop", d.image, d.at)
			c.t.Cleanup(func() {
				exec.Command("fsfreeze", "-u", d.at).Run()
				exec.Command("umount", "-l", d.at).Run()
			})
		}
		must(c.t, os.WriteFile(filepath.Join(data, "myid"), fmt.Appendln(nil, s.id), 0o600))
	}
}

func (s *server) disk(still bool) {
	s.c.t.Helper()
	flag := "-u"
	if still {
		flag = "-f"
	}
	s.c.note("disk of %v, fsfreeze %s", s, flag)
	if out, err := exec.Command("fsfreeze", flag, filepath.Join(s.dir, s.c.stands)).CombinedOutput(); err != nil {
		s.c.t.Fatalf("%v: %s", err, out)
	}
}

// TestDisksStandStill stalls the disk of a leader, a follower and an observer under load. It repeats
// the stall and kills that server, and repeats it again and stops another server. It stalls both the
// disk itself and the file system. The short run stalls only the leader's disk.
func TestDisksStandStill(t *testing.T) {
	for _, kinds := range shortened([]string{"PPP+P", "APP"}) {
		t.Run(kinds, func(t *testing.T) {
			c := newCluster(t, kinds, "")
			c.ownDisks()
			c.startAll()
			cr := newCrew(c, 2*len(c.servers))
			reg := newRegisters(c)
			cr.fresh.Store(c.strict())
			roles := []string{"leader", "follower"}
			if c.servers[len(c.servers)-1].observer {
				roles = append(roles, "observer")
			}
			still := func(name string, s *server, do func()) {
				role := s.mode()
				cr.gap.lap()
				reg.during(c.strict(), func() {
					s.disk(true)
					do()
					c.await()
					cr.more(50)
				})
				t.Logf("%s, %s (%v): no write for %v", name, role, s.kind, cr.gap.lap().Round(time.Millisecond))
			}
			for _, c.stands = range shortened([]string{"outer", "data"}) {
				cr.start()
				for _, role := range shortened(roles) {
					s := c.is(role)
					still("disk", s, func() {
						c.pass(givenUp)
						cr.more(500)
						if c.strict() && role == "leader" {
							c.until("the leader with the stalled disk steps aside", func() bool { return s.mode() != role })
						}
						s.disk(false)
					})
					s = c.is(role)
					still("disk and kill", s, func() {
						cr.more(500)
						s.signal(syscall.SIGKILL)
						s.disk(false)
						s.kill()
						cr.more(20)
						s.start(s.kind)
					})
					s = c.is(role)
					still("disk and another leader", s, func() {
						cr.more(200)
						l := c.is("leader")
						if l == s {
							l = c.is("follower")
						}
						l.kill()
						c.pass(time.Second)
						s.disk(false)
						cr.more(20)
						l.start(l.kind)
					})
				}
				cr.verify()
				cr.start()
				// All at once.
				for _, s := range c.servers {
					s.signal(syscall.SIGKILL)
				}
				for _, s := range c.servers {
					s.kill()
				}
				for _, s := range c.servers {
					s.start(s.kind)
				}
				c.await()
				cr.more(50)
				cr.verify()
			}
			reg.close()
			cr.close()
		})
	}
}
