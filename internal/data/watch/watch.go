// SPDX-License-Identifier: Apache-2.0

// Package watch stores the watches on paths and finds the watchers that a change notifies.
//
// A Table holds the watches of one server. Each watched path has one node in a sharded
// hash table. The node lists the connections that watch it, and their kinds of watch:
//
//	shard ── node "/a" ── Set of conn 1: Data|Child
//	                   └─ Set of conn 2: Persistent
//	         node "/b" ── Set of conn 1: Recursive
//
// Each connection embeds a Set, the reverse index, so that its watches can be removed when
// it closes. A path is stored once. A 30-byte path with one watcher costs up to 145 bytes,
// and each further watcher up to 56.
//
// A Table is safe for concurrent use, but only the goroutine that applies transactions may
// call Created, Deleted and DataChanged. Their callback queues the events and checks ACLs.
package watch

import (
	"hash/maphash"
	"sync/atomic"

	"paddock/proto"
)

// Kind is a bit set of watch kinds.
type Kind uint8

const (
	Data       Kind = 1 << iota // one-shot, by getData and exists
	Child                       // one-shot, by getChildren
	Persistent                  // addWatch mode 0: data and children
	Recursive                   // addWatch mode 1: the node and all below it

	// The kinds in each of the two watch tables of Apache's server.
	dataTable  = Data | Persistent | Recursive
	childTable = Child | Persistent
	anyKind    = dataTable | childTable
)

// ofType returns the kinds that a watcher type of checkWatches or removeWatches selects,
// or 0 for a type outside 1 to 5. Types 1 and 2 select only one-shot watches
// (docs/protocol/watches.md#removing-watches).
func ofType(watcherType int32) Kind {
	switch watcherType {
	case proto.WatcherChildren:
		return Child
	case proto.WatcherData:
		return Data
	case proto.WatcherAny:
		return anyKind
	case proto.WatcherPersistent:
		return Persistent
	case proto.WatcherPersistentRecursive:
		return Recursive
	}
	return 0
}

// Watcher is a connection. It must return the same Set each time.
type Watcher interface{ Watches() *Set }

// Table holds the watches of one server.
type Table struct {
	seed      maphash.Seed
	shards    [shardCount]shard
	recursive atomic.Int64 // pairs with a Recursive watch
	watchers  atomic.Int64 // Sets that are not empty
	bytes     atomic.Int64 // see Bytes

	dataWatchers atomic.Int64 // Sets with a path in the data table

	// Owned by the announcing goroutine.
	step       uint64 // number of the current step, from 1
	recipients []*Set // the watchers to notify
}

// New returns an empty table.
func New() *Table { return &Table{seed: maphash.MakeSeed()} }

// Add arms a watch. Registering the same twice is one watch. It does nothing
// for a watcher that was removed by RemoveAll. The path is copied when it is
// kept.
func (t *Table) Add(path string, w Watcher, k Kind) {
	if k &= anyKind; k == 0 {
		return
	}
	hash := t.hash(path)
	sh := t.shard(hash)
	sh.mu.Lock()
	defer sh.mu.Unlock()
	s := w.Watches()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.gone {
		return
	}
	if s.owner == nil {
		s.owner = w
	}
	n := sh.find(path, hash)
	added := int64(0)
	if n == nil {
		n = sh.insert(path, hash)
		added = pathBytes(path)
	}
	pos, ok := s.find(n)
	if !ok {
		if s.empty() {
			t.watchers.Add(1)
		}
		added -= n.listBytes()
		pos = n.push(s)
		s.put(n, pos)
		added += n.listBytes() + s.added(path)
		t.bytes.Add(added)
	}
	old := n.kind(pos)
	n.setKind(pos, old|k)
	t.count(sh, n, s, old, old|k)
}

// Has reports whether the watcher has a watch of this type (1 to 5,
// docs/protocol/watches.md#removing-watches) at the path.
func (t *Table) Has(path string, w Watcher, watcherType int32) bool {
	hash := t.hash(path)
	sh := t.shard(hash)
	sh.mu.Lock()
	defer sh.mu.Unlock()
	n := sh.find(path, hash)
	if n == nil {
		return false
	}
	pos, ok := w.Watches().lookup(n)
	return ok && n.kind(pos)&ofType(watcherType) != 0
}

// HasAny reports whether the watcher has a watch of any kind at the path.
func (t *Table) HasAny(path string, w Watcher) bool { return t.Has(path, w, proto.WatcherAny) }

// Remove disarms the watcher's watches of this type at the path and reports
// whether there were any.
func (t *Table) Remove(path string, w Watcher, watcherType int32) bool {
	hash := t.hash(path)
	sh := t.shard(hash)
	sh.mu.Lock()
	defer sh.mu.Unlock()
	n := sh.find(path, hash)
	if n == nil {
		return false
	}
	s := w.Watches()
	pos, ok := s.lookup(n)
	if !ok {
		return false
	}
	old := n.kind(pos)
	left := old &^ ofType(watcherType)
	if left == old {
		return false
	}
	t.count(sh, n, s, old, left)
	if left != 0 {
		n.setKind(pos, left)
		return true
	}
	t.forget(s, n)
	t.truncate(sh, n, n.replace(pos))
	return true
}

// RemoveAll disarms every watch of a closed connection. A later Add for it does nothing. A
// concurrent announcement may still notify it. RemoveAll reports whether there was a watch.
func (t *Table) RemoveAll(w Watcher) bool {
	s := w.Watches()
	s.mu.Lock()
	s.gone = true
	nodes := s.nodes()
	s.mu.Unlock()
	for _, n := range nodes {
		sh := t.shard(n.hash)
		sh.mu.Lock()
		if pos, ok := s.lookup(n); ok { // otherwise the watch fired meanwhile
			t.count(sh, n, s, n.kind(pos), 0)
			t.forget(s, n)
			t.truncate(sh, n, n.replace(pos))
		}
		sh.mu.Unlock()
	}
	return len(nodes) > 0
}

// forget drops a node from a Set.
func (t *Table) forget(s *Set, n *node) {
	s.mu.Lock()
	s.drop(n)
	freed := s.dropped(n.path)
	t.bytes.Add(-freed)
	if s.empty() {
		t.watchers.Add(-1)
	}
	s.mu.Unlock()
}

// count updates the counters when a watcher's kinds at a path change from old to now. The
// caller holds the shard's lock.
func (t *Table) count(sh *shard, n *node, s *Set, old, now Kind) {
	sh.watches += tables(now) - tables(old)
	switch was, is := old&Recursive != 0, now&Recursive != 0; {
	case is && !was:
		t.recursive.Add(1)
	case was && !is:
		t.recursive.Add(-1)
	}
	switch was, is := old&dataTable != 0, now&dataTable != 0; {
	case is && !was:
		t.countData(sh, n, s, 1)
	case was && !is:
		t.countData(sh, n, s, -1)
	}
}

// countData counts a pair that enters (1) or leaves (-1) the data table.
func (t *Table) countData(sh *shard, n *node, s *Set, delta int) {
	edge := max(0, delta) // the count after the first pair has entered, or the last has left
	sh.dataWatches += delta
	if n.data.add(delta) == edge {
		sh.dataPaths += delta
	}
	if s.dataPaths.Add(int64(delta)) == int64(edge) {
		t.dataWatchers.Add(int64(delta))
	}
}

// tables returns how many of the two tables hold a watch of kinds k.
func tables(k Kind) (n int) {
	if k&dataTable != 0 {
		n++
	}
	if k&childTable != 0 {
		n++
	}
	return n
}
