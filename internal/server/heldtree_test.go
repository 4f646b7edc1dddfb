// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
)

// A tree that is locked, as by a read that takes long, costs its server neither the
// lead nor its leader: pings, votes and acks go on, and writes when it is free again.
func TestALockedTreeCostsNoLink(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, "ppp", "")
			c.Start()
			at := c.Leader()
			if role == "follower" {
				at = at%3 + 1
			}
			epoch := c.Server(at).Local().Health().Epoch
			changes := func() (n int) {
				for _, node := range c.Servers {
					n += strings.Count(node.Log.String(), "Peer state changed")
				}
				return n
			}
			before := changes()

			var writers sync.WaitGroup
			for sid := 1; sid <= 3; sid++ {
				cl := c.connect(sid)
				c.create(cl, fmt.Sprintf("/from%d", sid))
				writers.Go(func() {
					for i := range 50 {
						c.create(cl, fmt.Sprintf("/from%d/%d", sid, i))
					}
				})
			}
			tree := c.Server(at).Local().Tree().Write(nil)
			time.Sleep(10 * 250 * time.Millisecond) // ticks; after 8 a silent server is given up
			tree.Close()
			writers.Wait()

			if now := c.Server(c.Leader()).Local().Health().Epoch; now != epoch {
				t.Errorf("the tree of the %s was locked: epoch %d became %d", role, epoch, now)
			}
			if n := changes() - before; n != 0 {
				t.Errorf("the tree of the %s was locked: servers changed their state %d times", role, n)
			}
			c.agree()
		})
	}
}
