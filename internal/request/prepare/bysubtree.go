// SPDX-License-Identifier: Apache-2.0

package prepare

import (
	"strings"

	"paddock/internal/data/datalimit"
)

// This file counts what the transactions in flight add to each subtree, while memory is tight. Without it, a create
// that follows its delete at once would be refused, and many creates could regain the memory of one delete.

// countBySubtree makes inflight.bySubtree valid. It stays so until it is set to nil.
func (f *inflight) countBySubtree() {
	if f.bySubtree != nil {
		return
	}
	f.bySubtree = map[string]datalimit.Size{}
	for i := f.from; i < len(f.queue); i++ {
		f.count(&f.queue[i], f.queue[i].grown.held)
	}
}

// count adds to the subtrees of a touch. It is small, so that a write pays only a comparison while memory is plenty.
func (f *inflight) count(t *touch, change datalimit.Size) {
	if f.bySubtree != nil {
		f.addToSubtrees(t, change)
	}
}

// uncount takes back all that count has added for a touch.
func (f *inflight) uncount(t *touch) { f.count(t, datalimit.Size{}.Minus(t.grown.held)) }

func (f *inflight) addToSubtrees(t *touch, change datalimit.Size) {
	if change == (datalimit.Size{}) {
		return
	}
	if t.path == "" {
		t.path = strings.Clone(t.state.path) // which is part of a request, and may be reused once that is applied
	}
	f.addToSubtree("", change)
	for subtree := range datalimit.Levels(t.path) {
		f.addToSubtree(subtree, change)
	}
}

func (f *inflight) addToSubtree(subtree string, change datalimit.Size) {
	sum := f.bySubtree[subtree].Plus(change)
	if sum == (datalimit.Size{}) {
		delete(f.bySubtree, subtree)
	} else {
		f.bySubtree[subtree] = sum
	}
}
