// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

// A tree that is locked, as by a read that takes long, costs its server neither the
// lead nor its leader: pings, votes and acks go on, and writes when it is free again.
//
// This test runs on real time, so its limits are long. It waits until the other server has
// heard of the locked one well after the lock was taken.
func TestALockedTreeCostsNoLink(t *testing.T) {
	t.Parallel()
	const tick = 250 * time.Millisecond
	lockTrees(t, "pp", "tickTime=250", func(c *cluster, at int) {
		locked, other := time.Now(), c.Server(3-at).Local().Driver()
		c.await("a sign of life", func() bool { return time.Since(locked) > 3*tick && other.Behind(tick) == nil })
	})
}

// Here the lock outlasts syncLimit, and the silence after which quick failover suspects a leader.
func TestTimedLockedTreeOutlastsTheLimits(t *testing.T) {
	testutil.Timed(t)
	lockTrees(t, "ppp", "tickTime=250\nsyncLimit=8\nquickFailover=true", func(*cluster, int) { time.Sleep(10 * 250 * time.Millisecond) })
}

// lockTrees locks the tree of a leader, and that of a follower, while clients write and hold runs.
func lockTrees(t *testing.T, roles, extra string, hold func(c *cluster, at int)) {
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			c := newClusterOnRealTime(t, roles, extra)
			c.Start()
			at := c.Leader()
			if role == "follower" {
				at = at%len(roles) + 1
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
			for sid := 1; sid <= len(roles); sid++ {
				cl := c.connect(sid)
				c.create(cl, fmt.Sprintf("/from%d", sid))
				writers.Go(func() {
					for i := range 50 {
						c.create(cl, fmt.Sprintf("/from%d/%d", sid, i))
					}
				})
			}
			func() {
				defer c.Server(at).Local().Tree().Write(nil).Close()
				hold(c, at)
			}()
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
