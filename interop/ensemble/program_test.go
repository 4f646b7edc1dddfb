// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// A program is a release of one kind of server. The empty release is the usual one: the server under
// test, or the reference.
type program struct {
	kind    kind
	release string
}

var (
	current = program{kind: paddock}
	earlier = program{paddock, "earlier"} // the command in EARLIER
)

func (p program) String() string { return strings.TrimSuffix(p.kind.String()+"-"+p.release, "-") }

func (p program) command(t *testing.T) []string {
	t.Helper()
	switch {
	case p == earlier:
		return strings.Fields(os.Getenv("EARLIER"))
	case p.release != "":
		return append([]string{"env", "APACHE_VERSION=" + p.release}, p.kind.command(t)...)
	}
	return p.kind.command(t)
}

// hasDigests reports whether the program keeps a digest of its tree. Apache's does from 3.6 on.
func (p program) hasDigests() bool {
	return !strings.HasPrefix(p.release, "3.4.") && !strings.HasPrefix(p.release, "3.5.")
}

func (s *server) program() program { return program{s.kind, s.release} }

// use chooses the release for all servers of its kind, before they start.
func (c *cluster) use(p program) {
	for _, s := range c.servers {
		if s.kind == p.kind {
			s.release = p.release
		}
	}
}

// replace ends a server under load, and starts another program on its files.
func (cr *crew) replace(s *server, sig syscall.Signal, p program) {
	c := cr.c
	c.t.Helper()
	s.end(sig)
	cr.more(20)
	s.run(p)
	c.await()
	cr.more(100)
	c.awaitTiming()
}

// awaitTiming waits until all voters that know quick failover agree on it. It is on only if every
// voter knows it.
func (c *cluster) awaitTiming() {
	c.t.Helper()
	if sutIsApache() {
		return
	}
	knowing := slices.DeleteFunc(slices.Clone(c.voters()), (*server).lacksQuickFailover)
	want := 0
	if len(knowing) == len(c.voters()) {
		want = 1
	}
	for _, s := range knowing {
		c.until(fmt.Sprintf("%v shows zk_paddock_quick_failover %d", s, want), func() bool { return s.metric("paddock_quick_failover") == want })
	}
}

// lacksQuickFailover reports whether the program of a server that serves has no quick failover.
func (s *server) lacksQuickFailover() bool {
	return s.program() != current && s.program() != earlier
}

// promote makes one of three voters the leader, under load. It lets the third fall behind, so that
// only s can win the election.
func (cr *crew) promote(s *server) {
	c := cr.c
	c.t.Helper()
	old := c.awaitLeader()
	if old == s {
		return
	}
	voters := c.voters()
	third := voters[slices.IndexFunc(voters, func(v *server) bool { return v != s && v != old })]
	third.kill()
	cr.more(20 + len(cr.workers)) // some of them were proposed after the kill
	old.kill()
	third.start(third.kind)
	c.await()
	if l := c.awaitLeader(); l != s {
		c.t.Fatalf("%v leads, although %v had the newer history", l, s)
	}
	old.start(old.kind)
	c.await()
	cr.more(100)
	c.awaitTiming()
}

// catchUp has a learner miss some writes and get them by DIFF. Then the learner loses its files, and
// gets the tree by SNAP.
func (cr *crew) catchUp(s *server) {
	c := cr.c
	c.t.Helper()
	for _, way := range []string{"DIFF", "SNAP"} {
		cr.halt()
		l := c.awaitLeader()
		before := l.treesSent()
		s.kill()
		if way == "SNAP" {
			s.wipe()
		}
		// These are counted, and not left to the load: 3.5 keeps only 500 transactions for a DIFF.
		for _, w := range cr.workers {
			for range 20 {
				must(c.t, w.step())
			}
		}
		s.start(s.kind)
		// Apache's server sometimes fails on a tree that changed while it was sent (see mend).
		if way == "SNAP" && (s.kind == paddock && l.kind == paddock || !testing.Short()) {
			cr.start()
		}
		c.await()
		if n := l.treesSent() - before; (n > 0) != (way == "SNAP") {
			c.t.Errorf("%v was to catch up by %s, and %v sent %d trees", s, way, l, n)
		}
		cr.verify()
		cr.start()
		cr.more(100)
	}
}

// treesSent returns a count that grows with each SNAP from this server.
func (s *server) treesSent() int {
	if s.kind == paddock {
		return s.metric("snap_count")
	}
	b, _ := os.ReadFile(s.log())
	return bytes.Count(b, []byte("Sending snapshot last zxid of peer"))
}
