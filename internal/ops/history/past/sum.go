// SPDX-License-Identifier: Apache-2.0

package past

import (
	"bytes"
	"cmp"
	"hash/maphash"
	"slices"
	"strings"
	"unsafe"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/sys/spool"
	"paddock/proto"
	"paddock/zk"
)

// A sum is a storage.Sink that computes the digest of a tree without building it, and follows one znode.
// It sorts what happens to the znodes into buckets in a temporary file, and then adds up one bucket at
// a time. It leaves out rare cases of a replay, so its result counts only if it is the digest in the files.
type sum struct {
	path string
	one  summed
	data []byte
	acl  []proto.ACL

	children int32  // set by digest
	spans    []span // new events belong to the last one, if any
	replayed bool
	own      *storage.SnapDigest // the snapshot's, if that is of the zxid in its name
	err      error

	acls    map[int64][]proto.ACL
	seed    maphash.Seed
	sums    tree.Digester
	file    spool.File
	buckets [256]struct {
		blocks []spool.Block
		events []event
	}
}

// A span summarizes a run of transactions. sum.digest accumulates into it, so call digest only once if there are spans.
type span struct {
	delta        uint64 // the net change to the tree digest
	skipsVersion bool   // a setData skipped a version: an overwritten write is missing, which digests cannot detect
}

const eventsInBlock = 256

// An event is what the files say about one znode. It has no pointers, so it is stored as it is in memory.
type event struct {
	key     uint64 // the hash of the path
	stat    proto.StatPersisted
	crc     uint32 // of the path and the data
	span    int16  // its index in sum.spans, or -1
	kind    eventKind
	isChild bool // of sum.path
}

type eventKind uint8

const (
	loaded eventKind = iota
	created
	dataSet
	aclSet
	deleted
	childCreated
	childDeleted
)

// summed is what the digest needs of a znode.
type summed struct {
	stat            proto.StatPersisted
	crc             uint32
	exists, isChild bool
}

// apply does what tree.Writer does. A snapshot may have the effect of e already.
func (z *summed) apply(e *event) {
	switch {
	case e.kind == loaded, e.kind == created && !z.exists:
		*z = summed{e.stat, e.crc, true, e.isChild}
	case e.kind == dataSet:
		z.crc, z.stat.Version, z.stat.Mzxid, z.stat.Mtime = e.crc, e.stat.Version, e.stat.Mzxid, e.stat.Mtime
	case e.kind == aclSet:
		z.stat.Aversion = e.stat.Aversion
	case e.kind == deleted:
		z.exists = false
	case e.kind == childCreated && e.stat.Cversion > z.stat.Cversion:
		z.stat.Cversion, z.stat.Pzxid = e.stat.Cversion, e.stat.Pzxid
	case e.kind == childCreated && e.stat.Cversion == -1:
		z.stat.Cversion, z.stat.Pzxid = z.stat.Cversion+1, e.stat.Pzxid
	case e.kind == childDeleted:
		z.stat.Pzxid = max(z.stat.Pzxid, e.stat.Pzxid)
	}
}

// sumAt reads the files up to p. The caller closes the result, which holds any error.
func (l *listing) sumAt(p Point, path string) *sum {
	s := &sum{path: path, file: spool.File{Fits: l.TempFits}}
	s.Reset()
	src, err := l.source("")
	if err == nil {
		_, err = src.Load(s, p.Zxid)
	}
	s.err = cmp.Or(err, s.err)
	return s
}

func (s *sum) close() { s.file.Close() }

func (s *sum) Reset() {
	s.close()
	empty := spool.File{Fits: s.file.Fits}
	*s = sum{path: s.path, file: empty, seed: maphash.MakeSeed(), acls: map[int64][]proto.ACL{-1: zk.OpenACL}}
}

func (s *sum) LoadSession(int64, int32) {}

func (s *sum) LoadACL(key int64, list []proto.ACL) { s.acls[key] = slices.Clone(list) }

func (s *sum) LoadNode(path, data []byte, aclKey int64, st *proto.StatPersisted) error {
	if s.add(cmp.Or(string(path), "/"), data, event{kind: loaded, stat: *st}) {
		s.acl = s.acls[aclKey]
	}
	return nil // an error would make the snapshot seem damaged
}

func (s *sum) LoadDone(zxid proto.Zxid, digest *storage.SnapDigest) error {
	if digest != nil && digest.Version == proto.DigestVersion && digest.Zxid == zxid && zxid != 0 {
		s.own = digest
	}
	return nil
}

