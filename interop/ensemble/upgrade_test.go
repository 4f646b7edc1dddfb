// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"os"
	"slices"
	"syscall"
	"testing"
)

// TestUpgrade moves an ensemble of an earlier paddock to the server under test, back, and forward
// again: one member at a time, under load, on the same files. No acknowledged write is lost, no
// session ends, and trees and digests agree after each step.
func TestUpgrade(t *testing.T) {
	if os.Getenv("EARLIER") == "" {
		t.Skip("this is run by interop/upgrade")
	}
	c := newCluster(t, "PPP+P", "")
	c.use(earlier)
	c.flags += " -Dzookeeper.commitLogCount=50000"
	c.startAll()
	cr := newCrew(c, 2*len(c.servers))
	reg := newRegisters(c)
	cr.start()
	cr.more(500)
	settled := func() {
		t.Helper()
		cr.verify()
		c.noMismatch()
		c.awaitTiming()
		cr.start()
	}

	// Forward as the manual says. In both mixtures of voters, a leader of each version is killed and stopped.
	for _, s := range c.leaderLast() {
		cr.replace(s, syscall.SIGTERM, current)
		settled()
		if s.observer || c.voter(earlier) == nil {
			continue
		}
		for _, p := range []program{current, earlier} {
			for _, name := range []string{"kill", "freeze"} {
				l := c.voter(p)
				cr.promote(l)
				c.hit(cr, reg, faults[slices.IndexFunc(faults, func(f fault) bool { return f.name == name })], l)
				settled()
			}
		}
	}

	// Back in a hurry: by kill -9, and the leader first.
	for _, s := range slices.Backward(c.leaderLast()) {
		cr.replace(s, syscall.SIGKILL, earlier)
		settled()
	}

	// The earlier version does not update the files that only the newer one knows. So they are stale
	// after another election, and one member loses them.
	cr.promote(c.followers()[0])
	cr.catchUp(c.followers()[0])

	// Forward again. In the first mixture each version brings the other up to date.
	first, second := c.at(1), c.at(2)
	cr.replace(first, syscall.SIGTERM, current)
	cr.promote(second)
	cr.catchUp(first)
	cr.promote(first)
	cr.catchUp(second)
	for _, s := range c.servers[1:] {
		cr.replace(s, syscall.SIGTERM, current)
		settled()
	}
	cr.verify()
	reg.close()
	cr.close()
}

// voter returns a voter that runs the program, or nil.
func (c *cluster) voter(p program) *server {
	for _, s := range c.voters() {
		if s.program() == p {
			return s
		}
	}
	return nil
}
