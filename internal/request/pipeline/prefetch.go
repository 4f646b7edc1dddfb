// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"unsafe"

	"paddock/internal/data/change"
	"paddock/internal/data/tree"
	"paddock/internal/request/prepare"
	"paddock/proto"
)

// The functions of this file prefetch the znodes of requests that come together, so that their
// lookups wait for memory together and not one after the other.

// warmFrom is the number of znodes from which reads find too few of them in a processor's cache.
// Writes use so much other memory that they gain in a smaller tree too.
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
		if path, entry := firstPath(frame[headerLen:]), lookup(opOf(frame)); path != nil && entry.paths == lookedUp && entry.kind == kindRead {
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

// warmChanges prefetches the znodes of other servers' transactions that are about to be applied. Those
// of this server's own were fetched for the preparer a moment ago.
func warmChanges(v tree.View, items []committedTxn) {
	w := v.Warmer()
	for i := range items {
		t := &items[i].txn
		m, isMulti := t.Body.(*proto.MultiTxn)
		if items[i].own != nil || isMulti && len(m.Ops) > prepare.WarmSteps {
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
