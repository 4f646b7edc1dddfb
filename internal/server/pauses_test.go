// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

// The simulator's drills hold the rule and its bound. This is the wiring, up to mntr.
func TestDeadClientLosesItsLockWhilePausesRecur(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, network := newCluster(t, "ppp", "quickFailover=false"), testnet.Of(t)
		c.Start()
		leader := c.Leader()
		follower := others(leader)[0]
		time.Sleep(5 * time.Second) // a voter that has just started holds all expiry up
		dead, live := c.at(follower, 4*time.Second), c.at(follower, 4*time.Second)
		_, err := dead.Create(t.Context(), "/lock", nil, zk.OpenACL, zk.Ephemeral)
		c.must(err)
		dead.Detach()

		shown := false
		for pauses, locked := 0, true; locked; pauses++ {
			if pauses == 6 {
				t.Fatal("the dead client still has its lock after 18 s")
			}
			network.Partition(leader)
			time.Sleep(900 * time.Millisecond)
			network.Partition()
			time.Sleep(2100 * time.Millisecond)
			shown = shown || strings.Contains(c.ask(leader, "mntr"), "zk_paddock_sessions_held\t1\n")
			_, locked, err = live.Exists(t.Context(), "/lock")
			c.must(err)
		}
		if !shown {
			t.Error("mntr has never shown the session that the pauses kept")
		}
		after := c.ask(leader, "mntr")
		if !strings.Contains(after, "zk_paddock_sessions_held\t0\n") || strings.Contains(after, "zk_paddock_expiry_paused_ms\t0\n") {
			t.Errorf("mntr after the expiry:\n%s", after)
		}
	})
}
