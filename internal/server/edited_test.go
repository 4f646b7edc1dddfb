// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
)

// Five voters shrink to three by rolling restarts. The leader is not in the new list, so the first two
// servers with that list could elect a second one. The simulator has the other runbooks.
func TestShorterListWaitsBesideItsLeader(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppppp", "")
		c.Start(3, 4, 5)
		leader := c.Leader()
		c.Start(1, 2)
		c.create(c.connect(), "/before")
		c.agree()
		if leader <= 3 {
			t.Fatalf("server %d leads, which the new list names", leader)
		}
		c.Members = c.Members[:3]
		edit := func(sid int) {
			c.Stop(sid)
			c.must(os.Remove(c.Server(sid).ConfigFile()))
			c.Start(sid)
		}
		edit(1)
		edit(2)
		time.Sleep(time.Minute)
		for _, sid := range []int{1, 2} {
			c.said(sid, "leads with the voters [1 2 3 4 5]")
			err := c.Server(sid).Local().Driver().Behind(time.Second)
			if err == nil || !strings.Contains(err.Error(), "no second quorum") {
				t.Fatalf("server %d is not ready because of %v", sid, err)
			}
		}
		c.create(c.connect(leader), "/meanwhile")

		// Servers 1 and 2 are a quorum of their list, and lack the last write until server 3 is back.
		c.Stop(3)
		time.Sleep(time.Minute)
		c.said(1, "the servers [4 5] have newer data")
		c.must(os.Remove(c.Server(3).ConfigFile()))
		c.Start(3)
		c.Stop(4)
		c.Stop(5)
		c.has(1, "/before", "/meanwhile")
	})
}
