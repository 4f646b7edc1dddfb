// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"encoding/binary"
	"runtime"
	"sync"

	"paddock/proto"
)

// Moment is the tree as of one zxid, for reads that take too long to keep the
// writer out: it takes the read lock for a piece of the work at a time. Opening
// one costs nothing; while it is open the writer keeps the old state of each
// znode that it changes (past). Close must be called.
//
// Its methods report false when the tree was loaded anew, or closed, since the
// moment was opened.
type Moment struct {
	Zxid proto.Zxid

	t      *Tree
	slot   uint32
	age    uint32
	number uint64
	piece  int // pieceNodes
}

// pieceNodes is how many znodes a moment looks at before it lets the writer in.
// That takes some 100 µs in a large tree.
const pieceNodes = 512

// pieceBytes is the same bound for the bytes of names that it copies.
const pieceBytes = 256 << 10

// Moment opens a moment of what v shows. It outlives v.
func (v View) Moment() *Moment {
	m := &Moment{Zxid: v.t.zxid, t: v.t, slot: v.slot, age: v.t.age, piece: pieceNodes}
	p := &v.t.past
	p.mu.Lock()
	defer p.mu.Unlock()
	p.opened++
	m.number = p.opened
	p.open = append(p.open, m.number)
	return m
}

// Close ends the moment.
func (m *Moment) Close() {
	if !m.lock() {
		return
	}
	defer m.unlock()
	p := &m.t.past
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, n := range p.open {
		if n == m.number {
			p.open = append(p.open[:i], p.open[i+1:]...)
			return
		}
	}
}

func (m *Moment) lock() bool {
	m.t.lock.rlock(m.slot)
	if m.t.age != m.age {
		m.t.lock.runlock(m.slot)
		return false
	}
	return true
}

func (m *Moment) unlock() { m.t.lock.runlock(m.slot) }

// pause lets the writer in, and other goroutines run.
func (m *Moment) pause() bool {
	m.unlock()
	runtime.Gosched()
	return m.lock()
}

// node is r as it was. It is valid while the lock is held.
func (m *Moment) node(r Ref) *node {
	n := m.t.nodes.node(r)
	p := &m.t.past
	for i := p.latest[r]; i > p.gone; {
		c := &p.changes[i-p.gone-1]
		if c.needed < m.number {
			break
		}
		n, i = &c.was, c.before
	}
	return n
}

// Stat is what clients see of a znode's numbers.
func (m *Moment) Stat(r Ref) (proto.Stat, bool) {
	if !m.lock() {
		return proto.Stat{}, false
	}
	defer m.unlock()
	return m.node(r).stat(), true
}

// AppendData appends a znode's data as a jute buffer.
func (m *Moment) AppendData(b []byte, r Ref) ([]byte, bool) {
	if !m.lock() {
		return b, false
	}
	defer m.unlock()
	n := m.node(r)
	b = binary.BigEndian.AppendUint32(b, uint32(n.dataLen))
	return append(b, m.t.data(n)...), true
}

// AppendChildren is View.AppendChildren.
func (m *Moment) AppendChildren(b []byte, r Ref) ([]byte, bool) {
	if !m.lock() {
		return b, false
	}
	n := m.node(r)
	b = binary.BigEndian.AppendUint32(b, uint32(n.children))
	c := n.firstChild
	for i, from := 1, len(b); c != 0; i++ {
		if i%m.piece == 0 || len(b)-from > pieceBytes {
			if from = len(b); !m.pause() {
				return b, false
			}
		}
		k := m.node(c)
		b = binary.BigEndian.AppendUint32(b, k.nameLen)
		b = append(b, m.t.name(k)...)
		c = k.nextSib
	}
	m.unlock()
	return b, true
}

// Descendants is View.Descendants.
func (m *Moment) Descendants(r Ref) (count int, ok bool) {
	if !m.lock() {
		return 0, false
	}
	for at := r; ; {
		next := m.node(at).firstChild
		for next == 0 && at != r {
			n := m.node(at)
			if next = n.nextSib; next == 0 {
				at = n.parent
			}
		}
		if next == 0 {
			m.unlock()
			return count, true
		}
		at = next
		if count++; count%m.piece == 0 {
			if !m.pause() {
				return 0, false
			}
		}
	}
}

