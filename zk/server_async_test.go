// SPDX-License-Identifier: Apache-2.0

package zk_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"paddock/zk"
)

// All calls start before the first result is read, and each depends on the earlier ones.
func TestAsyncOperations(t *testing.T) {
	withServer(t, func(t *testing.T) {
		ctx, addr := testContext(t), serverAddr(t)
		c := connect(t, addr+home(t, connect(t, addr)))
		type result = zk.OpResult
		fires := func(r result, typ zk.EventType) bool { return nextEvent(t, r.Events).Type == typ }
		cases := []struct {
			op  zk.Op
			err error
			ok  func(result) bool
		}{
			{zk.DeleteOp("/", -1), zk.ErrBadArguments, nil},
			{zk.GetOp("/a").Watch(), zk.ErrNoNode, func(r result) bool { return r.Events == nil }},
			{zk.ExistsOp("/a").Watch(), nil, func(r result) bool { return !r.Exists && fires(r, zk.EventCreated) }},
			{zk.CreateOp("/a", []byte("x"), zk.OpenACL, 0), nil, func(r result) bool { return r.Path == "/a" }},
			{zk.ExistsOp("/a"), nil, func(r result) bool { return r.Exists && r.Stat.DataLength == 1 && r.Events == nil }},
			{zk.GetOp("/a").Watch(), nil, func(r result) bool { return string(r.Data) == "x" && fires(r, zk.EventDataChanged) }},
			{zk.SetOp("/a", nil, 0), nil, func(r result) bool { return r.Stat.Version == 1 }},
			{zk.SetOp("/a", nil, 0), zk.ErrBadVersion, nil},
			{zk.ChildrenOp("/").Watch(), nil, func(r result) bool { return len(r.Names) == 1 && fires(r, zk.EventChildrenChanged) }},
			{zk.CreateWithStatOp("/b", nil, zk.OpenACL, zk.Ephemeral), nil, func(r result) bool { return r.Stat.EphemeralOwner != 0 }},
			{zk.CreateContainerOp("/c", nil, zk.OpenACL), nil, func(r result) bool { return r.Path == "/c" }},
			{zk.ChildrenWithStatOp("/"), nil, func(r result) bool { return len(r.Names) == 3 && r.Stat.NumChildren == 3 }},
			{zk.SetACLOp("/a", zk.ReadACL, 0), nil, func(r result) bool { return r.Stat.Aversion == 1 }},
			{zk.GetACLOp("/a"), nil, func(r result) bool { return slices.Equal(r.ACL, zk.ReadACL) && r.Stat.Aversion == 1 }},
			{zk.SyncOp("/"), nil, nil},
			{zk.DeleteOp("/a", 1), nil, nil},
		}
		var calls []*zk.Future[result]
		for _, tc := range cases {
			calls = append(calls, c.Async(ctx, tc.op))
		}
		for i, tc := range cases {
			if r, err := calls[i].Wait(); !errors.Is(err, tc.err) || tc.ok != nil && !tc.ok(r) {
				t.Errorf("call %d: %+v, %v", i, r, err)
			}
		}
	})
}

func TestLimitsSayWhatToRaise(t *testing.T) {
	withServer(t, func(t *testing.T) {
		ctx, addr := testContext(t), serverAddr(t)
		c := connect(t, addr, zk.WithMaxReply(16<<10))
		path := home(t, c)
		const children = 3 // of 8 KB each, so their list exceeds the limit
		for i := range children {
			c.Async(ctx, zk.CreateOp(fmt.Sprintf("%s/%08000d", path, i), nil, zk.OpenACL, 0))
		}
		_, err := c.Children(ctx, path)
		large, ok := errors.AsType[*zk.ReplyTooLargeError](err)
		if !ok || !strings.Contains(err.Error(), "raise the limit with zk.WithMaxReply") {
			t.Fatalf("long list: %v", err)
		}
		if names := must(connect(t, addr, zk.WithMaxReply(large.Size)).Children(ctx, path))(t); len(names) != children {
			t.Errorf("%d children with the raised limit", len(names))
		}
		_, err = c.Set(ctx, path, make([]byte, 1<<20), zk.AnyVersion)
		if !errors.Is(err, zk.ErrConnectionLoss) || !strings.Contains(err.Error(), "raise jute.maxbuffer") {
			t.Errorf("large request: %v", err)
		}
	})
}