func (s *sum) Replay(t *proto.Txn) error {
	s.replayed = true
	for c := range change.All(t) {
		e := event{stat: proto.StatPersisted{Czxid: t.Zxid, Mzxid: t.Zxid, Pzxid: t.Zxid, Ctime: t.Time, Mtime: t.Time, EphemeralOwner: c.Owner}}
		switch c.Op {
		case change.Create:
			s.add(parentOf(c.Path), nil, event{kind: childCreated, stat: proto.StatPersisted{Cversion: c.Counter, Pzxid: t.Zxid}})
			e.kind = created
		case change.SetData:
			e.kind, e.stat.Version = dataSet, c.Version
		case change.SetACL:
			e.kind, e.stat.Aversion = aclSet, c.Version
		case change.Delete:
			s.add(parentOf(c.Path), nil, event{kind: childDeleted, stat: proto.StatPersisted{Pzxid: t.Zxid}})
			e.kind = deleted
		}
		if s.add(c.Path, c.Data, e) && c.ACL != nil {
			s.acl = slices.Clone(c.ACL)
		}
	}
	return s.err
}

func parentOf(path string) string { return path[:max(1, strings.LastIndexByte(path, '/'))] }

// add files an event, and reports whether it is of the znode that s follows.
func (s *sum) add(path string, data []byte, e event) (followed bool) {
	if path == "" || s.err != nil || strings.HasPrefix(path, proto.ZookeeperPath+"/") { // the digest leaves these out
		return false
	}
	e.key, e.isChild = maphash.String(s.seed, path), path != "/" && parentOf(path) == s.path
	e.span = int16(len(s.spans) - 1)
	hasData := e.kind == loaded || e.kind == created || e.kind == dataSet
	if hasData {
		e.crc = s.sums.Path(strings.TrimSuffix(path, "/"), data)
	}
	b := &s.buckets[e.key%uint64(len(s.buckets))]
	if b.events = append(b.events, e); len(b.events) == eventsInBlock {
		var at spool.Block
		at, s.err = s.file.Put(bytesOf(b.events))
		b.blocks, b.events = append(b.blocks, at), b.events[:0]
	}
	if path != s.path {
		return false
	}
	if hasData && (e.kind != created || !s.one.exists) {
		s.data = bytes.Clone(data)
	}
	s.one.apply(&e)
	return true
}

func bytesOf(events []event) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(&events[0])), len(events)*int(unsafe.Sizeof(events[0])))
}

// digest returns that of the tree so far, and reports whether the files could be read.
func (s *sum) digest() (digest uint64, ok bool) {
	znodes, block := map[uint64]summed{}, make([]event, eventsInBlock)
	apply := func(events []event) {
		for i := range events {
			z := znodes[events[i].key]
			s.apply(&z, &events[i])
			if z.exists {
				znodes[events[i].key] = z
			} else {
				delete(znodes, events[i].key)
			}
		}
	}
	s.children = 0
	for i := 0; i < len(s.buckets) && s.err == nil; i++ {
		for _, at := range s.buckets[i].blocks {
			stored, err := s.file.Get(at)
			s.err = cmp.Or(s.err, err)
			copy(bytesOf(block), stored)
			apply(block)
		}
		apply(s.buckets[i].events)
		for _, z := range znodes {
			if digest += uint64(s.sums.Node(z.crc, &z.stat)); z.isChild {
				s.children++
			}
		}
		clear(znodes)
	}
	return digest, s.err == nil
}

// apply applies e to z, and adds the effect to the span of e.
func (s *sum) apply(z *summed, e *event) {
	if e.span < 0 {
		z.apply(e)
		return
	}
	span := &s.spans[e.span]
	span.skipsVersion = span.skipsVersion || e.kind == dataSet && e.stat.Version != z.stat.Version+1
	if z.exists {
		span.delta -= uint64(s.sums.Node(z.crc, &z.stat))
	}
	z.apply(e)
	if z.exists {
		span.delta += uint64(s.sums.Node(z.crc, &z.stat))
	}
}

// prove returns the digest, and reports whether it is sure to be that of the tree at p.
func (s *sum) prove(p Point) (digest uint64, ok bool) {
	if !p.hasDigest && (p.logged || s.replayed) {
		return 0, false
	}
	digest, ok = s.digest()
	return digest, ok && (!p.hasDigest || digest == p.digest) && (s.replayed || s.own == nil || digest == s.own.Tree)
}

// znode returns the one that s follows. Call digest first.
func (s *sum) znode() *Znode {
	if !s.one.exists {
		return nil
	}
	return newZnode(s.path, s.one.stat, s.children, s.acl, s.data)
}