// Paths returns the paths of znodes.
func (m *Moment) Paths(refs []Ref) ([]string, bool) {
	paths := make([]string, 0, len(refs))
	for len(refs) > 0 {
		if !m.lock() {
			return nil, false
		}
		for n, size := 0, 0; len(refs) > 0 && n < m.piece && size < pieceBytes; n++ {
			path := m.path(refs[0])
			paths, refs, size = append(paths, path), refs[1:], size+len(path)
		}
		m.unlock()
	}
	return paths, true
}

func (m *Moment) path(r Ref) string {
	var names [][]byte
	size := 0
	for r != rootRef {
		n := m.node(r)
		names = append(names, m.t.name(n))
		size += 1 + int(n.nameLen)
		r = n.parent
	}
	b := make([]byte, 0, max(size, 1))
	for i := len(names) - 1; i >= 0; i-- {
		b = append(append(b, '/'), names[i]...)
	}
	if size == 0 {
		return "/"
	}
	return string(b)
}

// past is what the open moments need of what has changed since: znodes as they
// were, and blocks of the arena that these name. The writer adds to it, and takes
// out what no moment needs any more; it has the tree's lock then, so readers look
// at it under theirs.
type past struct {
	mu     sync.Mutex // for those that open and close moments under the read lock
	open   []uint64   // numbers of the open moments, oldest first
	opened uint64     // the number of the newest

	changes []change // oldest first
	gone    uint64   // how many stood before changes[0]
	latest  map[Ref]uint64
	blocks  []oldBlock // oldest first
}

// change is a znode before a change. Changes are numbered from 1 on.
type change struct {
	needed uint64 // the newest moment that shows the znode so; all between the change before and this one do
	ref    Ref
	before uint64 // the number of the same znode's change before
	was    node
}

type oldBlock struct {
	needed uint64
	block  ref
	size   int
}

// keep is called before znode r changes.
func (t *Tree) keep(r Ref) {
	p := &t.past
	if len(p.open) == 0 {
		return
	}
	last := p.latest[r]
	if last > p.gone && p.changes[last-p.gone-1].needed == p.opened {
		return // no moment was opened since
	}
	if p.latest == nil {
		p.latest = map[Ref]uint64{}
	}
	p.changes = append(p.changes, change{needed: p.opened, ref: r, before: last, was: *t.nodes.node(r)})
	p.latest[r] = p.gone + uint64(len(p.changes))
}

// release gives a znode's block back once no moment shows it.
func (t *Tree) release(block ref, size int) {
	if p := &t.past; len(p.open) > 0 && block != 0 {
		p.blocks = append(p.blocks, oldBlock{p.opened, block, size})
		return
	}
	t.arena.release(block, size)
}

// sweepLeast is how much of the past a writer takes out at least when it closes.
const sweepLeast = 1 << 10

// forget ends all moments: what they show is gone.
func (p *past) forget() {
	p.open, p.changes, p.latest, p.blocks = nil, nil, nil, nil
}

// sweep takes out what no open moment needs, of much only a part: readers wait.
func (t *Tree) sweep() {
	p := &t.past
	if len(p.changes)+len(p.blocks) == 0 {
		return
	}
	oldest := p.opened + 1
	if len(p.open) > 0 {
		oldest = p.open[0]
	}
	n := 0
	for most := max(sweepLeast, len(p.changes)/8); n < len(p.changes) && n < most && p.changes[n].needed < oldest; n++ {
		if r := p.changes[n].ref; p.latest[r] == p.gone+uint64(n)+1 {
			delete(p.latest, r)
		}
	}
	p.gone += uint64(n)
	p.changes = drop(p.changes, n)
	n = 0
	for most := max(sweepLeast, len(p.blocks)/8); n < len(p.blocks) && n < most && p.blocks[n].needed < oldest; n++ {
		t.arena.release(p.blocks[n].block, p.blocks[n].size)
	}
	p.blocks = drop(p.blocks, n)
	if len(p.changes) == 0 {
		p.latest = nil
	}
}

// drop takes the first n out of a list, whose memory goes when it is empty.
func drop[T any](list []T, n int) []T {
	if n == len(list) {
		return nil
	}
	return list[n:]
}
