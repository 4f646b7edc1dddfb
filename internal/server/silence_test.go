// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

// longLimits makes syncLimit and initLimit longer than any test waits.
const longLimits = "syncLimit=4000\ninitLimit=4000\nmaxSessionTimeout=3600000\n"

// quick waits until the servers all report that state of quickFailover.
func (c *cluster) quick(on bool, sids ...int) {
	c.t.Helper()
	for _, sid := range sids {
		c.await(fmt.Sprintf("quick failover %v at server %d", on, sid), func() bool {
			h := c.Server(sid).Local().Health()
			return h.Serving && h.Quick == on
		})
	}
}

// leads waits until one of the servers leads.
func (c *cluster) leads(sids ...int) {
	c.t.Helper()
	c.await("another leader", func() bool {
		for _, sid := range sids {
			if h := c.Server(sid).Local().Health(); h.Serving && h.Mode == "leader" {
				return true
			}
		}
		return false
	})
}

// handshakes returns how many connections the servers have accepted.
func (c *cluster) handshakes(sids ...int) (n int64) {
	for _, sid := range sids {
		n += c.Server(sid).Local().Pipe().Counts().Connections.Load()
	}
	return n
}

// The simulator's drills hold the times. Here the real ports carry the questions.
func TestSilentLeaderIsReplaced(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, net := newCluster(t, "pppo", longLimits), testnet.Of(t)
		c.Start()
		lead := c.Leader()
		rest := append(others(lead), 4)
		c.quick(true, 1, 2, 3, 4)
		var clients []*zk.Client
		for _, sid := range rest {
			clients = append(clients, c.at(sid, time.Minute))
		}
		before := c.handshakes(rest...)

		net.Partition(lead)
		c.leads(rest...)
		for i, cl := range clients {
			c.create(cl, fmt.Sprintf("/after%d", i))
		}
		if n := c.handshakes(rest...) - before; n != 0 {
			t.Errorf("the clients of healthy members connected %d times more", n)
		}
		net.Partition()
		c.await("the old leader's return", func() bool { return c.Server(lead).Local().Health().Mode == "follower" })
		c.agree()
	})
}

func TestQuickFailoverNeedsEveryVoter(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.Start()
		off := others(c.Leader())[0]
		c.quick(true, 1, 2, 3)
		for _, on := range []bool{false, true} {
			c.Stop(off)
			c.Extra = fmt.Sprintf("quickFailover=%v", on)
			c.must(os.Remove(c.Server(off).ConfigFile())) // so that it is written again
			c.Start(off)
			c.quick(on, 1, 2, 3)
		}
	})
}

// A member that is cut off for syncLimit sends even clients with long sessions away.
func TestCutOffFollowerSendsClientsAway(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, net := newCluster(t, "ppp", "maxSessionTimeout=3600000"), testnet.Of(t)
		c.Start()
		cut := others(c.Leader())[0]
		cl := c.at(cut, time.Hour)
		net.Partition(cut)
		c.said(cut, "cannot take part in its ensemble")
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		c.create(cl, "/elsewhere")
		c.must(cl.Sync(ctx, "/"))
	})
}
