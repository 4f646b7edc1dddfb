// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"errors"
	"fmt"
	"testing"

	"paddock/zk"
)

// TestKeeperOperations has one of Apache's servers among the voters, then none, and then one again.
// Keeper's operations are offered only in between. Apache's server follows their transactions as an
// observer, and opens a voter's files afterwards.
func TestKeeperOperations(t *testing.T) {
	if sutIsApache() {
		t.Skip("the reference lacks Keeper's operations")
	}
	c := newCluster(t, "APP+A", "keeper.features=true\n")
	c.startAll()
	// Each call has its own session, since one would not outlast the start of a JVM on a busy machine.
	multi := func(id int, want error, ops ...zk.Op) {
		t.Helper()
		c.until(fmt.Sprintf("%v answers Keeper's operations with %v", c.at(id), want), func() bool {
			ctx, cancel := within()
			defer cancel()
			cl := c.connectTo(c.at(id), sessionTimeout)
			defer cl.Close()
			_, err := cl.Multi(ctx, ops...)
			return errors.Is(err, want)
		})
	}
	try := zk.TryDeleteOp("/missing", zk.AnyVersion)
	refused := func() {
		for _, s := range c.servers {
			multi(s.id, zk.ErrUnimplemented, try)
		}
	}
	refused()
	if c.at(3).said("Keeper's operations are offered") {
		t.Error("the leader has offered them beside a voter of Apache's")
	}

	c.at(1).kill()
	c.at(1).start(paddock)
	c.await()
	for id := 1; id <= 3; id++ {
		multi(id, nil, zk.DeleteRecursiveOp("/a", 10), zk.CheckNotExistsOp("/a", zk.AnyVersion), zk.CreateIfNotExistsOp("/a", nil, zk.OpenACL, 0),
			zk.CreateOp("/a/b", nil, zk.OpenACL, 0), zk.CheckStatOp("/a/b", zk.AnyStat()), try)
	}
	multi(4, zk.ErrUnimplemented, try)
	c.sameTrees()

	c.at(1).kill()
	c.at(1).start(apache)
	c.await()
	refused()
	c.sameTrees()
	c.sameDigests()
	c.noMismatch()
}
