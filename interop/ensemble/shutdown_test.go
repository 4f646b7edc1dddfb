// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"os"
	"strings"
)

// collided reports whether an Apache server's log shows that two threads changed its tree at once.
//
// When that server stops following or leading, it replays the end of its log into its tree
// (ZooKeeperServer.shutdown, fastForwardDataBase). It stops its CommitProcessor first, but waits only
// for the worker pool, which does not apply writes. So a write may still be in progress. The server
// then compares a transaction with the wrong digest, or records two out of order and exits. Its files
// are correct.
//
// The server receives nothing until its next role, so no peer can cause an error before then.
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

// collided checks the log of the latest process.
func (s *server) collided() bool {
	b, _ := os.ReadFile(s.log())
	return collided(string(b[s.from:]))
}

// reload restarts a server that has collided. The server loads its files and checks each digest.
func (s *server) reload() {
	s.c.t.Helper()
	s.c.t.Logf("%v still applied a write when it read its log, and starts again", s)
	if s.proc != nil {
		s.kill()
	}
	s.c.reloads++
	s.start(s.kind)
}

// reload reloads all running servers that have collided, and reports whether there were any.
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
