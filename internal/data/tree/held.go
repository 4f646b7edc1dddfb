// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"cmp"
	"slices"
	"unsafe"

	"paddock/internal/data/datalimit"
	"paddock/jute"
	"paddock/proto"
)

// This file counts the memory that znodes and ACLs hold, in sum and for each top znode. The counts
// depend on the tree's contents. Compaction keeps the resident memory close to them (see trim.go).

const (
	nodeBytes = 128 + 8 // a znode's slot and its place in the index
	heapPage  = 8 << 10 // Go rounds a large block up to this
)

// Holds returns the memory of a znode with n bytes of name and data. A block counts for its part of a full
// span, which is up to 45 % more than its size.
func Holds(n int) int64 {
	if n > maxBlock {
		return nodeBytes + int64((n+heapPage-1)&^(heapPage-1))
	}
	if n == 0 {
		return nodeBytes
	}
	return nodeBytes + int64(blockShares[class(n)])
}

// aclHolds returns the memory of a list of so many entries, whose encoding has keyLen bytes. The
// strings are kept twice: in the entries and in the key.
func aclHolds(entries, keyLen int) int64 {
	const tableBytes = 128
	return tableBytes + int64(entries)*int64(unsafe.Sizeof(proto.ACL{})) + 2*int64(keyLen)
}

// Held returns the bytes of all znodes and of all ACLs, as of the last Writer. It takes no lock.
func (t *Tree) Held() (znodes, acls int64) { return t.heldZnodes.Load(), t.heldACLs.Load() }

// publishMemory updates the counts that are read without the lock.
func (t *Tree) publishMemory() {
	t.heldZnodes.Store(t.znodes.All)
	t.heldACLs.Store(t.acls.bytes)
	t.growth.Resize(View{t: t}.Held())
	t.mayShrink.Store(t.countEmpty() > keptEmpty || t.arena.sparse || t.nodes.sparse() || t.acls.sparse())
}

// Held returns the size of all znodes and ACLs.
func (v View) Held() datalimit.Size { return v.t.znodes.Plus(datalimit.Size{All: v.t.acls.bytes}) }

// Growth returns the account of what has grown while memory is short.
func (t *Tree) Growth() *datalimit.Growth { return &t.growth }

// SizeOf returns the size of so many bytes of a znode with that ephemeralOwner.
func SizeOf(bytes, owner int64) datalimit.Size {
	if owner == 0 {
		return datalimit.Size{All: bytes}
	}
	return datalimit.Size{All: bytes, Ephemeral: bytes}
}

// ACLAdds returns what the tree would hold more if a znode got the list.
func (v View) ACLAdds(list []proto.ACL) int64 {
	a := &v.t.acls
	if a.isLast(list) {
		return 0
	}
	var buf [128]byte
	c := jute.Encoder(buf[:0])
	proto.ACLs(&c, new(list)) // &list would move the parameter to the heap in every call
	if _, ok := a.byKey[string(c.Bytes())]; ok {
		return 0
	}
	return aclHolds(len(list), len(c.Bytes()))
}

// ACLFrees returns what the tree would hold less if the znode lost its list.
func (v View) ACLFrees(r Ref) int64 {
	if e := &v.t.acls.lists[v.t.nodes.node(r).acl]; e.refs == 1 {
		return e.holds()
	}
	return 0
}

// A Holder is a top znode and the memory below it. The top znodes themselves count for the root, so that
// a leak of many small ones has a holder too. An ACL counts for the holder that had it first.
type Holder struct {
	Name  string // without the slash; "" for the root
	Bytes int64
}

// HeldBy returns the bytes of the holder with that name.
func (v View) HeldBy(name string) int64 {
	if h := v.t.holders.byName[name]; h != nil {
		return h.Bytes
	}
	return 0
}

// Largest returns the n largest holders, the largest first.
func (v View) Largest(n int) (largest []Holder) {
	order := func(a, b Holder) int { return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Name, b.Name)) }
	for _, h := range v.t.holders.byName {
		if at, _ := slices.BinarySearchFunc(largest, *h, order); at < n {
			largest = slices.Insert(largest, at, *h)
			largest = largest[:min(n, len(largest))]
		}
	}
	return largest
}

// holders has the holders whose Bytes are not 0.
type holders struct {
	byName map[string]*Holder
	last   *Holder // the latest result of get, or nil; consecutive changes mostly share a holder
}

// get returns the holder with a name. The caller adds to it at once.
func (s *holders) get(name []byte) *Holder {
	if s.last != nil && s.last.Name == string(name) {
		return s.last
	}
	s.last = s.byName[string(name)]
	if s.last == nil {
		s.last = &Holder{Name: string(name)}
		s.byName[s.last.Name] = s.last
	}
	return s.last
}

func (s *holders) add(h *Holder, bytes int64) {
	h.Bytes += bytes
	if h.Bytes == 0 {
		delete(s.byName, h.Name)
		s.last = nil
	}
}

// holderOf returns the holder that a znode counts for.
func (t *Tree) holderOf(n *node) *Holder {
	top := n
	for top.parent > rootRef {
		top = t.nodes.node(top.parent)
	}
	if top == n {
		return t.holders.get(nil)
	}
	return t.holders.get(t.name(top))
}

// hold counts more bytes for a znode, or fewer.
func (t *Tree) hold(n *node, bytes int64) {
	if bytes != 0 {
		change := SizeOf(bytes, n.owner)
		t.znodes = t.znodes.Plus(change)
		t.holders.add(t.holderOf(n), bytes)
		t.countGrowth(n, change)
	}
}

// countGrowth reports the change of a znode while memory is short.
func (t *Tree) countGrowth(n *node, change datalimit.Size) {
	if t.growth.Shortage() != 0 {
		t.growth.Add(t.scratchPathOf(n), change)
	}
}

// scratchPathOf returns a znode's path, or "" for the root. It is valid until the next call.
func (t *Tree) scratchPathOf(n *node) string {
	path := t.scratchPath[:0]
	if n.parent != 0 {
		path = t.appendPath(path, n.parent)
		path = append(path, '/')
		path = append(path, t.name(n)...)
	}
	return unsafe.String(unsafe.SliceData(path), len(path))
}

// holdACL counts a znode's list for its holder, unless the list has a holder.
func (t *Tree) holdACL(n *node) {
	if e := &t.acls.lists[n.acl]; n.acl != openACL && e.holder == nil {
		e.holder = t.holderOf(n)
		t.holders.add(e.holder, e.holds())
		t.countGrowth(n, datalimit.Size{All: e.holds()})
	}
}

// dropACL releases a reference to a list. The last one ends what holdACL has counted.
func (t *Tree) dropACL(id aclID) {
	if e := &t.acls.lists[id]; e.refs == 1 && e.holder != nil {
		t.holders.add(e.holder, -e.holds())
	}
	t.acls.drop(id)
}

// dropACLOf releases a znode's list. If that frees the list, the znode's subtrees have shrunk.
func (t *Tree) dropACLOf(n *node) {
	if e := &t.acls.lists[n.acl]; e.refs == 1 && e.holder != nil {
		t.countGrowth(n, datalimit.Size{All: -e.holds()})
	}
	t.dropACL(n.acl)
}

// replaceACL gives a znode another list.
func (t *Tree) replaceACL(n *node, list []proto.ACL) {
	id := t.acls.take(list)
	t.dropACLOf(n)
	n.acl = id
	t.holdACL(n)
}
