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
// A znode costs 128 bytes, its name and data rounded up to their block, and 8
// bytes of index; the garbage collector sees none of it.
package tree

import (
	"encoding/binary"
	"hash/maphash"
	"maps"
	"math"
	"slices"
	"strings"
	"sync/atomic"

	"paddock/proto"
)

// Tree is the state of one server. Use New.
type Tree struct {
	lock shardedLock

	// lock guards these fields.
	zxid       proto.Zxid
	digest     uint64 // sum over the znodes
	dataBytes  int64  // paths and data, as the approximate data size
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
	containers int // containers and TTL znodes
	quotas     map[string]struct{}
	snaps      []*Snapshot // being written
	past       past
	sums       Digester
	age        uint32 // incremented when the tree is cleared or closed

	seed    maphash.Seed
	onQuota func(path, problem string)

	size  atomic.Int64 // number of nodes; readable without the lock
	shows atomic.Int64 // see Shows
}

// New returns a tree with the four znodes that every server starts with.
func New() *Tree { return NewLimited(math.MaxInt64) }

// NewLimited is like New but lowers the limit on names and data to limit bytes. See Room.
func NewLimited(limit int64) *Tree {
	t := &Tree{limit: limit, lock: newShardedLock(), seed: maphash.MakeSeed()}
	t.clear(0)
	t.put("", []byte{}, openACL, &proto.StatPersisted{})
	t.addSystemNodes()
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
		acl := t.acls.take([]proto.ACL{{Perms: proto.PermRead, Scheme: "world", ID: "anyone"}})
		t.put(proto.ConfigPath, []byte{}, acl, &proto.StatPersisted{Aversion: -1})
	}
}

// clear empties the tree and sizes the index for count znodes.
func (t *Tree) clear(count int) {
	t.mem.close()
	t.nodes, t.arena = slabs{mem: &t.mem}, newArena(&t.mem, t.limit)
	t.zxid, t.digest, t.dataBytes, t.ephCount, t.containers = 0, 0, 0, 0, 0
	t.age++
	t.past.forget()
	t.index, t.acls = newIndex(&t.mem, count), newACLs()
	t.sessions = map[int64]int32{}
	t.ephemerals, t.ephBytes = map[int64]map[Ref]struct{}{}, map[int64]int64{}
	t.quotas = map[string]struct{}{}
}

// Close frees the tree's memory. The tree must not be used afterwards.
func (t *Tree) Close() {
	t.lock.lock()
	defer t.lock.unlock()
	t.age++
	t.past.forget()
	t.mem.close()
}

// View is the tree as of one zxid. Bytes it returns are valid until Close.
type View struct {
	t    *Tree
	slot uint32
}

// View opens a view. Goroutines that pass different slots do not contend for the lock.
func (t *Tree) View(slot uint32) View {
	t.lock.rlock(slot)
	return View{t, slot}
}

// TryView is like View but returns false instead of blocking.
func (t *Tree) TryView(slot uint32) (v View, ok bool) {
	return View{t, slot}, t.lock.tryRLock(slot)
}

// Close ends the view.
func (v View) Close() { v.t.lock.runlock(v.slot) }

// Zxid returns the zxid of the last transaction applied.
func (v View) Zxid() proto.Zxid { return v.t.zxid }

// Digest returns the tree's digest.
func (v View) Digest() uint64 { return v.t.digest }

// Find returns the znode at path, or 0. "" and "/" are the root.
func (v View) Find(path string) Ref { return v.t.find(path) }

// Hash returns the hash of path. It is stable for the life of the tree.
func (v View) Hash(path string) uint32 { return v.t.hash(path) }

// FindHashed is like Find but takes the result of Hash.
func (v View) FindHashed(path string, hash uint32) Ref { return v.t.findHashed(path, hash) }

// Stat returns a znode's stat as clients see it.
func (v View) Stat(r Ref) proto.Stat { return v.t.nodes.node(r).stat() }

// Persisted returns a znode's stat as snapshots store it.
func (v View) Persisted(r Ref) proto.StatPersisted { return v.t.nodes.node(r).persisted() }

