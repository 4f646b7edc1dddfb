// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

func TestPagerListsAgainOnlyAfterAChange(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ctx, s := t.Context(), zktest.Start(t)
		var lists atomic.Int32
		c := s.Connect(zk.WithHooks(zk.Hooks{Call: func(_ context.Context, op proto.OpCode, _ string) func(zk.CallInfo) {
			if op == proto.OpGetChildren || op == proto.OpGetChildren2 {
				lists.Add(1)
			}
			return func(zk.CallInfo) {}
		}}))
		do := func(ops ...zk.Op) {
			_, err := c.Multi(ctx, ops...)
			must(t, err)
		}
		ops := []zk.Op{zk.CreateOp("/p", nil, zk.OpenACL, 0)}
		for range manyChildren {
			ops = append(ops, zk.CreateOp("/p/b", nil, zk.OpenACL, zk.Sequential))
		}
		do(ops...)
		var pager Pager
		first := func(sorted []string) []string { return sorted[:1] }
		want := func(path string, version, wantLists int32) {
			t.Helper()
			_, nodes, err := pager.Children(ctx, c, "/p", first)
			if err != nil || nodes[0].Path != path || nodes[0].Stat.Version != version || lists.Load() != wantLists {
				t.Fatalf("got %+v, %v after %d lists", nodes, err, lists.Load())
			}
		}
		want("/p/b0000000000", 0, 1)
		do(zk.SetOp("/p/b0000000000", nil, 0))
		want("/p/b0000000000", 1, 1)
		do(zk.DeleteOp("/p/b0000000007", 0), zk.CreateOp("/p/a", nil, zk.OpenACL, 0))
		want("/p/a", 0, 2)

		must(t, c.AddAuth(ctx, "digest", []byte("ann:secret")))
		_, err := c.SetACL(ctx, "/p", zk.CreatorAllACL, 0)
		must(t, err)
		want("/p/a", 0, 3)
		if _, _, err := pager.Children(ctx, s.Connect(), "/p", first); !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("another session gets %v", err)
		}
	})
}
