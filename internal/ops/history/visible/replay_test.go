// SPDX-License-Identifier: Apache-2.0

package visible_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/visible"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func create(t *testing.T, c *zk.Client, path, value string) proto.Zxid {
	t.Helper()
	_, err := c.Create(t.Context(), path, []byte(value), zk.OpenACL, 0)
	must(t, err)
	return c.LastZxid()
}

func pathsOf(ctx context.Context, scope *visible.Scope, b visible.Batch) (paths []string, err error) {
	err = scope.Steps(ctx, b, func(steps []visible.Step) error {
		for _, s := range steps {
			paths = append(paths, s.Path)
		}
		return nil
	})
	return paths, err
}

func TestCallersShareAPassButNoFailure(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		server := zktest.Start(t, zktest.WithTempDir(), zktest.WithSetting("snapCount", "20"))
		c := server.Connect()
		tooOld := create(t, c, "/old", "")
		for i := range 50 {
			create(t, c, fmt.Sprint("/old/", i), "")
			synctest.Wait() // for a snapshot
		}
		must(t, os.Remove(filepath.Join(server.DataDir(), "version-2", "log.1")))
		const callers = 50
		created := make([]proto.Zxid, callers)
		for i := range created {
			created[i] = create(t, c, fmt.Sprint("/n", i), "")
		}
		until := created[callers-1]

		var passes atomic.Int32
		gate := make(chan struct{})
		r := visible.NewReplayer(t.Context(), func(context.Context) (*past.Files, error) {
			passes.Add(1)
			<-gate
			return past.Locate(server.DataDir())
		})
		var all sync.WaitGroup
		read := func(path string, since proto.Zxid, want string, wantErr error) {
			all.Go(func() {
				scope := visible.NewScope(c, subtree.Rights{}, nil, path, false)
				batch, err := r.Read(t.Context(), scope, since, until)
				if !errors.Is(err, wantErr) {
					t.Errorf("%s after %s: got %v, want %v", path, since, err, wantErr)
				}
				if err != nil {
					return
				}
				paths, err := pathsOf(t.Context(), scope, batch)
				if got := strings.Join(paths, " "); got != want || err != nil || batch.UpTo != until || batch.Cut {
					t.Errorf("%s after %s: got %q up to %s, %v; want %q", path, since, got, batch.UpTo, err, want)
				}
			})
		}
		read("/n0", until, "", nil)
		synctest.Wait() // the others arrive during its pass
		read("/n0", tooOld, "", past.ErrNotCovered)
		for i, z := range created {
			path := fmt.Sprint("/n", i)
			read(path, z-1, path, nil)
			read(path, z, "", nil)
		}
		synctest.Wait()
		close(gate)
		all.Wait()
		if n := passes.Load(); n != 3 {
			t.Errorf("%d passes, want the first caller's, one that meets the gap, and one after the gap", n)
		}
	})
}

func TestFullPassIsContinued(t *testing.T) {
	visible.LimitPasses(t, 1500)
	testnet.Bubble(t, func(t *testing.T) {
		server := zktest.Start(t, zktest.WithTempDir())
		c := server.Connect()
		since := create(t, c, "/a", "")
		for i := range 5 {
			create(t, c, fmt.Sprint("/a/", i), strings.Repeat("x", 1000))
		}
		r := visible.NewReplayer(t.Context(), func(context.Context) (*past.Files, error) { return past.Locate(server.DataDir()) })
		scope := visible.NewScope(c, subtree.Rights{}, nil, "/a", true)
		for _, want := range []string{"[/a/0 /a/1] true", "[/a/2 /a/3] true", "[/a/4] false"} {
			batch, err := r.Read(t.Context(), scope, since, c.LastZxid())
			must(t, err)
			paths, err := pathsOf(t.Context(), scope, batch)
			if got := fmt.Sprint(paths, batch.Cut); got != want || err != nil {
				t.Fatalf("got %s, %v; want %s", got, err, want)
			}
			since = batch.UpTo
		}
	})
}

func TestSubscriptionThatNobodyReadsIsCut(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		server := zktest.Start(t, zktest.WithTempDir())
		c := server.Connect()
		start := create(t, c, "/a", "")
		files, err := past.Locate(server.DataDir())
		must(t, err)
		f := visible.Follow(t.Context(), files, start)
		must(t, f.Advance(start))
		must(t, f.Prepare())
		scope := visible.NewScope(c, subtree.Rights{}, nil, "/a", true)
		paused, quick := f.Subscribe(scope), f.Subscribe(scope)
		defer paused.Close()
		defer quick.Close()
		var created []proto.Zxid
		for i := range 7 {
			z := create(t, c, fmt.Sprint("/a/", i), strings.Repeat("x", 1_000_000))
			created = append(created, z)
			must(t, f.Advance(z))
			if b := quick.Take(); b.Cut || b.UpTo != z {
				t.Fatalf("the quick subscription is at %s, want %s; cut: %v", b.UpTo, z, b.Cut)
			}
		}
		b := paused.Take()
		paths, err := pathsOf(t.Context(), scope, b)
		if !b.Cut || b.UpTo != created[4] || len(paths) != 5 || err != nil {
			t.Errorf("got %q up to %s, %v; cut: %v; want five changes and a cut", paths, b.UpTo, err, b.Cut)
		}
	})
}
