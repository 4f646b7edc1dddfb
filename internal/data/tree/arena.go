// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"encoding/binary"
	"math/bits"
	"runtime"
	"unsafe"

	"paddock/internal/sys/memlimit"
)

// An arena holds the names and data of znodes in memory that the garbage collector neither
// scans nor counts. It consists of 1 MiB regions of eight spans each. A span holds blocks
// of one size class, and can change its class when it is empty. Classes are 16 bytes apart
// up to 256 bytes, and at most 12.5% apart above. Blocks larger than maxBlock are on the
// heap, as are all new blocks once the regions run out (see Room). A tree of NewOnHeap has
// no regions.
//
// The bytes method needs the tree's read lock. All others need the write lock.
type arena struct {
	mem        *memory
	maxRegions int // limit on len(regions)
	regions    [][]byte
	spans      []span             // eight per region; span 0 is unused, so that 0 means none
	partial    [classCount]uint32 // head of each class's list of spans with a free block
	classes    [classCount]classUse
	sparse     bool     // a class may be sparse
	resident   int      // spans that are not untouched
	draining   int      // spans that wait for their last blocks to be released
	empty      uint32   // head of the list of resident spans that have no class
	numEmpty   int      // its length
	untouched  uint32   // head of the list of the other spans that have no class
	large      [][]byte // blocks above maxBlock, by slot
	slots      []uint32 // free slots of large
	used       int64    // bytes in live blocks, rounded to their class
	heap       int64    // the part of used that is in large
	small      int64    // the part of used in blocks up to maxBlock, on the heap or not
	garbage    int64    // bytes released from large since the last forced collection
}

// span is the state of 128 KiB. All sizes are in units.
type span struct {
	size       uint32 // of a block
	fresh      uint32 // offset of the first block never allocated in this class
	live       uint32 // blocks in use
	free       ref    // head of the free list, linked through each block's first 4 bytes
	prev, next uint32 // links in one of the arena's lists
	draining   bool   // it is in no list, and gives out no more blocks
	owners     []Ref  // the znode that was last given each block
}

func (s *span) full() bool { return int(s.live) == len(s.owners) }

// classUse counts the blocks in the spans of one class, except for those that drain.
type classUse struct{ live, free int }

// A ref identifies a block: the region in the high bits, and the offset in units in the
// low 16. Zero means none.
type ref uint32

// minGarbage is how many bytes of released large blocks justify a forced collection. GOGC
// is set for a small heap: on its own, the collector would wait until the garbage is
// several times the live data.
const minGarbage = 64 << 20

const (
	regionBytes = 1 << 20
	spanBytes   = 128 << 10
	unit        = 16
	unitsShift  = 16 // units per region, as a power of two
	spanShift   = 13 // units per span
	maxBlock    = 64 << 10
	largeBit    = ref(1) << 31
	classCount  = 16 + 8*8 // 16..256 by 16, then 8 steps in each doubling up to 64 KiB
)

// newArena returns an arena of at most limit bytes, or as many as a ref can address.
func newArena(mem *memory, limit int64) arena {
	return arena{mem: mem, maxRegions: int(min(limit/regionBytes, 1<<15))}
}

// class returns the size class of n bytes, 0 < n <= maxBlock.
func class(n int) int {
	if n <= 256 {
		return (n+15)/16 - 1
	}
	p := bits.Len(uint(n-1)) - 1 // 2^p < n <= 2^(p+1), p >= 8
	step := 1 << (p - 3)
	return 16 + (p-8)*8 + (n-1-1<<p)/step
}

// classBytes is the size of class c's blocks, a multiple of 16.
func classBytes(c int) int {
	if c < 16 {
		return (c + 1) * 16
	}
	p := 8 + (c-16)/8
	return 1<<p + ((c-16)%8+1)<<(p-3)
}

// A span of blocks up to maxOwnersInSpan bytes ends with their owners. Larger blocks might lose half of the span
// to that table, so their few owners are on the heap.
const (
	maxOwnersInSpan = 1 << 10
	ownerBytes      = int(unsafe.Sizeof(Ref(0)))
)

// spanBlocks has the number of blocks in a span of each class, and blockShares each block's part of the span.
var spanBlocks, blockShares = func() (blocks, shares [classCount]int) {
	for c := range classCount {
		size := classBytes(c)
		if size <= maxOwnersInSpan {
			size += ownerBytes
		}
		blocks[c] = spanBytes / size
		shares[c] = spanBytes / blocks[c]
	}
	return blocks, shares
}()

// blockBytes returns the size of the block that holds n bytes.
func blockBytes(n int) int {
	if n == 0 || n > maxBlock {
		return n
	}
	return classBytes(class(n))
}

// alloc returns a block of at least n bytes for a znode.
func (a *arena) alloc(n int, owner Ref) ref {
	if n == 0 {
		return 0
	}
	if n > maxBlock {
		return a.allocLarge(n)
	}
	c := class(n)
	a.small += int64(classBytes(c))
	i := a.partial[c]
	if i == 0 {
		if i = a.newSpan(c); i == 0 {
			return a.allocLarge(classBytes(c))
		}
	}
	s := &a.spans[i]
	r := s.free
	if r != 0 {
		s.free = ref(binary.LittleEndian.Uint32(a.at(r)))
	} else {
		r = ref(i<<spanShift | s.fresh)
		s.fresh += s.size
	}
	s.live++
	a.classes[c].live++
	a.classes[c].free--
	a.setOwner(r, owner)
	if s.full() {
		a.unlink(&a.partial[c], i)
	}
	a.used += int64(s.size) * unit
	return r
}

