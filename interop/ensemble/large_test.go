// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"strings"
	"testing"

	"paddock/zk"
)

// TestLarge writes znodes of the maximum size through every server, and closes a session with more
// ephemerals than one transaction can list. All servers must then agree, also after a SNAP and after a
// restart. The leader is paddock, because Apache's lists them all and loses its followers.
func TestLarge(t *testing.T) {
	for _, kinds := range shortened([]string{"AAP", "PPP+A"}) {
		t.Run(kinds, func(t *testing.T) {
			c := newCluster(t, kinds, "")
			c.startAll()
			ctx, cancel := within()
			defer cancel()
			for _, s := range c.servers {
				cl := c.connectTo(s, sessionTimeout)
				_, err := cl.Create(ctx, fmt.Sprintf("/large%d", s.id), make([]byte, 1_000_000), zk.OpenACL, 0)
				must(t, err)
				must(t, cl.Close())
			}
			for _, s := range c.servers {
				cl := c.connectTo(s, sessionTimeout)
				_, err := cl.Create(ctx, fmt.Sprintf("/up%d", s.id), nil, zk.OpenACL, 0)
				must(t, err)
				name := strings.Repeat("x", 300)
				for i := range 20 {
					var ops []zk.Op
					for j := range 400 {
						ops = append(ops, zk.CreateOp(fmt.Sprintf("/up%d/%s-%d-%d", s.id, name, i, j), nil, zk.OpenACL, zk.Ephemeral))
					}
					_, err := cl.Multi(ctx, ops...)
					must(t, err)
				}
				must(t, cl.Close())
			}
			c.sameTrees()
			c.sameDigests()
			c.noMismatch()
			s := c.at(1)
			s.kill()
			s.wipe()
			s.start(s.kind)
			c.await()
			c.sameTrees()
			for _, s := range c.servers {
				s.kill()
			}
			for _, s := range c.servers {
				s.start(s.kind)
			}
			c.await()
			for p, n := range c.sameTrees() {
				if n.stat.EphemeralOwner != 0 {
					t.Errorf("%.20s of session 0x%x outlived it", p, n.stat.EphemeralOwner)
				}
			}
			c.sameDigests()
		})
	}
}
