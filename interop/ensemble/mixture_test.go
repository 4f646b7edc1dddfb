// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"paddock/zk"
)

// mixtures includes every mixture of three, with each kind as leader and as follower. The last voter
// is the first leader.
var mixtures = []string{"AAP", "APA", "APP", "PPA", "AAPPA+P"}

// moreMixtures has the remaining mixtures of five, and more observers.
var moreMixtures = []string{
	"AAAAP", "AAAPA", "AAAPP", "AAPPP", "APPPA", "APPPP", "PPPPA",
	"AAA+P", "PPP+A", "PAP+AP", "APA+PP",
}

// TestMixture has every member rejoin a leader of the other kind: by DIFF after an absence, by SNAP
// after losing its data, and by TRUNC after logging writes that no other server has.
func TestMixture(t *testing.T) {
	kinds := mixtures
	if !testing.Short() {
		kinds = slices.Concat(mixtures, moreMixtures)
	}
	for _, k := range kinds {
		t.Run(k, func(t *testing.T) { mixture(t, k) })
	}
}

func mixture(t *testing.T, kinds string) {
	c := newCluster(t, kinds, "")
	// Keep enough transactions for a DIFF after the time that a JVM takes to start.
	c.flags += " -Dzookeeper.commitLogCount=50000"
	c.startAll()
	cr := newCrew(c, 2*len(c.servers))
	cr.start()
	cr.more(300)

	// DIFF, for one server of each kind and role.
	for _, s := range c.learners() {
		s.kill()
		cr.more(50)
		s.start(s.kind)
		c.await(s)
		cr.more(50)
	}
	cr.verify()
	c.noMismatch() // every join was by DIFF so far

	// TRUNC, for two successive leaders.
	if c.lab.canCut() {
		for range 2 {
			c.strand()
			cr.verify()
		}
	}

	// SNAP, after the loss of all data.
	cr.start()
	for _, s := range c.learners() {
		s.kill()
		s.wipe()
		cr.more(50)
		s.start(s.kind)
		c.await(s)
		cr.more(50)
	}
	cr.verify()
	cr.close()
}

// learners returns one follower and one observer of each kind, where they exist.
func (c *cluster) learners() []*server {
	var out []*server
	type sort struct {
		kind     kind
		observer bool
	}
	seen := map[sort]bool{}
	for _, s := range c.servers {
		if k := (sort{s.kind, s.observer}); !seen[k] && s.mode() != "leader" {
			seen[k] = true
			out = append(out, s)
		}
	}
	return out
}

// strand makes the leader log writes that reach no other server, and kills it. It restarts the server
// before the new leader has written anything, so that the leader sends TRUNC. No server may have the
// writes afterwards.
func (c *cluster) strand() {
	c.t.Helper()
	l := c.awaitLeader()
	cl := c.connectTo(l, time.Minute) // its expiry is a write, and must come later
	mark := fmt.Sprintf("/stranded-%d-%d", l.id, time.Now().UnixNano())
	c.isolate(l)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var wg sync.WaitGroup
	for i := range 3 {
		wg.Go(func() {
			path, err := cl.Create(ctx, fmt.Sprint(mark, i), []byte(mark), zk.OpenACL, 0)
			if err == nil {
				c.t.Errorf("%s was acknowledged by a leader without followers", path)
			}
		})
	}
	c.until(fmt.Sprintf("%v logs a write that it cannot commit", l), func() bool { return l.logged(mark) })
	l.kill()
	cl.Detach()
	cancel()
	wg.Wait()
	c.awaitLeader()
	c.heal()
	l.start(l.kind)
	c.await()
	c.note("%v leads now", c.leader())
	if l.logged(mark) {
		c.t.Errorf("%v has a write in its log that was never committed: it was not truncated", l)
	}
	for p := range c.sameTrees() {
		if len(p) > len(mark) && p[:len(mark)] == mark {
			c.t.Errorf("%s is there, which no quorum had", p)
		}
	}
}

// logged reports whether the server's transaction log contains a text.
func (s *server) logged(text string) bool {
	files, _ := filepath.Glob(filepath.Join(s.data(), "log.*"))
	for _, f := range files {
		if b, err := os.ReadFile(f); err == nil && bytes.Contains(b, []byte(text)) {
			return true
		}
	}
	return false
}
