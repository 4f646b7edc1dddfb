// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"os"
	"strings"
)

// collided tells from the log of one of Apache's servers whether two threads have changed its
// tree at once.
//
// When such a server stops following or leading it reads the end of its log into its tree
// (ZooKeeperServer.shutdown, fastForwardDataBase). Before that it tells its CommitProcessor to
// end, but waits only for the pool behind it, and writes are applied outside of that pool. So
// one may still be on its way. Then a transaction is held against the digest of another moment,
// or the one after it is noted first, which ends the process. What is on disk is right.
//
// Until it has another role it gets nothing from anybody: what it finds before that is its own doing.
func collided(log string) bool {
	applies, over := false, false
	for line := range strings.Lines(log) {
		has := func(text string) bool { return strings.Contains(line, text) }
		switch {
		case has("Configuring CommitProcessor"):
			applies = true
		case has("CommitProcessor exited loop"):
			applies = false
		case has("shutdown of request processor complete"):
			over = applies
		case has("QuorumPeer - FOLLOWING"), has("QuorumPeer - LEADING"), has("QuorumPeer - OBSERVING"):
			over = false
		case over && (has("Digests are not matching") || has("Committed proposal cached out of order")):
			return true
		}
	}
	return false
}

// collided looks at the process that runs, or ran last.
func (s *server) collided() bool {
	b, _ := os.ReadFile(s.log())
	return collided(string(b[s.from:]))
}

// reload starts a server again that has collided: it reads what it has from its disk, and
// compares each digest with its tree.
func (s *server) reload() {
	s.c.t.Helper()
	s.c.t.Logf("%v still applied a write when it read its log, and starts again", s)
	if s.proc != nil {
		s.kill()
	}
	s.c.reloads++
	s.start(s.kind)
}

// reload does so for all that run, and tells whether there were any.
func (c *cluster) reload() bool {
	c.t.Helper()
	before := c.reloads
	for _, s := range c.servers {
		if s.proc != nil && !s.frozen && s.collided() {
			s.reload()
		}
	}
	return c.reloads > before
}