// NumChildren returns the number of a znode's children.
func (v View) NumChildren(r Ref) int32 { return v.t.nodes.node(r).children }

// Digests returns the CRC of a znode's path and data, the znode's digest, and whether the
// tree's digest includes it.
func (v View) Digests(r Ref) (crc, sum uint32, inDigest bool) {
	n := v.t.nodes.node(r)
	return n.crc, n.sum, n.flags&flagNoDigest == 0
}

// DataLen returns the number of bytes in a znode's data.
func (v View) DataLen(r Ref) int { return max(0, int(v.t.nodes.node(r).dataLen)) }

// Data returns a znode's data, or nil if it is null.
func (v View) Data(r Ref) []byte { return v.t.data(v.t.nodes.node(r)) }

// ACL returns a znode's access control list.
func (v View) ACL(r Ref) []proto.ACL { return v.t.aclOf(r) }

// OpenACL reports whether everyone may do everything with the znode.
func (v View) OpenACL(r Ref) bool { return v.t.nodes.node(r).acl == openACL }

// Path builds a znode's path.
func (v View) Path(r Ref) string { return v.t.path(r) }

// ChildrenBytes returns how many bytes AppendChildren appends.
func (v View) ChildrenBytes(r Ref) int64 {
	n := v.t.nodes.node(r)
	return 4 + 4*int64(n.children) + int64(n.childNames)
}

// AppendChildren appends the names of a znode's children as a jute vector of
// strings.
func (v View) AppendChildren(b []byte, r Ref) []byte {
	n := v.t.nodes.node(r)
	b = binary.BigEndian.AppendUint32(b, uint32(n.children))
	for c := n.firstChild; c != 0; {
		k := v.t.nodes.node(c)
		b = binary.BigEndian.AppendUint32(b, k.nameLen)
		b = append(b, v.t.name(k)...)
		c = k.nextSib
	}
	return b
}

// Children calls yield with each child of r.
func (v View) Children(r Ref, yield func(Ref)) {
	for c := v.t.nodes.node(r).firstChild; c != 0; c = v.t.nodes.node(c).nextSib {
		yield(c)
	}
}

// Descendants counts the znodes below r, up to limit.
func (v View) Descendants(r Ref, limit int) (count int) {
	for at := r; count < limit; count++ {
		next := v.t.nodes.node(at).firstChild
		for next == 0 && at != r {
			n := v.t.nodes.node(at)
			if next = n.nextSib; next == 0 {
				at = n.parent
			}
		}
		if next == 0 {
			break
		}
		at = next
	}
	return count
}

// Nodes returns the number of znodes, the root included.
func (v View) Nodes() int { return v.t.nodes.live }

// DataSize returns the number of bytes in paths and data.
func (v View) DataSize() int64 { return v.t.dataBytes }

// Ephemerals returns the paths of a session's ephemeral znodes.
func (v View) Ephemerals(session int64) []string {
	set := v.t.ephemerals[session]
	if len(set) == 0 {
		return nil
	}
	paths := make([]string, 0, len(set))
	for _, r := range slices.Sorted(maps.Keys(set)) { // the same history gives the same closeSession
		paths = append(paths, v.t.path(r))
	}
	return paths
}

// EphemeralBytes returns the size of a session's ephemeral paths as a jute vector.
func (v View) EphemeralBytes(session int64) int64 {
	return 4 + 4*int64(len(v.t.ephemerals[session])) + v.t.ephBytes[session]
}

// EphemeralRefs returns a session's ephemeral znodes.
func (v View) EphemeralRefs(session int64) []Ref {
	set := v.t.ephemerals[session]
	return slices.AppendSeq(make([]Ref, 0, len(set)), maps.Keys(set))
}

// EphemeralCount returns the number of ephemeral znodes of all sessions.
func (v View) EphemeralCount() int { return v.t.ephCount }

