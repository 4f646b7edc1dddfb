// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

// A session may end with more ephemerals than one transaction can name: the others go
// on, and all servers start again.
func TestManyEphemeralsEndTogether(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.Start()
		c.Leader()
		cl := c.connect(1)
		long := strings.Repeat("x", 4000)
		for i := range 20 {
			var ops []zk.Op
			for j := range 30 {
				ops = append(ops, zk.CreateOp(fmt.Sprintf("/%s-%d-%d", long, i, j), nil, zk.OpenACL, zk.Ephemeral))
			}
			ctx, cancel := context.WithTimeout(context.Background(), patience)
			_, err := cl.Multi(ctx, ops...)
			cancel()
			c.must(err)
		}
		c.must(cl.Close())
		c.agree()
		other := c.connect(2)
		c.create(other, "/after")
		c.agree()
		for sid := range 3 {
			c.Kill(sid + 1)
		}
		c.Start()
		c.Leader()
		c.has(1, "/after")
	})
}
