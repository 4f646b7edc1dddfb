// SPDX-License-Identifier: Apache-2.0

package tree

import "unsafe"

// The data limit counts live znodes, so the memory of deleted ones must go back to the system. Otherwise it
// would still be resident when a leak of another size or kind takes as much again. Empty spans and slabs
// go back as they are, and compact.go empties the sparse ones.

// keptEmpty is how many bytes of empty spans and slabs stay resident, since a busy tree soon needs them again.
const keptEmpty = 4 << 20

// Trim returns the memory of deleted znodes to the system. It does not wait for a tree that has little of it.
func (t *Tree) Trim() {
	for more := true; more && t.mayShrink.Load(); {
		w := t.Write(nil)
		more = t.shrink()
		t.settled = t.resident()
		w.Close()
	}
}

// offsetGrowth returns as much memory as the last transaction has taken, if there is any to return. Trim
// alone would not do: clients can fill the memory before its next call, and so can the replay of a log.
func (t *Tree) offsetGrowth() {
	for t.resident() > t.settled && t.shrink() {
	}
	t.settled = t.resident()
}

// resident returns the bytes of the spans, slabs, large blocks and ACLs.
func (t *Tree) resident() int64 {
	slabs := len(t.nodes.chunks) - len(t.nodes.untouched)
	return int64(t.arena.resident)*spanBytes + int64(slabs)*slabBytes + t.arena.heap + t.acls.bytes + t.acls.waste.total
}

// shrink returns or empties one span, slab or group of ACLs, and reports whether it has found any.
func (t *Tree) shrink() bool {
	if t.countEmpty() > keptEmpty {
		return t.arena.trim() || t.nodes.trim()
	}
	return t.compact() || t.acls.compact()
}

// countEmpty returns the resident bytes of empty spans and slabs.
func (t *Tree) countEmpty() int64 {
	return int64(t.arena.numEmpty)*spanBytes + int64(len(t.nodes.empty))*slabBytes
}

// trim returns one empty span to the system, and reports whether there was any.
func (a *arena) trim() bool {
	i := a.empty
	if i == 0 {
		return false
	}
	a.unlink(&a.empty, i)
	a.numEmpty--
	a.resident--
	a.link(&a.untouched, i)
	a.mem.discard(a.at(ref(i << spanShift))[:spanBytes])
	return true
}

// trim returns one empty slab to the system, and reports whether there was any. Its nodes then read as
// zeros, which are those of a znode that is not live.
func (s *slabs) trim() bool {
	if len(s.empty) == 0 {
		return false
	}
	i := pop(&s.empty)
	s.untouched = append(s.untouched, i)
	s.mem.discard(unsafe.Slice((*byte)(unsafe.Pointer(&s.chunks[i][0])), slabBytes))
	return true
}
