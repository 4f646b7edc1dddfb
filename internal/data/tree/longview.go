// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"encoding/binary"
	"runtime"
	"slices"
	"sync"
	"unsafe"

	"paddock/proto"
)

// A LongView shows the tree as of one zxid, for reads that would block the writer too long.
// It holds the read lock for one piece of the work at a time. Opening one copies nothing.
// While it is open, the writer saves the old state of each znode that it changes (see
// past). The caller must call Close.
//
// Its methods return false if the tree has been reloaded or closed since.
type LongView struct {
	Zxid proto.Zxid
	// Between is nil, or is called between two pieces of a list, without the lock. If it returns
	// false, so does the method.
	Between func() bool

	t      *Tree
	slot   uint32
	age    uint32
	number uint64
	piece  int // pieceNodes

	keptBefore int64          // past.kept when it was opened
	indexed    uint64         // the number of the last change that Find has seen
	changed    map[string]Ref // the znodes of the long view among those changes
}

// pieceNodes is how many znodes a long view reads before it releases the lock. That takes
// about 100 µs in a large tree.
const pieceNodes = 512

// pieceBytes is the same bound for the bytes of names that it copies.
const pieceBytes = 256 << 10

// LongView opens a long view at v's zxid. It stays valid after v is closed.
func (v View) LongView() *LongView {
	lv := &LongView{Zxid: v.t.zxid, t: v.t, slot: v.slot, age: v.t.age, piece: pieceNodes}
	p := &v.t.past
	p.mu.Lock()
	defer p.mu.Unlock()
	p.opened++
	lv.number, lv.keptBefore, lv.indexed = p.opened, p.kept, p.gone+uint64(len(p.changes))
	p.open = append(p.open, lv.number)
	return lv
}

// Close ends the long view.
func (lv *LongView) Close() {
	if !lv.lock() {
		return
	}
	defer lv.unlock()
	p := &lv.t.past
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.Index(p.open, lv.number); i >= 0 {
		p.open = slices.Delete(p.open, i, i+1)
	}
}

func (lv *LongView) lock() bool {
	lv.t.lock.rlock(lv.slot)
	if lv.t.age != lv.age {
		lv.t.lock.runlock(lv.slot)
		return false
	}
	return true
}

func (lv *LongView) unlock() { lv.t.lock.runlock(lv.slot) }

// pause releases the lock briefly, so that the writer and other goroutines can run.
func (lv *LongView) pause() bool {
	lv.unlock()
	runtime.Gosched()
	return (lv.Between == nil || lv.Between()) && lv.lock()
}

// node returns r as of the long view. The result is valid while the lock is held.
func (lv *LongView) node(r Ref) *node {
	if c := lv.saved(r); c != nil {
		return &c.was
	}
	return lv.t.nodes.node(r)
}

// saved returns the state of r at the long view, or nil if r has not changed since.
func (lv *LongView) saved(r Ref) (oldest *change) {
	p := &lv.t.past
	for i := p.latest[r]; i > p.gone; {
		c := &p.changes[i-p.gone-1]
		if c.needed < lv.number {
			break
		}
		oldest, i = c, c.before
	}
	return oldest
}

// Stat is like View.Stat.
func (lv *LongView) Stat(r Ref) (proto.Stat, bool) {
	if !lv.lock() {
		return proto.Stat{}, false
	}
	defer lv.unlock()
	return lv.node(r).stat(), true
}

// AppendData appends a znode's data as a jute buffer.
func (lv *LongView) AppendData(b []byte, r Ref) ([]byte, bool) {
	if !lv.lock() {
		return b, false
	}
	defer lv.unlock()
	n := lv.node(r)
	b = binary.BigEndian.AppendUint32(b, uint32(n.dataLen))
	return append(b, lv.t.data(n)...), true
}

// AppendChildren is like View.AppendChildren.
func (lv *LongView) AppendChildren(b []byte, r Ref) ([]byte, bool) {
	if !lv.lock() {
		return b, false
	}
	n := lv.node(r)
	b = binary.BigEndian.AppendUint32(b, uint32(n.children))
	c := n.firstChild
	for i, from := 1, len(b); c != 0; i++ {
		if i%lv.piece == 0 || len(b)-from > pieceBytes {
			if from = len(b); !lv.pause() {
				return b, false
			}
		}
		k := lv.node(c)
		b = binary.BigEndian.AppendUint32(b, k.nameLen)
		b = append(b, lv.t.name(k)...)
		c = k.nextSib
	}
	lv.unlock()
	return b, true
}

// A Child is a znode as of a long view.
type Child struct {
	Ref        Ref
	Name, Data []byte // Data is nil if it is null
	Stat       proto.Stat
	ACL        []proto.ACL
}

// Children calls yield with each child of r, until it returns false. yield runs under the read
// lock. It must not keep the Child or its bytes.
func (lv *LongView) Children(r Ref, yield func(*Child) bool) bool {
	return lv.ChildrenBelow(r, 0, yield)
}

