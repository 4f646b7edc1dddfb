// SPDX-License-Identifier: Apache-2.0

package prepare

import (
	"paddock/internal/data/datalimit"
	"paddock/internal/data/tree"
	"paddock/proto"
)

// state is a znode as it is committed, or as the transactions in flight will leave it.
type state struct {
	exists   bool
	st       proto.StatPersisted
	children int32
	acl      []proto.ACL
	crc      uint32 // of path and data, where its digest starts
	sum      uint32 // its digest
	digested bool   // it counts in the tree's digest
	dataLen  int32
	at       tree.Found // empty if a transaction in flight creates it
	zxid     proto.Zxid // the last transaction in flight that changes it, or 0

	hash uint32 // of its path
	kept *state // of a copy: the original in the table, or nil
	path string // of an original
	next *state // of an original: the next in its bucket
}

// size is what znodes take, in bytes.
type size struct {
	room int64          // of tree.Room
	held datalimit.Size // of tree.View.Held
}

func (a size) plus(b size) size  { return size{a.room + b.room, a.held.Plus(b.held)} }
func (a size) minus(b size) size { return size{a.room - b.room, a.held.Minus(b.held)} }

// growth returns what a znode takes more in the state next than in the state old.
func growth(path string, old, next *state) size {
	if old.exists == next.exists && old.dataLen == next.dataLen {
		return size{}
	}
	return footprint(path, next).minus(footprint(path, old))
}

// footprint returns what a znode takes, without its ACL.
func footprint(path string, s *state) size {
	if !s.exists {
		return size{}
	}
	return footprintOf(path, int(s.dataLen), s.st.EphemeralOwner)
}

// footprintOf returns what a znode takes with that many bytes of data and that ephemeralOwner.
func footprintOf(path string, data int, owner int64) size {
	_, name := tree.Split(path)
	bytes := len(name) + data
	return size{tree.Takes(bytes), tree.SizeOf(tree.Holds(bytes), owner)}
}

// stateTable is a hash table of states. Unlike a map it reuses the hash that the tree
// computes for the same path.
type stateTable struct {
	buckets []*state // a power of two
	n       int
}

func (t *stateTable) init() { t.buckets, t.n = make([]*state, 256), 0 }

func (t *stateTable) bucket(hash uint32) **state { return &t.buckets[int(hash)&(len(t.buckets)-1)] }

func (t *stateTable) get(path string, hash uint32) *state {
	s := *t.bucket(hash)
	for s != nil && (s.hash != hash || s.path != path) {
		s = s.next
	}
	return s
}

// add takes in a state whose path is not there.
func (t *stateTable) add(s *state) {
	if t.n++; t.n > len(t.buckets) {
		old := t.buckets
		t.buckets = make([]*state, 2*len(old))
		for _, k := range old {
			for k != nil {
				next := k.next
				t.link(k)
				k = next
			}
		}
	}
	t.link(s)
}

func (t *stateTable) link(s *state) {
	b := t.bucket(s.hash)
	s.next, *b = *b, s
}

// remove takes out a state that is there.
func (t *stateTable) remove(s *state) {
	p := t.bucket(s.hash)
	for *p != s {
		p = &(*p).next
	}
	*p = s.next
	t.n--
}
