// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"slices"
	"sync"
	"testing"

	"paddock/internal/ops/progress"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

// afterFirstWrite calls its function once, when the first transaction is confirmed.
type afterFirstWrite struct {
	progress.Reporter
	once func()
}

func (a afterFirstWrite) Add(int64) { a.once() }

// A znode that is gone grants nothing, so the copy has worked.
func TestZnodeDeletedBeforeItsACLIsNarrowed(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := zktest.Start(t).Connect()
		must(t, c.AddAuth(t.Context(), "digest", []byte("joe:secret")))
		noCreate := []zk.ACL{{Perms: proto.PermRead | proto.PermDelete, Scheme: "world", ID: "anyone"}}
		d := []Znode{{Path: "/a"}, {Path: "/a/gone", ACL: noCreate}, {Path: "/a/gone/child"},
			{Path: "/a/stays", ACL: zk.ReadACL}, {Path: "/a/stays/child"}}
		_, err := plan(t, c, d).Apply(t.Context(), afterFirstWrite{progress.None, sync.OnceFunc(func() {
			_, err := c.Multi(t.Context(), zk.DeleteOp("/a/gone/child", zk.AnyVersion), zk.DeleteOp("/a/gone", zk.AnyVersion))
			must(t, err)
		})})
		must(t, err)
		if acl, _, err := c.GetACL(t.Context(), "/a/stays"); !slices.Equal(acl, zk.ReadACL) {
			t.Errorf("ACL %v, %v", acl, err)
		}
	})
}
