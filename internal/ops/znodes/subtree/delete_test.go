// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"errors"
	"testing"

	"paddock/internal/ops/progress"
	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest"
)

func TestDeletionTakesOnlyWhatItListed(t *testing.T) {
	create := func(path string) zk.Op { return zk.CreateOp(path, nil, zk.OpenACL, 0) }
	for name, tt := range map[string]struct {
		more      int // children of /a/b
		meanwhile []zk.Op
		done      int
		want      error
	}{
		"a new value":                     {0, []zk.Op{zk.SetOp("/a/b", []byte("x"), 0)}, 2, nil},
		"a new child":                     {0, []zk.Op{create("/a/new")}, 0, zk.ErrNotEmpty},
		"a znode that was created again":  {0, []zk.Op{zk.DeleteOp("/a/b", 0), create("/a/b")}, 0, ErrReplaced},
		"a new child in a large deletion": {maxZnodes, []zk.Op{create("/a/new")}, maxZnodes, zk.ErrNotEmpty},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				ctx, c := t.Context(), zktest.Start(t).Connect()
				ops := []zk.Op{create("/a"), create("/a/b")}
				for range tt.more {
					ops = append(ops, zk.CreateOp("/a/b/", nil, zk.OpenACL, zk.Sequential))
				}
				_, err1 := c.Multi(ctx, ops...)
				plan, err2 := NewDeletion(ctx, siteOf(t, c), []string{"/a"}, func(*Node) {})
				_, err3 := c.Multi(ctx, tt.meanwhile...)
				if err := errors.Join(err1, err2, err3); err != nil {
					t.Fatal(err)
				}
				defer plan.Close()
				done, err := plan.Apply(ctx, progress.None)
				if _, stays, _ := c.Exists(ctx, "/a/b"); done != tt.done || !errors.Is(err, tt.want) || Overtaken(err) != stays {
					t.Errorf("deleted %d: %v; /a/b stays: %t", done, err, stays)
				}
			})
		})
	}
}
