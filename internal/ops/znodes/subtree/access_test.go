// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"testing"

	"paddock/internal/ops/progress"
	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest"
)

// The permission to delete a znode is in its parent's ACL.
func TestDeletionIsCheckedAgainstTheParent(t *testing.T) {
	noDelete := worldACL(zk.PermAll &^ zk.PermDelete)
	for name, tt := range map[string]struct {
		root          string
		parent, child []zk.ACL
		refused       bool
	}{
		"the root's parent forbids it":     {"/a/b", noDelete, zk.OpenACL, true},
		"a parent inside forbids it":       {"/a", noDelete, zk.OpenACL, true},
		"only the znode itself forbids it": {"/a/b", zk.OpenACL, noDelete, false},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				ctx, c := t.Context(), zktest.Start(t).Connect()
				_, err := c.Multi(ctx, zk.CreateOp("/a", nil, tt.parent, 0), zk.CreateOp("/a/b", nil, tt.child, 0))
				must(t, err)
				plan, planErr := NewDeletion(ctx, siteOf(t, c), []string{tt.root}, func(*Node) {})
				if planErr == nil {
					plan.Close()
				}
				_, deleteErr := DeleteAll(ctx, siteOf(t, c), tt.root, 1, progress.None, func(error) {})
				for _, err := range []error{planErr, deleteErr} {
					if _, refused := errors.AsType[*ForbiddenError](err); refused != tt.refused || !refused && err != nil {
						t.Errorf("got %v; want a refusal before the first write: %t", err, tt.refused)
					}
				}
				if _, stays, err := c.Exists(ctx, "/a/b"); stays != tt.refused || err != nil {
					t.Errorf("/a/b stays: %t, %v", stays, err)
				}
			})
		})
	}
}

// afterEachWrite calls its function whenever a transaction is confirmed.
type afterEachWrite struct {
	progress.Reporter
	call func()
}

func (a afterEachWrite) Add(int64) { a.call() }

// A stranger must not read the new value at any moment of a copy, nor after it.
func TestOverwrittenZnodeIsClosed(t *testing.T) {
	const secret = "secret"
	hash := sha1.Sum([]byte("ops:pw"))
	closed := []zk.ACL{{Perms: zk.PermAll, Scheme: "digest", ID: "ops:" + base64.StdEncoding.EncodeToString(hash[:])}}
	for name, tt := range map[string]struct {
		existing []zk.ACL
		source   []Znode
	}{
		"by the source's ACL": {zk.OpenACL, []Znode{{Path: "/a/b", Data: []byte(secret), ACL: closed}}},
		"by its own ACL":      {closed, []Znode{{Path: "/a/b", Data: []byte(secret), ACL: zk.OpenACL}}},
		"by a listed ancestor of the source": {zk.OpenACL, []Znode{{Path: "/a", ACL: closed, Listed: true},
			{Path: "/a/b", Data: []byte(secret), ACL: zk.OpenACL}}},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				ctx, server := t.Context(), zktest.Start(t)
				c, stranger := server.Connect(), server.Connect()
				must(t, c.AddAuth(ctx, "digest", []byte("ops:pw")))
				_, err := c.Multi(ctx, zk.CreateOp("/a", nil, zk.OpenACL, 0), zk.CreateOp("/a/b", nil, tt.existing, 0))
				must(t, err)
				_, err = plan(t, c, tt.source).Apply(ctx, afterEachWrite{progress.None, func() {
					if data, _, _ := stranger.Get(ctx, "/a/b"); string(data) == secret {
						t.Error("a stranger reads the new value during the copy")
					}
				}})
				must(t, err)
				if data, _, err := c.Get(ctx, "/a/b"); string(data) != secret {
					t.Errorf("the copy has %q, %v", data, err)
				}
				if _, _, err := stranger.Get(ctx, "/a/b"); !errors.Is(err, zk.ErrNoAuth) {
					t.Errorf("after the copy, a stranger gets %v", err)
				}
			})
		})
	}
}