// setOwner records the znode of a block, so that compaction can move the block.
func (a *arena) setOwner(r ref, owner Ref) {
	if r != 0 && r&largeBit == 0 {
		s := &a.spans[r>>spanShift]
		s.owners[uint32(r&(1<<spanShift-1))/s.size] = owner
	}
}

// newSpan gives class c a span, or returns 0 when all are in use.
func (a *arena) newSpan(c int) uint32 {
	i := a.takeEmpty()
	if i == 0 {
		return 0
	}
	size, blocks := classBytes(c), spanBlocks[c]
	s := &a.spans[i]
	*s = span{size: uint32(size / unit)}
	if size <= maxOwnersInSpan {
		table := a.at(ref(i << spanShift))[blocks*size:]
		s.owners = unsafe.Slice((*Ref)(unsafe.Pointer(&table[0])), blocks)
	} else {
		s.owners = make([]Ref, blocks)
	}
	a.classes[c].free += blocks
	a.link(&a.partial[c], i)
	return i
}

// takeEmpty returns a span without a class, or 0. It prefers a span that is resident.
func (a *arena) takeEmpty() uint32 {
	if i := a.empty; i != 0 {
		a.unlink(&a.empty, i)
		a.numEmpty--
		return i
	}
	if a.untouched == 0 {
		if len(a.regions) >= a.maxRegions || a.mem.onHeap {
			return 0
		}
		a.regions = append(a.regions, a.mem.get(regionBytes))
		first := len(a.spans)
		a.spans = append(a.spans, make([]span, regionBytes/spanBytes)...)
		for i := len(a.spans) - 1; i >= max(first, 1); i-- {
			a.link(&a.untouched, uint32(i))
		}
	}
	i := a.untouched
	a.unlink(&a.untouched, i)
	a.resident++
	memlimit.Took(spanBytes)
	return i
}

// link puts span i at the head of a list.
func (a *arena) link(head *uint32, i uint32) {
	a.spans[i].prev, a.spans[i].next = 0, *head
	if *head != 0 {
		a.spans[*head].prev = i
	}
	*head = i
}

func (a *arena) unlink(head *uint32, i uint32) {
	s := &a.spans[i]
	if s.prev != 0 {
		a.spans[s.prev].next = s.next
	} else {
		*head = s.next
	}
	if s.next != 0 {
		a.spans[s.next].prev = s.prev
	}
}

func (a *arena) allocLarge(n int) ref {
	a.used += int64(n)
	a.heap += int64(n)
	b := make([]byte, n)
	if k := len(a.slots); k > 0 {
		s := a.slots[k-1]
		a.slots = a.slots[:k-1]
		a.large[s] = b
		return largeBit | ref(s)
	}
	a.large = append(a.large, b)
	return largeBit | ref(len(a.large)-1)
}

// release frees a block of n bytes.
func (a *arena) release(r ref, n int) {
	if r == 0 {
		return
	}
	n = blockBytes(n)
	if n <= maxBlock {
		a.small -= int64(n)
	}
	if r&largeBit != 0 {
		a.used -= int64(n)
		s := uint32(r &^ largeBit)
		a.large[s] = nil
		a.slots = append(a.slots, s)
		a.heap -= int64(n)
		if a.garbage += int64(n); a.garbage > max(a.heap, minGarbage) {
			a.garbage = 0
			go runtime.GC()
		}
		return
	}
	a.used -= int64(n)
	i, c := uint32(r>>spanShift), class(n)
	s, partial := &a.spans[i], &a.partial[c]
	if s.draining {
		s.live--
		a.finishDraining(i)
		return
	}
	if s.full() {
		a.link(partial, i)
	}
	binary.LittleEndian.PutUint32(a.at(r), uint32(s.free))
	s.free = r
	s.live--
	use := &a.classes[c]
	use.live--
	use.free++
	// A class keeps its last span, since it may need it again soon.
	if s.live == 0 && (*partial != i || s.next != 0) {
		a.unlink(partial, i)
		use.free -= len(s.owners)
		a.link(&a.empty, i)
		a.numEmpty++
	}
	a.sparse = a.sparse || a.isSparse(c)
}

// at returns the memory from r to the end of its region.
func (a *arena) at(r ref) []byte {
	return a.regions[r>>unitsShift][int(r&(1<<unitsShift-1))*unit:]
}

// bytes returns the n bytes of block r.
func (a *arena) bytes(r ref, n int) []byte {
	switch {
	case r == 0:
		return nil
	case r&largeBit != 0:
		return a.large[r&^largeBit][:n:n]
	}
	return a.at(r)[:n:n]
}

// sameBlock reports whether the block for old bytes can be reused for n bytes. A large block never is:
// see View.SharedData.
func sameBlock(old, n int) bool {
	return old > 0 && n > 0 && old <= maxBlock && n <= maxBlock && class(old) == class(n)
}
