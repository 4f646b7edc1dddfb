// SPDX-License-Identifier: Apache-2.0

package visible_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"testing"
	"testing/synctest"

	"paddock/internal/data/change"
	"paddock/internal/data/tree"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/visible"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

var somePaths = []string{"/a", "/a/b", "/a/b/c", "/a/d", "/ab"}

// churn makes random changes of somePaths, one in each transaction. A stranger may read some.
func churn(t *testing.T, ann *zk.Client, seed uint64) {
	random, ctx := rand.New(rand.NewPCG(seed, 0)), t.Context()
	owner := zk.CreatorAllACL[0]
	lists := [][]zk.ACL{zk.OpenACL, zk.OpenACL, {owner}, {owner, zk.ReadACL[0]},
		{owner, {Perms: zk.PermWrite, Scheme: "world", ID: "anyone"}}, {owner, {Perms: zk.PermRead, Scheme: "ip", ID: "10.9.9.9"}}}
	for range 120 { // many of these fail, as on a missing parent
		at, list := somePaths[random.IntN(len(somePaths))], lists[random.IntN(len(lists))]
		switch random.IntN(6) {
		case 0, 1:
			ann.Create(ctx, at, nil, list, 0)
		case 2:
			ann.SetACL(ctx, at, list, zk.AnyVersion)
		case 3:
			ann.Delete(ctx, at, zk.AnyVersion)
		default:
			ann.Set(ctx, at, []byte("x"), zk.AnyVersion)
		}
		synctest.Wait() // for a snapshot
	}
}

// A chronicle has every change, and the znodes that a stranger could not read after each. It takes
// those from whole trees, as the first lists did, and shares no code with the guards.
type chronicle struct {
	changes []past.Change
	closed  []map[string]bool
}

func readChronicle(t *testing.T, files *past.Files) (c chronicle) {
	must(t, files.Changes(t.Context(), past.Query{}, func(next past.Change) error {
		c.changes = append(c.changes, next)
		return nil
	}, func(past.Gap) error { return nil }))
	for _, each := range c.changes {
		state, err := files.Tree(t.Context(), past.AtZxid(each.Zxid))
		must(t, err)
		closed := map[string]bool{}
		for _, at := range somePaths {
			z := state.Znode(at)
			closed[at] = z != nil && !new(subtree.Rights).Allow(z.ACL, zk.PermRead)
		}
		state.Close()
		c.closed = append(c.closed, closed)
	}
	return c
}

// endsClosed reports whether the znode is closed now, or was closed by a setACL from the change "from"
// on and then deleted, at or after the change i.
func (c chronicle) endsClosed(at string, from, i int) bool {
	set := false
	for j := from; j < len(c.changes); j++ {
		switch later := c.changes[j]; {
		case later.Path != at:
		case later.Op == change.SetACL:
			set = true
		case later.Op == change.Delete && set && j >= i && c.closed[j-1][at]:
			return true
		case later.Op == change.Delete:
			set = false
		}
	}
	return c.closed[len(c.closed)-1][at]
}

// shown returns the changes below root, from one on, that a stranger sees in a list and in a stream.
func (c chronicle) shown(root string, from int) (list, stream []proto.Zxid) {
	for i := from; i < len(c.changes); i++ {
		each := c.changes[i]
		closedBefore := c.closed[i-1][each.Path]
		refused := !tree.Contains(root, each.Path) || closedBefore && each.Op != change.SetACL
		for at := each.Path; at != "/" && tree.Contains(root, at); at = path.Dir(at) {
			refused = refused || c.closed[i][at] || c.endsClosed(at, from, i)
		}
		if !refused {
			stream = append(stream, each.Zxid)
		}
		if !refused && !closedBefore {
			list = append(list, each.Zxid)
		}
	}
	return list, stream
}

func zxidsOf(t *testing.T, scope *visible.Scope, b visible.Batch) (all []proto.Zxid) {
	must(t, scope.Steps(t.Context(), b, func(steps []visible.Step) error {
		for _, s := range steps {
			all = append(all, s.Zxid)
		}
		return nil
	}))
	return all
}

