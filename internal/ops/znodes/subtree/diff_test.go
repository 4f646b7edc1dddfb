// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"paddock/internal/data/tree"
	"paddock/internal/ops/progress"
	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest"
)

// The names sort differently as paths and as strings. The ACLs all allow the test's writes.
var (
	randomNames  = []string{"a", "a-", "a.b", "b", "b0", "é"}
	randomValues = [][]byte{nil, {}, []byte("x"), []byte("x\n"), {0xff}, make([]byte, 2*keptData)}
	randomACLs   = [][]zk.ACL{
		zk.OpenACL,
		{{Perms: zk.PermAll, Scheme: "ip", ID: "127.0.0.1"}},
		{{Perms: zk.PermAll, Scheme: "ip", ID: "127.0.0.0/8"}, zk.ReadACL[0]},
	}
)

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

func randomTree(random *rand.Rand, root string) (znodes []Znode) {
	for path := root; len(znodes) < 25; path = Join(pick(random, znodes).Path, pick(random, randomNames)) {
		if !slices.ContainsFunc(znodes, func(z Znode) bool { return z.Path == path }) {
			znodes = append(znodes, Znode{Path: path, Data: pick(random, randomValues), ACL: pick(random, randomACLs)})
		}
	}
	slices.SortFunc(znodes, func(a, b Znode) int { return tree.ComparePaths(a.Path, b.Path) })
	return znodes
}

// After a pruning import, Diff reports only what the import keeps on purpose, and then each single edit.
func TestDiffAfterPrune(t *testing.T) {
	for seed := range uint64(25) {
		testnet.Bubble(t, func(t *testing.T) {
			ctx, random, c := t.Context(), rand.New(rand.NewPCG(seed, 0)), zktest.Start(t).Connect()
			live, file := randomTree(random, "/live"), randomTree(random, "/file")
			d := dumpOf(t, file)
			liveACLs, wanted := map[string][]zk.ACL{}, map[string]bool{}
			for _, z := range live {
				_, err := c.Create(ctx, z.Path, z.Data, z.ACL, 0)
				must(t, err)
				liveACLs[z.Path] = z.ACL
			}
			var kept []string
			for _, z := range file {
				at := d.rebase(z.Path, "/live")
				wanted[at] = true
				if before := liveACLs[at]; before != nil && isOpen(z.ACL) && !isOpen(before) {
					kept = append(kept, "changed "+at)
				}
			}
			owner := pick(random, live).Path
			_, err := c.Create(ctx, owner+"/ephemeral", nil, zk.OpenACL, zk.Ephemeral)
			must(t, err)
			for at := owner; !wanted[at]; at = parentOf(at) {
				kept = append(kept, "surplus "+at)
			}
			expect := func(what string, want ...string) {
				t.Helper()
				var got []string
				must(t, Diff(ctx, siteOf(t, c), d, "/live", true, progress.None, func(diff *Difference) error {
					got = append(got, fmt.Sprint(diff.Kind, " ", diff.Path))
					if diff.Data && SameData(diff.LiveData, diff.WantData) {
						t.Errorf("seed %d: the values of %s are reported as equal", seed, diff.Path)
					}
					return nil
				}))
				slices.Sort(got)
				if want = slices.Sorted(slices.Values(want)); !slices.Equal(got, want) {
					t.Fatalf("seed %d, %s: got %q, want %q", seed, what, got, want)
				}
			}
			deploy := func() {
				opt := CopyOptions{Policy: Overwrite, Prune: true}
				p, err := NewCopy(ctx, siteOf(t, c), d, "/live", opt, progress.None)
				must(t, err)
				defer p.Close()
				_, err = p.Apply(ctx, progress.None)
				must(t, err)
			}
			deploy()
			expect("after the import", kept...)

			must(t, c.Delete(ctx, owner+"/ephemeral", 0))
			for _, z := range file {
				_, err := c.SetACL(ctx, d.rebase(z.Path, "/live"), z.ACL, zk.AnyVersion)
				must(t, err)
			}
			deploy()
			expect("after the second import")
			for i, z := range file {
				at := d.rebase(z.Path, "/live")
				edit := func(do, undo zk.Op, want string) {
					t.Helper()
					_, err := c.Async(ctx, do).Wait()
					must(t, err)
					expect("an edit", want)
					_, err = c.Async(ctx, undo).Wait()
					must(t, err)
				}
				data, list := pick(random, randomValues), pick(random, randomACLs)
				switch random.IntN(3) {
				case 0:
					edit(zk.CreateOp(at+"/a+", nil, list, 0), zk.DeleteOp(at+"/a+", 0), "surplus "+at+"/a+")
				case 1:
					if !SameData(data, z.Data) {
						edit(zk.SetOp(at, data, zk.AnyVersion), zk.SetOp(at, z.Data, zk.AnyVersion), "changed "+at)
					}
					if !slices.Equal(list, z.ACL) {
						edit(zk.SetACLOp(at, list, zk.AnyVersion), zk.SetACLOp(at, z.ACL, zk.AnyVersion), "changed "+at)
					}
				default:
					if d.children[i] == 0 {
						edit(zk.DeleteOp(at, zk.AnyVersion), zk.CreateOp(at, z.Data, z.ACL, 0), "missing "+at)
					}
				}
			}
			expect("after the edits are undone")
		})
	}
}

func TestPruneComesLastAndChecksVersions(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ctx, c := t.Context(), serverWith(t, []Znode{{Path: "/a"}, {Path: "/a/0"}})
		d := dumpOf(t, append(family(maxZnodes, 0), Znode{Path: "/a/z"}))
		p, err := NewCopy(ctx, siteOf(t, c), d, "/a", CopyOptions{Prune: true}, progress.None)
		must(t, err)
		defer p.Close()
		_, err = c.Set(ctx, "/a/0", []byte("in use"), 0)
		must(t, err)
		done, err := p.Apply(ctx, progress.None)
		if _, stays, _ := c.Exists(ctx, "/a/0"); done != maxZnodes || !Overtaken(err) || !stays {
			t.Errorf("%d changes, %v; the changed znode stays: %t", done, err, stays)
		}
	})
}
