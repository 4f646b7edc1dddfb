// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"errors"
	"sync"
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

// The changes come after the first of the batches {5, 4}, {3, 2}, {1, 0} and {/a}.
func TestDeleteAllOfASubtreeInUse(t *testing.T) {
	create := func(path string) zk.Op { return zk.CreateOp(path, nil, zk.OpenACL, 0) }
	for name, tt := range map[string]struct {
		meanwhile         []zk.Op
		deleted, failures int
		want              error
	}{
		"a new value":                    {[]zk.Op{zk.SetOp("/a/0002", []byte("x"), 0)}, 7, 0, nil},
		"a znode that was created again": {[]zk.Op{zk.DeleteOp("/a/0002", 0), create("/a/0002")}, 7, 0, nil},
		"a new child":                    {[]zk.Op{create("/a/0002/new")}, 4, 2, ErrUndeleted},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				c := serverWith(t, family(6, 0))
				line := whileDeleting{Reporter: progress.None, once: sync.OnceFunc(func() {
					_, err := c.Multi(t.Context(), tt.meanwhile...)
					must(t, err)
				})}
				failures := 0
				deleted, err := DeleteAll(t.Context(), siteOf(t, c), "/a", 2, &line, func(error) { failures++ })
				if deleted != tt.deleted || failures != tt.failures || err != tt.want {
					t.Errorf("deleted %d, with %d failures: %v", deleted, failures, err)
				}
			})
		})
	}
}

// whileDeleting calls its function when the first deletion is confirmed.
type whileDeleting struct {
	progress.Reporter
	once    func()
	started bool
}

func (w *whileDeleting) Start(verb string, _ int64, _ string) { w.started = verb == "deleting" }

func (w *whileDeleting) Add(int64) {
	if w.started {
		w.once()
	}
}
