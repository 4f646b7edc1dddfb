// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"bytes"
	"cmp"
	"path"
	"slices"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/proto"
)

// changes is a sample of a tree: the znodes that changed last. It can prove that another tree
// does not continue the same history, when the first is no longer in memory.
type changes struct {
	last   proto.Zxid // of the tree
	znodes []change
}

type change struct {
	path string
	proto.StatPersisted
}

func changedAt(st *proto.StatPersisted) proto.Zxid { return max(st.Mzxid, st.Pzxid) }

const sampled = 1000

func sampleChanges(t *tree.Tree) (c changes) {
	snap := t.Snapshot()
	defer snap.Close()
	c.last = snap.Zxid
	floor := proto.Zxid(0)
	snap.Nodes(func(p, _ []byte, _ int64, st *proto.StatPersisted) error {
		// Those below /zookeeper change without transactions, and a fuzzy tree shows later ones.
		if z := changedAt(st); z <= floor || z > c.last || bytes.HasPrefix(p, []byte("/zookeeper/")) {
			return nil
		}
		if c.znodes = append(c.znodes, change{cmp.Or(string(p), "/"), *st}); len(c.znodes) == 2*sampled {
			slices.SortFunc(c.znodes, func(a, b change) int { return cmp.Compare(changedAt(&b.StatPersisted), changedAt(&a.StatPersisted)) })
			c.znodes, floor = c.znodes[:sampled], changedAt(&c.znodes[sampled].StatPersisted)
		}
		return nil
	})
	return c
}

// firstMissing returns the earliest transaction of the sample that t certainly lacks, or
// storage.Latest. In one history the zxids and versions of a znode only rise, and a znode that is
// deleted raises those of its parent.
func (c changes) firstMissing(t *tree.Tree) proto.Zxid {
	v := t.View(0)
	defer v.Close()
	first := storage.Latest
	for _, was := range c.znodes {
		r := v.Find(was.path)
		if r == 0 {
			if parent := v.Find(path.Dir(was.path)); parent != 0 && v.Persisted(parent).Pzxid < was.Czxid {
				first = min(first, was.Czxid)
			}
			continue
		}
		switch is := v.Persisted(r); {
		case is.Czxid > c.last: // it was deleted and created again
		case is.Czxid != was.Czxid:
			first = min(first, max(was.Czxid, 1))
		case is.Mzxid < was.Mzxid || is.Version < was.Version:
			first = min(first, max(was.Mzxid, 1))
		case is.Pzxid < was.Pzxid || is.Cversion < was.Cversion:
			first = min(first, max(was.Pzxid, 1))
		}
	}
	return first
}
