// SPDX-License-Identifier: Apache-2.0

package tree

// Room is the space that names and data use, and its limit. A committed transaction cannot
// fail, so a leader checks Room before it proposes one that grows the tree.
//
// Used is the total size of the znodes' blocks. It depends only on the tree's contents, so
// all servers of an ensemble agree on it, and any leader rejects the same requests.
//
// Spans also hold free blocks, for which the limit has no margin. A server that runs out of regions below the limit puts further blocks on
// the heap, which costs only collector time. Three things are never rejected and overflow
// in the same way: another server's data that already exceeds the limit, the server's own
// additions such as quota usage, and membership changes.
//
// Every name takes at least 16 bytes, so the limit also keeps the number of znodes within
// the 2^31 that the index supports.
//
// If the system refuses more memory, the limit drops to the amount then in use. Deleting
// znodes frees space again.
type Room struct {
	Used, Limit int64 // in bytes, excluding blocks above 64 KiB, which are on the heap
	Short       bool  // the system refuses more memory
}

// Room returns the tree's current usage and limit.
func (v View) Room() Room {
	a := &v.t.arena
	r := Room{Used: a.small, Limit: int64(a.maxRegions) * regionBytes}
	if v.t.shortLimit > 0 {
		r.Limit, r.Short = min(r.Limit, v.t.shortLimit), true
	}
	return r
}

// Footprint estimates the memory of a tree with so many znodes, and bytes in their paths and data.
func Footprint(znodes int, bytes int64) int64 {
	return nodeBytes*int64(znodes) + bytes + bytes/8 // blocks are rounded up
}

// checkMemory updates shortLimit. A Writer calls it when it closes.
func (t *Tree) checkMemory() {
	if t.mem.short() {
		t.mem.prepare() // memory may be available again
	}
	if !t.mem.short() {
		t.shortLimit = 0
	} else if t.shortLimit == 0 {
		t.shortLimit = t.arena.small
	}
}

// Takes returns what a znode with n bytes of name and data adds to Room.Used. That is 0
// above 64 KiB.
func Takes(n int) int64 {
	if n > maxBlock {
		return 0
	}
	return int64(blockBytes(n))
}
