// SPDX-License-Identifier: Apache-2.0

//go:build unix

package recipes

import (
	"context"
	"fmt"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/servertest/process"
	"paddock/zk"
	"paddock/zk/recipes"
)

// Apache's leader answers pings and sync until syncLimit has passed. Meanwhile the
// other servers may elect a new leader, and give the lock to another caller.
func TestHoldEndsWhenApachesLeaderLosesItsQuorum(t *testing.T) {
	needSuite(t)
	const timeout = 6 * time.Second
	settings := "tickTime=1000\ninitLimit=300\nsyncLimit=300\n"
	for id := 1; id <= 2; id++ {
		settings += fmt.Sprintf("server.%d=127.0.0.1:%d:%d\n", id, nextPort(t), nextPort(t))
	}
	follower, followerAddr := startServer(t, "REFERENCE", 1, settings)
	defer follower.Kill()
	leader, leaderAddr := startServer(t, "REFERENCE", 2, settings)
	defer leader.Kill()
	must(t, follower.AwaitServing(followerAddr))
	must(t, leader.AwaitServing(leaderAddr))
	same(t, process.Mode(leaderAddr), "leader")

	ctx := deadline(t)
	hold := func(addr string) (*zk.Client, context.Context) {
		c, err := zk.Connect(ctx, addr, zk.WithSessionTimeout(timeout))
		must(t, err)
		t.Cleanup(func() { c.Detach() })
		h, err := recipes.NewReadLock(c, "/lock").Acquire(ctx)
		must(t, err)
		return c, h.Context()
	}
	_, onFollower := hold(followerAddr)
	c, onLeader := hold(leaderAddr)
	_, err := c.SetACL(ctx, "/", []zk.ACL{{Perms: zk.PermAdmin, Scheme: "world", ID: "anyone"}}, zk.AnyVersion)
	must(t, err)
	time.Sleep(timeout) // the holds outlast it, although the clients may not read the root
	must(t, context.Cause(onFollower))
	must(t, context.Cause(onLeader))

	follower.Signal(syscall.SIGSTOP)
	select {
	case <-onLeader.Done():
	case <-time.After(timeout):
	}
	same(t, context.Cause(onLeader), zk.ErrLeaseExpired)
	same(t, process.Mode(leaderAddr), "leader")
}
