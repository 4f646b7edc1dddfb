// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
)

// newPair is two voters, each with an oracle's file that begins with what says has for it.
func newPair(t *testing.T, says ...string) (c *cluster, oracle func(sid int, says string)) {
	c = newCluster(t, "pp", "")
	file := func(sid int) string { return filepath.Join(c.Dir, fmt.Sprint("oracle", sid)) }
	oracle = func(sid int, says string) { c.must(os.WriteFile(file(sid), []byte(says), 0o644)) }
	for i, s := range says {
		sid := i + 1
		oracle(sid, s)
		c.load(sid)
		zoo := filepath.Join(c.Dir, fmt.Sprintf("zoo%d.cfg", sid))
		text, err := os.ReadFile(zoo)
		c.must(err)
		c.must(os.WriteFile(zoo, fmt.Appendf(text, "oraclePath=%s\n", file(sid)), 0o644))
	}
	return c, oracle
}

// One of two servers is killed. The other goes on while its oracle allows that, and
// no longer; the killed one comes back and gets what it missed.
func TestOracleLetsOneOfTwoGoOn(t *testing.T) {
	for _, killed := range []string{"leader", "follower"} {
		runInBubble(t, killed+" killed", func(t *testing.T) {
			c, oracle := newPair(t, "0", "0")
			c.Start()
			gone := c.Leader()
			stays := 3 - gone
			if killed == "follower" {
				gone, stays = stays, gone
			}
			cl := c.connect()
			paths := c.fill(cl, "both", 5)
			c.Kill(gone)
			c.await("the other not serving", func() bool { return !c.Server(stays).Local().Health().Serving })
			oracle(stays, "1\n")
			c.Leader()
			paths = append(paths, c.fill(cl, "alone", 5)...)
			c.has(stays, paths...)
			c.said(stays, "leading alone")
			oracle(stays, "0\n")
			c.await("the other not serving once more", func() bool { return !c.Server(stays).Local().Health().Serving })
			oracle(stays, "1\n")
			c.Leader()

			c.Start(gone)
			if lead := c.Leader(); lead != stays {
				t.Errorf("server %d leads, and not the one that was there", lead)
			}
			paths = append(paths, c.fill(cl, "again", 5)...)
			c.has(gone, paths...)
			c.agree()
		})
	}
}

// If the oracle says yes to both servers from the start, one still follows the other. The
// leader continues without an election when it is left alone.
func TestOracleThatSaidYesBefore(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, oracle := newPair(t, "1", "1")
		c.Start(1)
		c.Leader()
		c.Start(2)
		if lead := c.Leader(); lead != 1 {
			t.Errorf("server %d leads, and not the one that did", lead)
		}
		cl := c.connect(1)
		paths := c.fill(cl, "both", 5)
		elections := strings.Count(c.Server(1).Log.String(), "looking for a leader")
		// A server in this process outlives its links for a moment, in which it must not elect itself.
		oracle(2, "0")
		time.Sleep(5 * time.Second)
		c.Kill(2)
		paths = append(paths, c.fill(cl, "alone", 5)...)
		oracle(2, "1")
		c.Start(2)
		c.Leader()
		c.has(2, append(paths, c.fill(cl, "again", 5)...)...)
		if n := strings.Count(c.Server(1).Log.String(), "looking for a leader"); n != elections {
			t.Errorf("%d elections, %d when there were two servers", n, elections)
		}
	})
}

// Only the leader has an oracle, and writes alone. The other voter then goes on with a list of itself.
func TestListOfOneKeepsTheWritesOfALeaderWithAnOracle(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _ := newPair(t, "0", "1")
		c.must(os.Remove(c.Server(1).ConfigFile()))
		c.Start()
		if c.Leader() != 2 {
			t.Fatal("server 2 does not lead")
		}
		c.fill(c.connect(1), "both", 2)
		c.Kill(1)
		alone := c.fill(c.connect(c.Leader()), "alone", 2)
		c.Kill(2)
		c.runAsSoleVoter()

		c.Start()
		c.staysOut(2, mustChoose)
		c.stopAll()
		c.Start(2)
		c.Leader()
		c.has(2, alone...)
	})
}
