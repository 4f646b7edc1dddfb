// SPDX-License-Identifier: Apache-2.0

package zk_test

import (
	"context"
	"testing"
	"time"

	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zktest"
)

// The follower goes on answering pings while the leader expires the session. The
// timeout is two ticks, the shortest for which a lease is safe.
func TestLeaseOnCutOffFollower(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		ctx := t.Context()
		e := zktest.Ensemble(t, 3, zktest.WithoutSockets(), zktest.WithSetting("syncLimit", "20"))
		for held := time.Duration(0); held < 2*time.Second; held += 130 * time.Millisecond {
			follower, rival := e.Followers()[0], e.Leader().Connect()
			holder := follower.Connect(zk.WithSessionTimeout(time.Second))
			must(holder.Create(ctx, "/lock", nil, zk.OpenACL, zk.Ephemeral))(t)
			want(t, "Sync", rival.Sync(ctx, "/"), nil)
			_, _, gone, err := rival.GetWatch(ctx, "/lock")
			want(t, "GetWatch", err, nil)
			lease, release, err := holder.Lease(ctx)
			want(t, "Lease", err, nil)
			time.Sleep(held)
			want(t, "before the partition", context.Cause(lease), nil)
			e.Partition(follower)
			wantEvent(t, gone, zk.EventDeleted, "/lock")
			want(t, "when the znode is gone", context.Cause(lease), zk.ErrLeaseExpired)
			release()
			holder.Detach()
			e.Heal()
		}
	})
}

func TestMoveUnderLoad(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ctx, e := testContext(t), zktest.Ensemble(t, 3)
		c := e.Server(1).Connect()
		must(c.Create(ctx, "/a", nil, zk.OpenACL, zk.Ephemeral))(t)
		var writes []*zk.Future[zk.OpResult]
		for _, id := range []int{2, 3, 1} {
			for i := range 200 {
				writes = append(writes, c.Async(ctx, zk.SetOp("/a", nil, int32(len(writes)))))
				if i == 100 {
					writes[len(writes)-100].Wait() // the later ones are in flight
					want(t, "SetServers", c.SetServers(e.Server(id).Addr()), nil)
				}
			}
			for _, w := range writes {
				must(w.Wait())(t)
			}
			if c.Server() != e.Server(id).Addr() {
				t.Errorf("connected to %s, want server %d", c.Server(), id)
			}
		}
	})
}
