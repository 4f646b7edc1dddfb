// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestHandOver stops a paddock leader under load, with followers of both kinds. It must hand over to
// the most advanced follower. No write is lost, no session ends, and writes resume quickly.
func TestHandOver(t *testing.T) {
	if sutIsApache() {
		t.Skip("the reference does not hand over")
	}
	for _, kinds := range []string{"APP", "PAP"} {
		t.Run(kinds, func(t *testing.T) {
			c := newCluster(t, kinds, "")
			c.flags += " -Dzookeeper.commitLogCount=50000"
			c.startAll()
			cr := newCrew(c, 2*len(c.servers))
			cr.start()
			var worst time.Duration
			for range 3 {
				cr.more(300)
				l, reloads := c.awaitLeader(), c.reloads
				cr.gap.lap()
				l.end(syscall.SIGTERM)
				cr.more(20)
				gap := cr.gap.lap()
				t.Logf("%v, then %v: no write for %v", l, c.awaitLeader(), gap.Round(time.Millisecond))
				if l.kind == paddock {
					if !l.said(`msg="transferring leadership"`) {
						t.Errorf("%v did not hand over", l)
					}
					if c.reloads == reloads { // else a quorum had to wait for a JVM
						worst = max(worst, gap)
					}
				}
				l.start(l.kind)
				c.await()
			}
			cr.verify()
			c.noMismatch()
			cr.close()
			if worst > 10*time.Second {
				t.Errorf("no write for %v", worst)
			}
			fmt.Printf("hand-over in %s: longest gap between acknowledged writes %d ms\n", kinds, worst.Milliseconds())
		})
	}
}

// said reports whether the log of the latest process contains a text.
func (s *server) said(text string) bool {
	b, _ := os.ReadFile(s.log())
	return strings.Contains(string(b[s.from:]), text)
}