func TestListsAndStreamsShowWhatWholeTreesAllow(t *testing.T) {
	for seed := range uint64(3) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) { compareWithTrees(t, seed) })
		})
	}
}

func compareWithTrees(t *testing.T, seed uint64) {
	settings := map[string]string{"snapCount": "40", "digest.enabled": fmt.Sprint(seed%3 != 0)}
	server := zktest.Start(t, zktest.WithTempDir(), zktest.WithSettings(settings))
	ann, stranger, ctx := server.Connect(), server.Connect(), t.Context()
	must(t, ann.AddAuth(ctx, "digest", []byte("ann:secret")))
	open := func(context.Context) (*past.Files, error) { return past.Locate(server.DataDir()) }
	files, err := open(ctx)
	must(t, err)
	start := create(t, ann, "/a", "")
	follower := visible.Follow(ctx, files, start)
	must(t, follower.Advance(start))
	must(t, follower.Prepare())
	churn(t, ann, seed)
	end := ann.LastZxid()
	must(t, follower.Advance(end))

	c := readChronicle(t, files)
	for _, root := range []string{"/", "/a", "/a/b"} {
		for _, from := range []int{1, len(c.changes) / 2} {
			wantList, wantStream := c.shown(root, from)
			check := func(name string, got, want []proto.Zxid) {
				if !slices.Equal(got, want) {
					t.Errorf("%s of %s from change %d:\ngot  %v\nwant %v", name, root, from, got, want)
				}
			}
			since := c.changes[from].Zxid
			reader := new(visible.Archive).Reader(files, siteOf(t, stranger, subtree.Rights{}))
			q := past.Query{Path: root, Since: past.AtZxid(since)}
			page, err := reader.List(ctx, q, visible.Filter{}, visible.Limits{Changes: 1000, Transactions: 1000})
			must(t, err)
			var listed []proto.Zxid
			for _, e := range slices.Backward(page.Entries) {
				listed = append(listed, e.Zxid)
			}
			check("the list", listed, wantList)

			scope := visible.NewScope(stranger, subtree.Rights{}, nil, root, true)
			replayed, err := visible.NewReplayer(ctx, open).Read(ctx, scope, since-1, end)
			must(t, err)
			check("the replay", zxidsOf(t, scope, replayed), wantStream)
			remembered, _ := follower.Recent(scope, since-1)
			check("the memory", zxidsOf(t, scope, remembered), wantStream)
		}
	}
}

func TestFollowerAnswersOnlyWithAllChanges(t *testing.T) {
	visible.LimitRecent(t, 2000)
	testnet.Bubble(t, func(t *testing.T) {
		server := zktest.Start(t, zktest.WithTempDir())
		c := server.Connect()
		start := create(t, c, "/a", "")
		files, err := past.Locate(server.DataDir())
		must(t, err)
		f := visible.Follow(t.Context(), files, start)
		must(t, f.Advance(start))
		must(t, f.Prepare())
		for range 20 { // three changes each, so that the memory can end inside a transaction
			set := zk.SetOp("/a", nil, zk.AnyVersion)
			_, err := c.Multi(t.Context(), set, set, set)
			must(t, err)
		}
		end := c.LastZxid()
		must(t, f.Advance(end))
		scope := visible.NewScope(c, subtree.Rights{}, nil, "/a", false)
		for since := start - 1; since <= end+1; since++ {
			b, ok := f.Recent(scope, since)
			mustKnow, mayKnow := since == end || since == end-1, since <= end && since > start
			if ok && !mayKnow || !ok && mustKnow {
				t.Errorf("after %s of %s, the follower answers: %v", since, end, ok)
			}
			if n := len(zxidsOf(t, scope, b)); ok && (n != 3*int(end-since) || b.UpTo != end) {
				t.Errorf("after %s: %d changes up to %s", since, n, b.UpTo)
			}
		}
	})
}