// EphemeralOwners returns the sessions that have ephemeral znodes.
func (v View) EphemeralOwners() []int64 {
	return slices.AppendSeq(make([]int64, 0, len(v.t.ephemerals)), maps.Keys(v.t.ephemerals))
}

// Sessions returns every session's timeout in milliseconds.
func (v View) Sessions() map[int64]int32 { return maps.Clone(v.t.sessions) }

// HasSession reports whether the session exists, and its timeout.
func (v View) HasSession(id int64) (timeoutMs int32, ok bool) {
	timeoutMs, ok = v.t.sessions[id]
	return
}

// Internals.

func (t *Tree) hash(path string) uint32 {
	return fold(maphash.String(t.seed, path))
}

func fold(h uint64) uint32 { return uint32(h) ^ uint32(h>>32) }

func (t *Tree) find(path string) Ref { return t.findHashed(path, t.hash(path)) }

// findHashed looks up path by its hash, and confirms the match by comparing names up to the root.
func (t *Tree) findHashed(path string, h uint32) Ref {
	if path == "" || path == "/" {
		return rootRef
	}
	if path[0] != '/' {
		return 0
	}
	for r := *t.index.bucket(h); r != 0; {
		n := t.nodes.node(r)
		if n.hash == h && t.isPath(n, path) {
			return r
		}
		r = n.hnext
	}
	return 0
}

func (t *Tree) isPath(n *node, path string) bool {
	end := len(path)
	for {
		start := end - int(n.nameLen)
		if start < 1 || path[start-1] != '/' || path[start:end] != string(t.name(n)) {
			return false
		}
		end = start - 1
		if n.parent == rootRef {
			return end == 0
		}
		n = t.nodes.node(n.parent)
	}
}

func (t *Tree) name(n *node) []byte { return t.arena.bytes(n.block, n.bytes())[:n.nameLen] }

func (t *Tree) data(n *node) []byte {
	if n.dataLen < 0 {
		return nil
	}
	if n.dataLen == 0 {
		return []byte{}
	}
	return t.arena.bytes(n.block, n.bytes())[n.nameLen:]
}

func (t *Tree) aclOf(r Ref) []proto.ACL { return t.acls.lists[t.nodes.node(r).acl].list }

// path builds r's path; the root's is "/".
func (t *Tree) path(r Ref) string {
	if r == rootRef {
		return "/"
	}
	return string(t.appendPath(nil, r))
}

// appendPath appends r's path; the root's is "".
func (t *Tree) appendPath(b []byte, r Ref) []byte {
	size := 0
	for k := r; k != rootRef; {
		n := t.nodes.node(k)
		size += 1 + int(n.nameLen)
		k = n.parent
	}
	at := len(b) + size
	b = append(b, make([]byte, size)...)
	for k := r; k != rootRef; {
		n := t.nodes.node(k)
		at -= int(n.nameLen)
		copy(b[at:], t.name(n))
		at--
		b[at] = '/'
		k = n.parent
	}
	return b
}

// walk visits r and all below it, parents first.
func (t *Tree) walk(r Ref, visit func(Ref)) {
	visit(r)
	at := r
	for {
		n := t.nodes.node(at)
		if n.firstChild != 0 {
			at = n.firstChild
		} else {
			for at != r && t.nodes.node(at).nextSib == 0 {
				at = t.nodes.node(at).parent
			}
			if at == r {
				return
			}
			at = t.nodes.node(at).nextSib
		}
		visit(at)
	}
}

// Split splits a path into its parent's path ("" for the root) and its name.
func Split(path string) (parent, name string) {
	i := strings.LastIndexByte(path, '/')
	if i < 0 {
		return "", path
	}
	return path[:i], path[i+1:]
}

// put adds a new znode. Its parent must exist, unless it is the root.
func (t *Tree) put(path string, data []byte, acl aclID, st *proto.StatPersisted) Ref {
	var parent Ref
	name := ""
	if path != "" {
		var up string
		up, name = Split(path)
		parent = t.find(up)
	}
	return t.putChild(parent, path, name, data, t.sums.Path(path, data), acl, st)
}

