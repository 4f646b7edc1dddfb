// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"unsafe"

	"paddock/internal/data/change"
	"paddock/internal/data/tree"
	"paddock/internal/request/prepare"
	"paddock/proto"
)

// This file prefetches (warms) the znodes of a batch of requests, so that their CPU cache misses overlap.

// warmFrom is the tree size, in znodes, from which prefetching pays off for reads. Writes are always prefetched,
// because their other work evicts the tree from the cache.
const warmFrom = 50_000

// warm prefetches the znodes of the reads among the next tree.WarmMost frames.
func (c *Client) warm(v *viewer, frames []byte) {
	paths := make([][]byte, 0, tree.WarmMost)
	for n := 0; n < tree.WarmMost && len(frames) > 0; n++ {
		var frame []byte
		frame, frames = cutFrame(frames)
		if len(frame) < headerLen {
			break
		}
		path, entry := firstPath(frame[headerLen:]), lookup(opOf(frame))
		if path != nil && entry.paths == lookedUp && entry.kind == kindRead {
			paths = append(paths, path)
		}
	}
	if len(paths) > 1 && !c.srv.loading.Load() {
		if !v.open {
			defer v.close()
		}
		w := v.enter(c).Warmer()
		for _, path := range paths {
			w.Add(unsafe.String(&path[0], len(path)))
		}
		w.Flush()
	}
}

// warmWrites prefetches the znodes of writes that are about to be prepared.
func warmWrites(v tree.View, batch []*queuedRequest) {
	w := v.Warmer()
	for _, r := range batch {
		if r.write != nil && len(r.write.Steps) <= prepare.WarmSteps {
			r.write.Warm(&w)
		}
	}
	w.Flush()
}

// warmChanges prefetches the znodes of transactions that are about to be applied. It skips this server's own proposals,
// whose znodes the preparer has just read.
func warmChanges(v tree.View, items []committedTxn) {
	w := v.Warmer()
	for i := range items {
		t := &items[i].txn
		m, isMulti := t.Body.(*proto.MultiTxn)
		if items[i].proposedHere != nil || isMulti && len(m.Ops) > prepare.WarmSteps {
			continue
		}
		for c := range change.All(t) {
			if c.Op == change.Create {
				parent, _ := tree.Split(c.Path)
				w.Add(parent)
			}
			w.Add(c.Path)
		}
	}
	w.Flush()
}
