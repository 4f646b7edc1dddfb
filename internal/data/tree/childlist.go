// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"sync"
	"weak"
)

// A ChildList is the encoded list of a znode's children, shared by the reads between two changes of that list.
type ChildList struct {
	parent Ref
	size   int64

	once    sync.Once
	encoded []byte
}

// childLists has an entry for each znode whose list SharedChildren has seen since it last changed. The writer removes
// the entry whenever it changes the list or frees the Ref, so an entry is never stale. It compares neither zxids nor
// stats, which a restore can repeat.
//
// A zero pointer stands for a list that had only one reader, or was collected. The pointers are weak, so the entries
// keep no list in memory.
type childLists struct {
	mu       sync.Mutex // serializes readers; the writer holds the tree's write lock instead
	byParent map[Ref]weak.Pointer[ChildList]
}

// forget must be called when the children of r change, or r is freed.
func (l *childLists) forget(r Ref) { delete(l.byParent, r) }

// SharedChildren returns the list of r's children as of v. It returns nil for the first read after a change, because
// a list with one reader is cheaper to encode into a reused buffer. Use it only for long lists: each takes an entry.
func (v View) SharedChildren(r Ref) *ChildList {
	l := &v.t.lists
	l.mu.Lock()
	defer l.mu.Unlock()
	entry, seen := l.byParent[r]
	if !seen {
		l.byParent[r] = weak.Pointer[ChildList]{}
		return nil
	}
	list := entry.Value()
	if list == nil {
		list = &ChildList{parent: r, size: v.ChildrenBytes(r)}
		l.byParent[r] = weak.Make(list)
	}
	return list
}

// Encoded returns what AppendChildren appends, or nil if the tree was reloaded first. The caller must not modify it.
// lv must be a long view of the view that returned l. The first caller encodes the list while the others wait, so the
// caller must not hold a view.
func (l *ChildList) Encoded(lv *LongView) (list []byte, first bool) {
	l.once.Do(func() {
		first = true
		encoded, ok := lv.AppendChildren(make([]byte, 0, l.size), l.parent)
		if ok {
			l.encoded = encoded
		}
	})
	return l.encoded, first
}
