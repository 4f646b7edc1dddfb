// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"errors"
	"slices"
	"testing"

	"paddock/internal/ops/progress"
	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest"
)

func TestSetACLsReplacesOnlyWhatItRead(t *testing.T) {
	node, lock := zk.CreateOp("/a/b", nil, zk.OpenACL, 0), zk.CreateOp("/a/lock", nil, zk.OpenACL, zk.Ephemeral)
	for name, tt := range map[string]struct {
		meanwhile []zk.Op
		want      error
	}{
		"a new value":                    {[]zk.Op{zk.SetOp("/a/b", []byte("x"), 0)}, nil},
		"a deleted znode":                {[]zk.Op{zk.DeleteOp("/a/b", 0)}, nil},
		"a lock that was taken again":    {[]zk.Op{zk.DeleteOp("/a/lock", 0), lock}, nil},
		"a znode that was created again": {[]zk.Op{zk.DeleteOp("/a/b", 0), node}, ErrReplaced},
		"a new ACL":                      {[]zk.Op{zk.SetACLOp("/a/b", zk.OpenACL, 0)}, zk.ErrBadVersion},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				ctx, c := t.Context(), zktest.Start(t).Connect()
				_, err1 := c.Multi(ctx, zk.CreateOp("/a", nil, zk.OpenACL, 0), node, lock)
				plan, err2 := NewSetACLs(ctx, siteOf(t, c), "/a", zk.ReadACL, true, func(*Node) {})
				errs := []error{err1, err2}
				for _, op := range tt.meanwhile {
					_, err := c.Async(ctx, op).Wait()
					errs = append(errs, err)
				}
				if err := errors.Join(errs...); err != nil {
					t.Fatal(err)
				}
				defer plan.Close()
				_, err := plan.Apply(ctx, progress.None)
				list, _, _ := c.GetACL(ctx, "/a")
				if !errors.Is(err, tt.want) || slices.Equal(list, zk.ReadACL) != (tt.want == nil) {
					t.Errorf("got %v, want %v; /a has the ACL %v", err, tt.want, list)
				}
			})
		})
	}
}

func TestBusyZnodeStopsNeitherACLsNorADeletion(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ctx, c := t.Context(), zktest.Start(t).Connect()
		flag, ignore := zk.CreateOp("/a/flag", nil, zk.OpenACL, 0), func(*Node) {}
		_, err1 := c.Multi(ctx, zk.CreateOp("/a", nil, zk.OpenACL, 0), flag)
		list := append(slices.Clone(zk.OpenACL), zk.ACL{Perms: zk.PermRead, Scheme: "ip", ID: "192.0.2.1"})
		acls, err2 := NewSetACLs(ctx, siteOf(t, c), "/a", list, false, ignore)
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(err)
		}
		defer acls.Close()
		_, err1 = c.Multi(ctx, zk.DeleteOp("/a/flag", 0), flag)
		_, err2 = acls.Apply(ctx, progress.None)
		deletion, err3 := NewDeletion(ctx, siteOf(t, c), []string{"/a"}, ignore)
		if err := errors.Join(err1, err2, err3); err != nil {
			t.Fatal(err)
		}
		defer deletion.Close()
		err1 = c.Delete(ctx, "/a/flag", 0)
		_, err2 = deletion.Apply(ctx, progress.None)
		_, exists, err3 := c.Exists(ctx, "/a")
		if err := errors.Join(err1, err2, err3); err != nil || exists {
			t.Errorf("/a exists: %t, %v", exists, err)
		}
	})
}
