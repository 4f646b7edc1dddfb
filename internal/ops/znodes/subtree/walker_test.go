// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"paddock/internal/data/tree"
	"paddock/internal/test/testnet"
)

// Reading ahead must change neither the order of the visits nor the effect of pruning.
func TestWalkVisitsInOrderAndPrunes(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		random := rand.New(rand.NewPCG(1, 2))
		znodes := []Znode{{Path: "/a"}}
		for i := range 2 * horizon {
			parent := znodes[random.IntN(1+random.IntN(len(znodes)))].Path
			znodes = append(znodes, Znode{Path: fmt.Sprint(parent, "/", i)})
		}
		c := serverWith(t, znodes)
		slices.SortFunc(znodes, func(a, b Znode) int { return tree.ComparePaths(a.Path, b.Path) })
		isPruned := func(path string) bool { return crc32.ChecksumIEEE([]byte(path))%9 == 0 }
		var want []string
		pruned := "/none"
		for _, z := range znodes {
			switch {
			case tree.Contains(pruned, z.Path):
			case isPruned(z.Path):
				pruned = z.Path
			default:
				want = append(want, z.Path)
			}
		}
		for _, r := range []Reading{{}, {Data: true, ACL: true}} {
			var got []string
			must(t, Walk(t.Context(), c, "/a", r, func(n *Node) error {
				if n.Depth != strings.Count(n.Path, "/")-1 {
					t.Errorf("%s has depth %d", n.Path, n.Depth)
				}
				got = append(got, n.Path)
				n.Children = slices.DeleteFunc(n.Children, func(name string) bool { return isPruned(Join(n.Path, name)) })
				return nil
			}))
			if len(want) < horizon/2 || !slices.Equal(got, want) {
				t.Errorf("%+v: %d visits, want %d", r, len(got), len(want))
			}
		}
	})
}
