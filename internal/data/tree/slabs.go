// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"unsafe"

	"paddock/internal/sys/memlimit"
)

const (
	slabShift = 12
	slabNodes = 1 << slabShift
	slabBytes = 128 * slabNodes
)

// slabs hold the nodes. Each slab has its own free list, so that an empty slab can go
// back to the system.
type slabs struct {
	chunks [][]node
	states []slab
	mem    *memory
	next   Ref // first node never used
	live   int
	turn   int // where compaction looks for the next slab to empty

	// Each slab that is not full is in one of these lists.
	partial   []int
	empty     []int
	untouched []int // empty, and not resident
}

// slab is the state of one chunk.
type slab struct {
	free  Ref // head of the free list
	fresh int // first node not used since the slab was empty
	live  int
	place int // in slabs.partial
}

func (s *slabs) node(r Ref) *node { return &s.chunks[r>>slabShift][r&(slabNodes-1)] }

func (s *slabs) alloc() Ref {
	if len(s.partial) == 0 {
		s.addPartial(s.takeEmpty())
	}
	i := s.partial[len(s.partial)-1]
	state := &s.states[i]
	r := state.free
	if r != 0 {
		state.free = s.node(r).hnext
		s.node(r).hnext = 0
	} else {
		r = Ref(i<<slabShift | state.fresh)
		state.fresh++
		*s.node(r) = node{}
		s.next = max(s.next, r+1)
	}
	s.live++
	state.live++
	if state.live == slabNodes {
		s.removePartial(i)
	}
	return r
}

func (s *slabs) release(r Ref) {
	i := int(r >> slabShift)
	state := &s.states[i]
	if state.live == slabNodes {
		s.addPartial(i)
	}
	*s.node(r) = node{hnext: state.free}
	state.free = r
	s.live--
	state.live--
	if state.live == 0 {
		s.removePartial(i)
		*state = slab{}
		s.empty = append(s.empty, i)
	}
}

// takeEmpty returns a slab without znodes.
func (s *slabs) takeEmpty() int {
	if len(s.empty) > 0 {
		return pop(&s.empty)
	}
	memlimit.Took(slabBytes)
	if len(s.untouched) > 0 {
		return pop(&s.untouched)
	}
	b := s.mem.get(slabBytes)
	s.chunks = append(s.chunks, unsafe.Slice((*node)(unsafe.Pointer(unsafe.SliceData(b))), slabNodes))
	s.states = append(s.states, slab{})
	if len(s.states) == 1 {
		s.states[0] = slab{fresh: int(rootRef), live: int(rootRef)} // Ref 0 means none
	}
	return len(s.states) - 1
}

func (s *slabs) addPartial(i int) {
	s.states[i].place = len(s.partial)
	s.partial = append(s.partial, i)
}

func (s *slabs) removePartial(i int) {
	last, place := pop(&s.partial), s.states[i].place
	if last != i {
		s.partial[place], s.states[last].place = last, place
	}
}

func pop[T any](list *[]T) T {
	last := (*list)[len(*list)-1]
	*list = (*list)[:len(*list)-1]
	return last
}