// ChildrenBelow is like Children for a yield that also copies a path of pathLen bytes for each child.
func (lv *LongView) ChildrenBelow(r Ref, pathLen int, yield func(*Child) bool) bool {
	if !lv.lock() {
		return false
	}
	var c Child
	for next, nodes, size := lv.node(r).firstChild, 0, 0; next != 0; nodes++ {
		if nodes == lv.piece || size > pieceBytes {
			if nodes, size = 0, 0; !lv.pause() {
				return false
			}
		}
		n := lv.t.nodes.node(next)
		if s := lv.saved(next); s != nil {
			n, c.ACL = &s.was, s.acl
		} else {
			c.ACL = lv.t.aclOf(next)
		}
		c.Ref, c.Name, c.Data, c.Stat = next, lv.t.name(n), lv.t.data(n), n.stat()
		if next, size = n.nextSib, size+pathLen+n.bytes()+16*len(c.ACL); !yield(&c) {
			break
		}
	}
	lv.unlock()
	return true
}

// Paths returns the paths of znodes.
func (lv *LongView) Paths(refs []Ref) ([]string, bool) {
	paths := make([]string, 0, len(refs))
	for len(refs) > 0 {
		if !lv.lock() {
			return nil, false
		}
		for n, size := 0, 0; len(refs) > 0 && n < lv.piece && size < pieceBytes; n++ {
			path := lv.path(refs[0])
			paths, refs, size = append(paths, path), refs[1:], size+len(path)
		}
		lv.unlock()
	}
	return paths, true
}

func (lv *LongView) path(r Ref) string {
	if r == rootRef {
		return "/"
	}
	size := 0
	for k := r; k != rootRef; k = lv.node(k).parent {
		size += 1 + int(lv.node(k).nameLen)
	}
	b := make([]byte, size)
	for k := r; k != rootRef; {
		n := lv.node(k)
		size -= 1 + int(n.nameLen)
		b[size] = '/'
		copy(b[size+1:], lv.t.name(n))
		k = n.parent
	}
	return unsafe.String(&b[0], len(b))
}

// past holds the old znodes and arena blocks that open long views still need. The writer adds
// and removes them under the tree's write lock. Readers use them under the read lock.
type past struct {
	mu     sync.Mutex // serializes readers that open and close long views
	open   []uint64   // numbers of the open long views, oldest first
	opened uint64     // the number of the newest

	changes []change // oldest first
	gone    uint64   // number of changes dropped before changes[0]
	latest  map[Ref]uint64
	blocks  []oldBlock // oldest first
	kept    int64      // bytes of all changes and blocks so far, including the dropped ones
}

// A change records the state of a znode before it was modified. Changes are numbered from 1.
type change struct {
	needed uint64 // the newest long view that sees was; so do all opened since the previous change
	ref    Ref
	before uint64 // the number of this znode's previous change
	was    node
	acl    []proto.ACL // of was; its id may stand for another list by now
}

// changeBytes is roughly what a change takes, with its entries in the maps.
const changeBytes = 256

type oldBlock struct {
	needed uint64
	block  ref
	size   int
}

// keep saves r for the open long views. Call it before changing r.
func (t *Tree) keep(r Ref) {
	p := &t.past
	if len(p.open) == 0 {
		return
	}
	last := p.latest[r]
	if last > p.gone && p.changes[last-p.gone-1].needed == p.opened {
		return // no long view was opened since
	}
	if p.latest == nil {
		p.latest = map[Ref]uint64{}
	}
	p.changes = append(p.changes, change{needed: p.opened, ref: r, before: last, was: *t.nodes.node(r), acl: t.aclOf(r)})
	p.latest[r] = p.gone + uint64(len(p.changes))
	p.kept += changeBytes
}

// release frees a znode's block as soon as no long view needs it.
func (t *Tree) release(block ref, size int) {
	if p := &t.past; len(p.open) > 0 && block != 0 {
		p.blocks = append(p.blocks, oldBlock{p.opened, block, size})
		p.kept += int64(size)
		return
	}
	t.arena.release(block, size)
}

// minSweep is the lowest limit on the entries that one sweep drops.
const minSweep = 1 << 10

// forget discards all long views and their saved state.
func (p *past) forget() {
	p.open, p.changes, p.latest, p.blocks = nil, nil, nil, nil
}

// sweep drops the state that no open long view needs. It drops only part of a large backlog,
// because readers are blocked meanwhile.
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
	for limit := max(minSweep, len(p.changes)/8); n < len(p.changes) && n < limit && p.changes[n].needed < oldest; n++ {
		if r := p.changes[n].ref; p.latest[r] == p.gone+uint64(n)+1 {
			delete(p.latest, r)
		}
	}
	p.gone += uint64(n)
	p.changes = drop(p.changes, n)
	n = 0
	for limit := max(minSweep, len(p.blocks)/8); n < len(p.blocks) && n < limit && p.blocks[n].needed < oldest; n++ {
		t.arena.release(p.blocks[n].block, p.blocks[n].size)
	}
	p.blocks = drop(p.blocks, n)
	if len(p.changes) == 0 {
		p.latest = nil
	}
}

// drop removes the first n elements. It returns nil for an empty list, to free the array.
func drop[T any](list []T, n int) []T {
	if n == len(list) {
		return nil
	}
	return list[n:]
}
