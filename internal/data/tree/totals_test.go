// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"testing"
	"unsafe"
)

// TestTotals compares the totals of each znode with a walk of its subtree.
func TestTotals(t *testing.T) {
	tr, h := New(), newHistory(11, 6, 3)
	defer tr.Close()
	for range 1000 {
		applyAll(tr, h.settled(150))
		tr.walk(rootRef, func(r Ref) {
			var want Track
			tr.walk(r, func(k Ref) {
				want.Count++
				want.Bytes += int64(len(tr.data(tr.nodes.node(k))))
			})
			if got := tr.usage(tr.path(r)); got.String() != want.String() {
				t.Fatalf("%s at %s: %v, want %v", tr.path(r), tr.zxid, got, want)
			}
		})
	}
}

func TestTotalsAbove4GiB(t *testing.T) {
	var n node
	n.totalData.add(600 << 30)
	n.totalData.add(-1)
	if got := n.totalData.get(); got != 600<<30-1 || unsafe.Sizeof(n) != 128 {
		t.Errorf("a node of %d bytes holds %d", unsafe.Sizeof(n), got)
	}
}