// putChild is like put but takes the parent and the result of Digester.Path.
func (t *Tree) putChild(parent Ref, path, name string, data []byte, crc uint32, acl aclID, st *proto.StatPersisted) Ref {
	r := t.nodes.alloc()
	n := t.nodes.node(r)
	n.setPersisted(st)
	n.flags = flagLive
	n.acl = acl
	n.nameLen = uint32(len(name))
	n.dataLen = int32(len(data))
	if data == nil {
		n.dataLen = -1
	}
	if size := n.bytes(); size > 0 {
		n.block = t.arena.alloc(size)
		b := t.arena.bytes(n.block, size)
		copy(b, name)
		copy(b[len(name):], data)
	}
	n.crc = crc
	if parent != 0 {
		t.keep(parent)
		p := t.nodes.node(parent)
		if n.parent = parent; p.flags&flagNoDigest != 0 || path[:len(path)-len(name)] == proto.ZookeeperPath+"/" {
			n.flags |= flagNoDigest
		}
		if n.nextSib = p.firstChild; n.nextSib != 0 {
			t.nodes.node(n.nextSib).prevSib = r
		}
		p.firstChild = r
		p.children++
		p.childNames += uint64(len(name))
		n.hash = t.hash(path)
		t.index.insert(&t.nodes, r)
	}
	t.updateDigest(n)
	t.dataBytes += int64(len(path) + len(data))
	switch {
	case n.owner == 0:
	case proto.IsEphemeral(n.owner):
		set := t.ephemerals[n.owner]
		if set == nil {
			set = map[Ref]struct{}{}
			t.ephemerals[n.owner] = set
		}
		set[r] = struct{}{}
		t.ephBytes[n.owner] += int64(len(path))
		t.ephCount++
	default:
		t.containers++
	}
	return r
}

// remove removes a znode that has no children.
func (t *Tree) remove(r Ref, pathLen int) {
	n := t.nodes.node(r)
	t.keep(r)
	t.keep(n.parent)
	t.digest -= uint64(n.sum)
	t.dataBytes -= int64(pathLen) + int64(max(0, n.dataLen))
	p := t.nodes.node(n.parent)
	if n.prevSib != 0 {
		t.keep(n.prevSib)
		t.nodes.node(n.prevSib).nextSib = n.nextSib
	} else {
		p.firstChild = n.nextSib
	}
	if n.nextSib != 0 {
		t.nodes.node(n.nextSib).prevSib = n.prevSib
	}
	p.children--
	p.childNames -= uint64(n.nameLen)
	t.index.remove(&t.nodes, r)
	switch {
	case n.owner == 0:
	case proto.IsEphemeral(n.owner):
		set := t.ephemerals[n.owner]
		t.ephBytes[n.owner] -= int64(pathLen)
		if delete(set, r); len(set) == 0 {
			delete(t.ephBytes, n.owner)
			delete(t.ephemerals, n.owner)
		}
		t.ephCount--
	default:
		t.containers--
	}
	t.acls.drop(n.acl)
	t.release(n.block, n.bytes())
	t.nodes.release(r)
}

// setData replaces a znode's data without updating its stat.
func (t *Tree) setData(r Ref, path string, data []byte) {
	t.setSummed(r, data, t.sums.Path(path, data))
}

// setSummed is like setData but takes the result of Digester.Path.
func (t *Tree) setSummed(r Ref, data []byte, crc uint32) {
	t.keep(r)
	n := t.nodes.node(r)
	t.dataBytes += int64(len(data)) - int64(max(0, n.dataLen))
	old, size := n.bytes(), int(n.nameLen)+len(data)
	if !sameBlock(old, size) || len(t.past.open) > 0 { // a moment may need the old data
		block := t.arena.alloc(size)
		copy(t.arena.bytes(block, size), t.name(n))
		t.release(n.block, old)
		n.block = block
	}
	n.dataLen = int32(len(data))
	if data == nil {
		n.dataLen = -1
	}
	copy(t.arena.bytes(n.block, size)[n.nameLen:], data)
	n.crc = crc
}
