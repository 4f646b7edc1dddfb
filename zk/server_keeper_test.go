// SPDX-License-Identifier: Apache-2.0

package zk_test

import (
	"context"
	"net"
	"slices"
	"sync/atomic"
	"testing"

	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

var keeperFeatures = zktest.WithSetting("keeper.features", "true")

func TestKeeperOperations(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ctx, s := testContext(t), zktest.Start(t, keeperFeatures)
		c := connect(t, s.Addr()+home(t, s.Connect())) // paths in replies must lose the chroot
		do := func(op zk.Op, code error) zk.OpResult {
			t.Helper()
			res, err := c.Async(ctx, op).Wait()
			want(t, "operation", err, code)
			return res
		}
		names := func(op zk.Op, want ...string) {
			t.Helper()
			if got := slices.Sorted(slices.Values(do(op, nil).Names)); !slices.Equal(got, want) {
				t.Errorf("names %q, want %q", got, want)
			}
		}
		results := must(c.Multi(ctx,
			zk.CheckNotExistsOp("/a", zk.AnyVersion),
			zk.CreateIfNotExistsOp("/a", []byte("first"), zk.OpenACL, 0),
			zk.CreateIfNotExistsOp("/a", []byte("second"), zk.OpenACL, 0),
			zk.CreateIfNotExistsOp("/a/e", []byte("/a/e"), zk.OpenACL, zk.Ephemeral),
			zk.CreateOp("/a/p", []byte("/a/p"), zk.OpenACL, 0),
			zk.CreateOp("/a/p/x", nil, zk.OpenACL, 0),
			zk.TryDeleteOp("/a", zk.AnyVersion)))(t)
		a := do(zk.GetOp("/a"), nil)
		if results[2].Path != "/a" || string(a.Data) != "first" {
			t.Errorf("results %+v, data %q", results, a.Data)
		}
		do(zk.CheckNotExistsOp("/a", 0), zk.ErrNodeExists)
		do(zk.CheckStatOp("/a", a.Stat), nil)
		do(zk.CheckStatOp("/a/p", a.Stat), zk.ErrBadVersion)
		do(zk.CheckStatOp("/a/p", zk.AnyStat()), nil)

		names(zk.ListOp("/a", zk.ListOptions{}), "e", "p")
		names(zk.ListOp("/a", zk.ListOptions{Kind: proto.ListEphemeral}), "e")
		names(zk.ListOp("/a", zk.ListOptions{Kind: proto.ListPersistent, Data: true}), "p")
		names(zk.DescendantsOp("/", 9), "/a", "/a/e", "/a/p", "/a/p/x")
		names(zk.DescendantsOp("/a", 2), "/a/e", "/a/p")
		list := do(zk.ListOp("/a", zk.ListOptions{Stat: true, Data: true}).Watch(), nil)
		if len(list.Names) != 2 || list.Stat != a.Stat {
			t.Errorf("list %+v", list)
		}
		for i, name := range list.Names {
			if child := do(zk.GetOp("/a/"+name), nil); child.Stat != list.Stats[i] || string(list.Values[i]) != "/a/"+name {
				t.Errorf("%s is listed as %q %+v", name, list.Values[i], list.Stats[i])
			}
		}

		do(zk.TryDeleteOp("/a/e", 0), nil)
		wantEvent(t, list.Events, zk.EventChildrenChanged, "/a")
		do(zk.DeleteRecursiveOp("/a", 2), zk.ErrNotEmpty)
		do(zk.DeleteRecursiveOp("/a", 3), nil)
		names(zk.DescendantsOp("/", 9))
	})
}

// A connection that begins with a discovery gets Keeper's form of a failed read.
func TestMultiReadInBothForms(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ctx, s := testContext(t), zktest.Start(t, keeperFeatures)
		for _, discoversFirst := range []bool{true, false} {
			c := s.Connect()
			if !discoversFirst {
				must(c.Children(ctx, "/"))(t)
			}
			if f := must(c.Features(ctx))(t); !f.Has(proto.FeatureMultiRead | proto.FeatureRemoveRecursive) {
				t.Errorf("features %#x", f)
			}
			res := must(c.MultiRead(ctx, zk.GetOp("/missing"), zk.ChildrenOp("/missing"), zk.ChildrenOp("/zookeeper"), zk.GetOp("/zookeeper")))(t)
			if res[0].Err != zk.ErrNoNode || res[1].Err != zk.ErrNoNode || len(res[2].Names) != 2 || res[3].Stat.NumChildren != 2 {
				t.Errorf("discovers first: %v; results %+v", discoversFirst, res)
			}
			must(c.Multi(ctx, zk.TryDeleteOp("/missing", 0)))(t)
		}
	})
}

// The interop suite runs this against Apache's server, which closes the connection at an unknown operation.
func TestKeeperOperationsAreMissing(t *testing.T) {
	withServer(t, func(t *testing.T) {
		var dials atomic.Int32
		ctx := testContext(t)
		c := connect(t, serverAddr(t), zk.WithDialer(func(ctx context.Context, server string) (net.Conn, error) {
			dials.Add(1)
			return testnet.Dialer(t)(ctx, server)
		}))
		_, err := c.Async(ctx, zk.DeleteRecursiveOp("/missing", 1)).Wait()
		want(t, "recursive delete", err, zk.ErrUnimplemented)
		if f := must(c.Features(ctx))(t); f != 0 || dials.Load() != 1 {
			t.Errorf("features %#x after %d connections", f, dials.Load())
		}
	})
}
