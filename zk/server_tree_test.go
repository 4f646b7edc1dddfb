// SPDX-License-Identifier: Apache-2.0

package zk_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest"
)

func TestCreateWithParents(t *testing.T) {
	t.Parallel()
	testnet.Bubble(t, func(t *testing.T) {
		s, ctx := zktest.Start(t), testContext(t)
		c := s.Connect()
		create := func(c *zk.Client, op zk.Op, parents []zk.ACL) error {
			_, err := c.CreateWithParents(ctx, op, parents)
			return err
		}

		r := must(c.CreateWithParents(ctx, zk.CreateOp("/a/b/", nil, zk.ReadACL, zk.Ephemeral|zk.Sequential), zk.OpenACL))(t)
		for path, wanted := range map[string][]zk.ACL{"/a": zk.OpenACL, "/a/b": zk.OpenACL, r.Path: zk.ReadACL} {
			if acl, _, err := c.GetACL(ctx, path); !slices.Equal(acl, wanted) {
				t.Errorf("%s has the ACL %v, %v", path, acl, err)
			}
		}
		want(t, "an existing znode", create(c, zk.CreateOp("/a/b", nil, zk.OpenACL, 0), zk.OpenACL), zk.ErrNodeExists)
		want(t, "below a read-only znode", create(c, zk.CreateOp("/a/b/0000000000/x/y", nil, zk.OpenACL, 0), zk.OpenACL), zk.ErrNoAuth)
		want(t, "a set", create(c, zk.SetOp("/x/y", nil, 0), zk.OpenACL), zk.ErrBadArguments)
		want(t, "a bad path", create(c, zk.CreateOp("/x//y", nil, zk.OpenACL, 0), zk.OpenACL), zk.ErrBadArguments)
		want(t, "no ACL for parents", create(c, zk.CreateOp("/x/y", nil, zk.OpenACL, 0), nil), zk.ErrInvalidACL)
		want(t, "a missing chroot", create(connect(t, s.Addr()+"/x"), zk.CreateOp("/y/z", nil, zk.OpenACL, 0), zk.OpenACL), zk.ErrNoNode)

		deep := zk.CreateContainerOp("/x/y/z", nil, zk.OpenACL)
		want(t, "parents that take no child", create(c, deep, zk.ReadACL), zk.ErrNoAuth)
		want(t, "the second try", create(c, deep, zk.OpenACL), nil)

		must(c.SetACL(ctx, "/", zk.ReadACL, zk.AnyVersion))(t)
		want(t, "below a read-only root", create(c, zk.CreateOp("/a/c/d", nil, zk.OpenACL, 0), zk.OpenACL), nil)
	})
}

func TestDeleteAll(t *testing.T) {
	t.Parallel()
	testnet.Bubble(t, func(t *testing.T) {
		s, ctx := zktest.Start(t), testContext(t)
		c := s.Connect()
		unreadable := []zk.ACL{{Perms: zk.PermAdmin, Scheme: "world", ID: "anyone"}}
		for i := range 300 {
			must(c.CreateWithParents(ctx, zk.CreateOp(fmt.Sprintf("/app/tree/%d/leaf", i), nil, unreadable, 0), zk.OpenACL))(t)
		}
		want(t, "the root", c.DeleteAll(ctx, "/"), zk.ErrBadArguments)
		want(t, "the server's znodes", c.DeleteAll(ctx, "/zookeeper"), zk.ErrBadArguments)
		must(c.SetACL(ctx, "/", zk.ReadACL, zk.AnyVersion))(t)
		want(t, "without the permission", c.DeleteAll(ctx, "/app"), zk.ErrNoAuth)
		if n := must(c.AllChildrenNumber(ctx, "/app"))(t); n != 601 {
			t.Errorf("after the refusals %d of 601 znodes are left", n)
		}

		app := connect(t, s.Addr()+"/app")
		want(t, "under a chroot", app.DeleteAll(ctx, "/tree"), nil)
		want(t, "a second time", app.DeleteAll(ctx, "/tree"), nil)
		if n := must(c.AllChildrenNumber(ctx, "/app"))(t); n != 0 {
			t.Errorf("%d znodes are left", n)
		}
	})
}

func TestWithDigest(t *testing.T) {
	t.Parallel()
	testnet.Bubble(t, func(t *testing.T) {
		s, ctx := zktest.Start(t), testContext(t)
		c := s.Connect(zk.WithDigest("ann", "se:cret"), zk.WithDigest("bob", "other"))
		must(c.Create(ctx, "/own", nil, zk.CreatorAllACL, 0))(t)

		k := &cutter{t: t}
		bob := s.Connect(zk.WithDigest("bob", "other"), zk.WithDialer(k.dial))
		events := bob.SessionEvents()
		k.cut()
		for ev := range events {
			if ev.State == zk.Disconnected {
				break
			}
		}
		must(bob.Children(ctx, "/own"))(t)

		_, err := s.Connect(zk.WithDigest("ann", "wrong")).Children(ctx, "/own")
		want(t, "a wrong password", err, zk.ErrNoAuth)
		if _, err := zk.Connect(ctx, s.Addr(), zk.WithDigest("ann:secret", "")); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("a user with a colon: %v", err)
		}
	})
}

func TestClientExpire(t *testing.T) {
	t.Parallel()
	testnet.Bubble(t, func(t *testing.T) {
		c := zktest.Start(t).Connect()
		c.Expire()
		want(t, "a later call", c.Sync(testContext(t), "/"), zk.ErrSessionExpired)
		if c.Detach(); c.State() != zk.Expired {
			t.Errorf("the state is %v", c.State())
		}
	})
}

func TestCreateWithParentsIfNotExists(t *testing.T) {
	t.Parallel()
	testnet.Bubble(t, func(t *testing.T) {
		c, ctx := zktest.Start(t, zktest.WithSetting("keeper.features", "true")).Connect(), testContext(t)
		for range 2 {
			must(c.CreateWithParents(ctx, zk.CreateIfNotExistsOp("/a/b/c", nil, zk.OpenACL, 0), zk.OpenACL))(t)
		}
		must(c.Children(ctx, "/a/b/c"))(t)
	})
}
