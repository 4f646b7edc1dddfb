// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"strings"

	"paddock/proto"
)

// ACLs are on Go's heap, where one list keeps the pages of its deleted neighbours resident. So compaction
// copies the lists of a group of ids into two new allocations, and the collector frees the old pages.

const (
	aclGroup  = 256      // ids
	mostSmall = 32 << 10 // a list with a longer key has pages of its own
)

// aclWaste counts the bytes of the lists that were dropped since their group was last packed.
type aclWaste struct {
	groups []int64
	total  int64
	turn   int // the group that was last packed
}

func (w *aclWaste) add(id aclID, bytes int64) {
	group := int(id / aclGroup)
	for len(w.groups) <= group {
		w.groups = append(w.groups, 0)
	}
	w.groups[group] += bytes
	w.total += bytes
}

// sparse allows more waste than an arena does, since a group is copied whole to free a part.
func (a *acls) sparse() bool { return a.waste.total > keptEmpty+a.bytes/8 }

// compact packs one group if the lists are sparse, and reports whether it has.
func (a *acls) compact() bool {
	if !a.sparse() {
		return false
	}
	w := &a.waste
	for w.groups[w.turn] == 0 {
		w.turn = (w.turn + 1) % len(w.groups)
	}
	w.total -= w.groups[w.turn]
	w.groups[w.turn] = 0
	a.pack(w.turn*aclGroup, min((w.turn+1)*aclGroup, len(a.lists)))
	w.turn = (w.turn + 1) % len(w.groups)
	return true
}

// pack copies the lists with the ids from first to before end. Whoever has an old list can go on reading it.
func (a *acls) pack(first, end int) {
	var ids []aclID
	entries, keyBytes := 0, 0
	for id := first; id < end; id++ {
		if e := &a.lists[id]; aclID(id) != openACL && e.refs > 0 && len(e.key) <= mostSmall {
			ids = append(ids, aclID(id))
			entries += len(e.list)
			keyBytes += len(e.key)
		}
	}
	all := make([]proto.ACL, 0, entries)
	var text strings.Builder
	text.Grow(2 * keyBytes)
	clone := func(s string) string {
		text.WriteString(s)
		return text.String()[text.Len()-len(s):]
	}
	for _, id := range ids {
		e, start := &a.lists[id], len(all)
		for _, entry := range e.list {
			all = append(all, proto.ACL{Perms: entry.Perms, Scheme: clone(entry.Scheme), ID: clone(entry.ID)})
		}
		delete(a.byKey, e.key)
		e.list, e.key = all[start:len(all):len(all)], clone(e.key)
		a.byKey[e.key] = id
	}
}
