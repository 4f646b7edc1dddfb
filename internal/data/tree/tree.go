// SPDX-License-Identifier: Apache-2.0

// Package tree holds the znodes of one server, its sessions' timeouts and the
// digest of both.
//
// A View shows the tree as of one zxid, and many goroutines may hold views at once. One
// goroutine, the applier, applies committed transactions through a Writer. A transaction
// cannot fail. Unexpected state, as in a replay over a fuzzy snapshot, has a defined
// outcome that is the same on every server (docs/protocol/recovery.md#replay).
//
//	    View ──┐            ┌── Write
//	           ▼            ▼
//	index: hash of path → Ref         (linear hashing, no pointer)
//	slabs: Ref → node, 128 bytes      (outside the collector's heap)
//	arena: node.block → name ++ data  (likewise)
//
// A znode costs 128 bytes, its name and data rounded up to their block, and 12
// bytes that lead to it from the index and from the block; the garbage collector sees none of it.
package tree

import (
	"hash/maphash"
	"math"
	"sync/atomic"
	"weak"

	"paddock/internal/data/datalimit"
	"paddock/proto"
)

// Tree is the state of one server. Use New.
type Tree struct {
	lock shardedLock

	// lock guards these fields.
	zxid       proto.Zxid
	digest     uint64         // sum over the znodes
	dataBytes  int64          // paths and data, as the approximate data size
	znodes     datalimit.Size // the sum of Holds
	holders    holders
	mem        memory
	limit      int64 // maximum size of the arena, in bytes
	shortLimit int64 // Room.Used when the system refused more memory; 0 while it has some
	nodes      slabs
	index      index
	arena      arena
	acls       acls
	sessions   map[int64]int32 // timeout in ms
	ephemerals map[int64]map[Ref]struct{}
	ephBytes   map[int64]int64 // of the paths of each session's ephemeral znodes
	ephCount   int
	containers int                 // containers and TTL znodes
	quotas     map[uint64]struct{} // by quotaKey
	snaps      []*Snapshot         // being written
	past       past
	lists      childLists
	sums       Digester
	age        uint32 // incremented when the tree is cleared or closed
	moves      uint32 // incremented when znodes get other Refs
	settled    int64  // the resident bytes after the last transaction

	scratchPath [512]byte // for countGrowth

	growth  datalimit.Growth
	seed    maphash.Seed
	onQuota func(path, problem string)

	size  atomic.Int64 // number of nodes; readable without the lock
	shows atomic.Int64 // see Shows

	heldZnodes, heldACLs atomic.Int64 // see Held
	mayShrink            atomic.Bool  // see Trim

	TTLCreated, TTLDeleted atomic.Int64 // TTL znodes that transactions have created and deleted
}

// New returns a tree with the four znodes that every server starts with.
func New() *Tree { return NewLimited(math.MaxInt64) }

// NewLimited is like New but lowers the limit on names and data to limit bytes. See Room.
func NewLimited(limit int64) *Tree { return newTree(limit, memory{}) }

// NewOnHeap is like New but takes all memory from Go's heap. A reader that comes after
// Close then cannot crash the process.
func NewOnHeap() *Tree { return newTree(math.MaxInt64, memory{onHeap: true}) }

func newTree(limit int64, mem memory) *Tree {
	t := &Tree{limit: limit, mem: mem, lock: newShardedLock(), seed: maphash.MakeSeed()}
	t.clear(0)
	t.put("", []byte{}, openACL, &proto.StatPersisted{})
	t.addSystemNodes()
	t.publishMemory()
	return t
}

// addSystemNodes creates /zookeeper and its two children where they are missing.
func (t *Tree) addSystemNodes() {
	for _, p := range []string{proto.ZookeeperPath, proto.QuotaPath} {
		if t.find(p) == 0 {
			t.put(p, []byte{}, openACL, &proto.StatPersisted{})
		}
	}
	if t.find(proto.ConfigPath) == 0 {
		acl := t.acls.take(ConfigACL)
		t.put(proto.ConfigPath, []byte{}, acl, &proto.StatPersisted{Aversion: -1})
	}
}

// clear empties the tree and sizes the index for count znodes.
func (t *Tree) clear(count int) {
	t.mem.close()
	t.nodes, t.arena = slabs{mem: &t.mem}, newArena(&t.mem, t.limit)
	t.zxid, t.digest, t.dataBytes, t.ephCount, t.containers = 0, 0, 0, 0, 0
	t.znodes, t.holders = datalimit.Size{}, holders{byName: map[string]*Holder{}}
	t.growth.Reset()
	t.settled = 0
	t.mayShrink.Store(false)
	t.age++
	t.past.forget()
	t.lists.byParent = map[Ref]weak.Pointer[ChildList]{}
	t.snaps = nil
	t.index, t.acls = newIndex(&t.mem, count), newACLs()
	t.sessions = map[int64]int32{}
	t.ephemerals, t.ephBytes = map[int64]map[Ref]struct{}{}, map[int64]int64{}
	t.quotas = map[uint64]struct{}{}
}

// Close frees the tree's memory. The tree must not be used afterwards.
func (t *Tree) Close() {
	t.lock.lock()
	defer t.lock.unlock()
	t.age++
	t.past.forget()
	t.mayShrink.Store(false) // or Trim would touch the memory that is gone
	t.mem.close()
}
