// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"syscall"
	"testing"
	"time"
)

// TestMigration replaces three Apache servers with paddock and back, one at a time, under load and on
// the same data directories. No write is lost, no session ends, and trees and digests agree after each
// step.
func TestMigration(t *testing.T) {
	c := newCluster(t, "AAA", "")
	c.flags += " -Dzookeeper.commitLogCount=50000"
	c.startAll()
	cr := newCrew(c, 6)
	cr.start()
	cr.more(500)
	var worst time.Duration
	for round, k := range []kind{paddock, apache} {
		for _, s := range c.leaderLast() {
			was := s.mode()
			cr.gap.lap()
			// Stop cleanly on the way there, and crash on the way back.
			s.end([]syscall.Signal{syscall.SIGTERM, syscall.SIGKILL}[round])
			cr.more(20)
			s.start(k)
			c.await()
			cr.more(100)
			gap := cr.gap.lap()
			worst = max(worst, gap)
			t.Logf("%s %d became %v: no write was acknowledged for %v", was, s.id, k, gap.Round(time.Millisecond))
			cr.verify()
			c.noMismatch()
			c.awaitTiming()
			cr.start()
		}
		cr.more(300)
	}
	cr.verify()
	cr.close()
	fmt.Printf("migration: longest gap between acknowledged writes %d ms\n", worst.Milliseconds())
}

// leaderLast returns all servers, with the leader last.
func (c *cluster) leaderLast() []*server {
	c.t.Helper()
	l := c.awaitLeader()
	var out []*server
	for _, s := range c.servers {
		if s != l {
			out = append(out, s)
		}
	}
	return append(out, l)
}
