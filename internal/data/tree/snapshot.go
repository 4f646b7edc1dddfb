// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"slices"

	"paddock/proto"
)

// A Snapshot reads the tree for a snapshot file while the applier keeps running. It yields
// the znodes that existed at Zxid and still exist when it reaches them. Some may show
// later changes; replaying the log from Zxid gives the same result either way
// (docs/protocol/recovery.md#replay). Znodes created after Zxid are left to the log, so no
// path appears twice and no child lacks its parent.
type Snapshot struct {
	Zxid   proto.Zxid
	Znodes int // at Zxid, including the root
	// MaxRetained bounds LongView.Retained for an exact snapshot; beyond it, Nodes returns ErrRetained. 0 is no bound.
	MaxRetained int64

	t        *Tree
	sessions map[int64]int32
	lists    []SnapshotACL
	at       Ref // the next to visit
	limit    Ref
	moved    []Ref         // znodes that have moved before they were written
	done     []uint64      // bitmap of the Refs already written
	oldACL   map[Ref]aclID // ACLs as of Zxid, for znodes whose ACL has changed since

	longView *LongView // set by ExactSnapshot
	digest   uint64    // likewise
}

// SnapshotACL is an ACL and the key by which znodes refer to it.
type SnapshotACL struct {
	Key  int64
	List []proto.ACL
}

// snapshotBatch is how many znodes are copied under one read lock.
const snapshotBatch = 256

// Snapshot begins a snapshot at the current zxid. Several may be open at once. The caller
// must call Close.
func (t *Tree) Snapshot() *Snapshot {
	t.lock.lock()
	defer t.lock.unlock()
	return t.snapshot()
}

func (t *Tree) snapshot() *Snapshot {
	s := &Snapshot{Zxid: t.zxid, Znodes: t.nodes.live, t: t, sessions: View{t: t}.Sessions(), at: rootRef, limit: t.nodes.next, oldACL: map[Ref]aclID{}}
	s.done = make([]uint64, s.limit/64+1)
	for id, e := range t.acls.lists {
		if e.refs > 0 {
			s.lists = append(s.lists, SnapshotACL{int64(id), e.list})
		}
	}
	t.acls.hold()
	t.snaps = append(t.snaps, s)
	return s
}

// Close ends the snapshot.
func (s *Snapshot) Close() {
	if s.longView != nil {
		s.longView.Close()
	}
	s.t.lock.lock()
	defer s.t.lock.unlock()
	i := slices.Index(s.t.snaps, s)
	if i < 0 { // it is closed already, or the tree was replaced
		return
	}
	s.t.snaps = slices.Delete(s.t.snaps, i, i+1)
	s.t.acls.unhold()
}

// Sessions returns the sessions at Zxid, with their timeouts in milliseconds.
func (s *Snapshot) Sessions() map[int64]int32 { return s.sessions }

// ACLs returns the ACLs in use at Zxid.
func (s *Snapshot) ACLs() []SnapshotACL { return s.lists }

// End returns the zxid of the last transaction applied and the digest of the
// tree after it.
func (s *Snapshot) End() (proto.Zxid, uint64) {
	if s.longView != nil {
		return s.Zxid, s.digest
	}
	v := s.t.View(0)
	defer v.Close()
	return v.Zxid(), v.Digest()
}

// keepACL saves a znode's ACL before it changes, since the file's ACL table may lack the new one.
func (s *Snapshot) keepACL(r Ref, n *node) {
	if _, ok := s.oldACL[r]; !ok && n.czxid <= int64(s.Zxid) {
		s.oldACL[r] = n.acl
	}
}

// follow notes that a znode is about to move. The snapshot would otherwise lose a znode that moves to a
// place that it has passed, and repeat one that moves ahead.
func (s *Snapshot) follow(from, to Ref) {
	wanted := s.wanted(from)
	s.limit = max(s.limit, to+1)
	for len(s.done) <= int(to/64) {
		s.done = append(s.done, 0)
	}
	s.done[to/64] |= 1 << (to % 64)
	if !wanted {
		return
	}
	s.done[to/64] &^= 1 << (to % 64)
	s.moved = append(s.moved, to)
	delete(s.oldACL, to) // of a deleted znode
	if old, ok := s.oldACL[from]; ok {
		s.oldACL[to] = old
	}
}

// next returns the next place to visit, or 0 at the end.
func (s *Snapshot) next() Ref {
	if len(s.moved) > 0 {
		return pop(&s.moved)
	}
	if s.at == s.limit {
		return 0
	}
	s.at++
	return s.at - 1
}

type snapNode struct {
	path, data int // lengths in the batch's bytes
	null       bool
	acl        aclID
	st         proto.StatPersisted
}

// placed says where the bytes of a batch have a znode's path.
type placed struct {
	ref        Ref
	start, len int
}

// Nodes calls yield for each znode, parents first; the root's path is "". The
// bytes are valid during the call. No lock is held while yield runs.
func (s *Snapshot) Nodes(yield func(path, data []byte, aclKey int64, st *proto.StatPersisted) error) error {
	if s.longView != nil {
		return s.exactNodes(yield)
	}
	var (
		batch []snapNode
		bytes []byte
		chain []Ref
	)
	t := s.t
	for at := rootRef; at != 0; {
		batch, bytes = batch[:0], bytes[:0]
		t.lock.rlock(uint32(at))
		slot := uint32(at)
		var last, up placed // the previous znode and its parent
		for at != 0 && len(batch) < snapshotBatch && len(bytes) < 1<<20 {
			at = s.next()
			chain = chain[:0]
			for r := at; r != 0 && s.wanted(r); r = t.nodes.node(r).parent {
				chain = append(chain, r)
			}
			for i := len(chain) - 1; i >= 0; i-- {
				r := chain[i]
				n := t.nodes.node(r)
				s.done[r/64] |= 1 << (r % 64)
				k := snapNode{null: n.dataLen < 0, acl: n.acl, st: n.persisted()}
				if old, ok := s.oldACL[r]; ok {
					k.acl = old
				}
				start := len(bytes)
				if n.parent == last.ref {
					up = last
				}
				if r != rootRef && n.parent == up.ref { // saves a walk to the root, for which writers would wait
					bytes = append(append(append(bytes, bytes[up.start:][:up.len]...), '/'), t.name(n)...)
				} else {
					bytes = t.appendPath(bytes, r)
				}
				k.path = len(bytes) - start
				last, up = placed{r, start, k.path}, placed{n.parent, start, k.path - 1 - int(n.nameLen)}
				data := t.data(n)
				bytes = append(bytes, data...)
				k.data = len(data)
				batch = append(batch, k)
			}
		}
		t.lock.runlock(slot)
		rest := bytes
		for i := range batch {
			k := &batch[i]
			data := rest[k.path : k.path+k.data]
			if k.null {
				data = nil
			}
			if err := yield(rest[:k.path], data, k.acl.diskKey(), &k.st); err != nil {
				return err
			}
			rest = rest[k.path+k.data:]
		}
	}
	return nil
}

// wanted reports whether the znode at r still has to be written.
func (s *Snapshot) wanted(r Ref) bool {
	n := s.t.nodes.node(r)
	return n.flags&flagLive != 0 && n.czxid <= int64(s.Zxid) && r < s.limit && s.done[r/64]&(1<<(r%64)) == 0
}
