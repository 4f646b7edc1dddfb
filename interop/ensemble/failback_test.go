// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"os"
	"strings"
	"testing"
	"time"

	"paddock/zk"
)

// Apache's server does not wait for an operator. It votes for the survivor, which must keep its data.
func TestFailbackBesideApache(t *testing.T) {
	if sutIsApache() {
		t.Skip("Apache's server has no failback wait")
	}
	c := newCluster(t, "PPP", "")
	c.failBack(program{kind: apache}, current)
	c.await(c.at(2), c.at(3))
	c.keepSurvivor()
}

// One stale server of this version is enough to deny a quorum to the other, whatever the survivor runs.
func TestFailbackBesideLastRelease(t *testing.T) {
	if os.Getenv("EARLIER") == "" {
		t.Skip("this is run by interop/upgrade")
	}
	c := newCluster(t, "PPP", "")
	c.failBack(earlier, earlier)
	c.until("server 2 is running", func() bool { return c.at(2).word("ruok") != "" })
	time.Sleep(syncLimit * tick) // time for an election that must not succeed
	if l := c.leader(); l != nil {
		t.Fatalf("%v leads", l)
	}
	c.keepSurvivor()
}

// failBack lets server 3 continue alone without the last write of the others. It then restarts all three with
// the full server list and their own data. Server 1 runs the current version.
func (c *cluster) failBack(second, third program) {
	stale, survivor := c.at(1), c.at(3)
	create := func(s *server, path string) {
		c.await()
		client := c.connectTo(s, sessionTimeout)
		defer client.Close()
		_, err := client.Create(c.t.Context(), path, nil, zk.OpenACL, 0)
		must(c.t, err)
	}
	c.startAll()
	create(survivor, "/before")
	survivor.kill()
	c.awaitLeader()
	create(stale, "/stale")
	stale.kill()
	c.at(2).kill()

	survivor.write([]*server{survivor}, "standaloneEnabled=false\n")
	survivor.run(third)
	create(survivor, "/outage")
	survivor.kill()

	survivor.write(c.servers, "")
	survivor.run(third)
	stale.run(current)
	c.until("server 1 waits", func() bool { return strings.Contains(stale.word("redy"), "an operator must choose") })
	c.at(2).run(second)
}

// keepSurvivor wipes the stale servers, and checks that every server has the survivor's write. Apache's server
// needs that even if it has joined: it compares only zxids, and both sides may have used the same ones.
func (c *cluster) keepSurvivor() {
	c.at(1).kill()
	c.at(2).kill()
	for _, s := range c.servers[:2] {
		s.wipe()
		s.start(s.kind)
		c.await()
	}
	for _, s := range c.servers {
		_, _, err := c.connectTo(s, sessionTimeout).Get(c.t.Context(), "/outage")
		must(c.t, err)
	}
}
