// SPDX-License-Identifier: Apache-2.0

package tree

// Compaction empties a span or a slab by moving its contents into the free places of others. So it copies at most
// one byte for each byte that it frees. It changes nothing that a view, a long view or a snapshot shows, except for Refs.

const (
	// A size class, or the slabs, are sparse if their free places exceed one span or slab by this fraction of those in use.
	sparseFraction = 32

	// A move changes every child of the znode, while all clients wait. So a slab stays if its znodes have more
	// children than this. Its free places then take the znodes of other slabs.
	mostChildren = 8 * slabNodes
	slabTries    = 8 // how many slabs one step may look at

	// While a long view is open, a move takes memory and frees none. Compaction pauses at this many bytes.
	mostRetained = 4 << 20
)

// compact empties one span or slab, and reports whether it has found any.
func (t *Tree) compact() bool {
	if len(t.past.changes)*changeBytes+t.arena.draining*spanBytes > mostRetained {
		return false
	}
	return t.compactSpan() || t.compactSlab()
}

func (a *arena) isSparse(c int) bool {
	use := &a.classes[c]
	return use.free > spanBlocks[c]+use.live/sparseFraction
}

func (t *Tree) compactSpan() bool {
	a := &t.arena
	for c := 0; a.sparse && c < classCount; c++ {
		if a.isSparse(c) {
			t.drain(c, a.spans[a.partial[c]].next) // the first span of the list receives the blocks
			return true
		}
	}
	a.sparse = false
	return false
}

// drain moves the blocks out of span i of class c. The span becomes empty once no long view needs the old blocks.
func (t *Tree) drain(c int, i uint32) {
	a := &t.arena
	s := &a.spans[i]
	a.unlink(&a.partial[c], i)
	a.classes[c].live -= int(s.live)
	a.classes[c].free -= len(s.owners) - int(s.live)
	s.draining = true
	a.draining++
	a.finishDraining(i)
	for k, r := range s.owners[:s.fresh/s.size] {
		n, old := t.nodes.node(r), ref(i<<spanShift|uint32(k)*s.size)
		if n.block != old {
			continue // it is free, or only a long view has it
		}
		n.block = a.alloc(n.bytes(), r) // a long view reads the same bytes there
		copy(a.bytes(n.block, n.bytes()), a.bytes(old, n.bytes()))
		t.release(old, n.bytes())
	}
}

// finishDraining makes a draining span an empty one if it has no blocks left.
func (a *arena) finishDraining(i uint32) {
	if a.spans[i].live == 0 {
		a.draining--
		a.link(&a.empty, i)
		a.numEmpty++
	}
}

func (s *slabs) sparse() bool {
	inUse := len(s.chunks) - len(s.empty) - len(s.untouched)
	return inUse*slabNodes-s.live > slabNodes+int(rootRef)+s.live/sparseFraction
}

func (t *Tree) compactSlab() bool {
	s := &t.nodes
	for try := 0; try < slabTries && s.sparse(); try++ {
		s.turn = (s.turn + 1) % len(s.partial)
		if i := s.partial[s.turn]; s.movable(i) {
			t.emptySlab(i)
			return true
		}
	}
	return false
}

// movable reports whether all znodes of slab i may move. The root, which is in slab 0, may not.
func (s *slabs) movable(i int) bool {
	children := 0
	for k := range s.states[i].fresh {
		children += int(s.chunks[i][k].children)
	}
	return i != 0 && children <= mostChildren
}

func (t *Tree) emptySlab(i int) {
	s := &t.nodes
	// alloc takes from the end of the list, and the other slabs have room for all.
	first, place := s.partial[0], s.states[i].place
	s.partial[0], s.states[i].place = i, 0
	s.partial[place], s.states[first].place = first, place
	t.moves++
	for k := range s.states[i].fresh {
		if s.chunks[i][k].flags&flagLive != 0 {
			t.move(Ref(i<<slabShift|k), s.alloc())
		}
	}
}

// move gives a znode another Ref. To a long view, that is like a delete and a create.
func (t *Tree) move(from, to Ref) {
	for _, s := range t.snaps {
		s.follow(from, to)
	}
	t.keep(from)
	t.keep(to)
	n := t.nodes.node(to)
	*n = *t.nodes.node(from)
	*t.index.linkTo(&t.nodes, from) = to
	t.arena.setOwner(n.block, to)
	t.relink(from, to)
	for c := n.firstChild; c != 0; c = t.nodes.node(c).nextSib {
		t.keep(c)
		t.nodes.node(c).parent = to
	}
	if set := t.ephemerals[n.owner]; set != nil {
		delete(set, from)
		set[to] = struct{}{}
	}
	t.lists.forget(from)
	t.nodes.release(from)
}
