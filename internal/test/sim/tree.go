// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"bytes"
	"slices"

	"paddock/internal/data/tree"
	"paddock/proto"
)

// snap is a snapshot of a real tree. It began at the history at, and may show
// changes up to fuzzy.
type snap struct {
	at      *moment
	fuzzy   proto.Zxid
	foreign bool // it came from a leader, and the log may lack what it holds
	whole   bool // all of it has been sent

	sessions map[int64]int32
	acls     []tree.SnapshotACL
	nodes    []savedNode
}

type savedNode struct {
	path, data []byte
	acl        int64
	stat       proto.StatPersisted
}

// emptySnap returns the snapshot in a new data directory.
func emptySnap(root *moment) snap {
	v := service{tree: tree.New(), applied: root}
	defer v.tree.Close()
	return v.beginSnapshot()()
}

// beginSnapshot begins a snapshot. The function that it returns reads the znodes, so
// the snapshot is fuzzy if the tree changes in between. That function must not be
// called once the tree has been replaced.
func (v *service) beginSnapshot() (finish func() snap) {
	from := v.tree.Snapshot()
	v.snapshots = append(v.snapshots, from)
	sn := snap{at: v.applied, sessions: from.Sessions(), acls: from.ACLs()}
	return func() snap {
		i := slices.Index(v.snapshots, from)
		if i < 0 {
			panic("a tree was replaced while it was being read")
		}
		v.snapshots = slices.Delete(v.snapshots, i, i+1)
		defer from.Close()
		_ = from.Nodes(func(path, data []byte, acl int64, st *proto.StatPersisted) error {
			sn.nodes = append(sn.nodes, savedNode{bytes.Clone(path), bytes.Clone(data), acl, *st})
			return nil
		})
		sn.fuzzy = max(v.fuzzy, v.applied.zxid)
		return sn
	}
}

// fill loads the snapshot and replays the history from there to the moment to.
func (sn *snap) fill(l *tree.Loader, to *moment) error {
	for id, ms := range sn.sessions {
		l.LoadSession(id, ms)
	}
	for _, a := range sn.acls {
		l.LoadACL(a.Key, a.List)
	}
	for _, n := range sn.nodes {
		if err := l.LoadNode(n.path, n.data, n.acl, &n.stat); err != nil {
			return err
		}
	}
	if err := l.LoadDone(sn.at.zxid); err != nil {
		return err
	}
	var log []*moment
	for m := to; m != sn.at; m = m.prev {
		log = append(log, m)
	}
	for _, m := range slices.Backward(log) {
		l.Apply(&m.txn)
	}
	return nil
}

// replaceTree replaces the tree with a snapshot and the history after it.
func (v *service) replaceTree(sn snap, to *moment, fuzzy bool) {
	if err := v.restore(func(l *tree.Loader) error { return sn.fill(l, to) }, fuzzy); err != nil {
		v.s.fail("%v", err)
		return
	}
	v.loaded(sn, to)
}

// breakTree leaves the tree as a transfer does that breaks off.
func (v *service) breakTree() {
	v.s.half = v.restore(func(*tree.Loader) error { return errBroken }, true) != nil
}

func (v *service) restore(load func(*tree.Loader) error, fuzzy bool) error {
	v.catchUp()
	for _, open := range v.snapshots {
		open.Close()
	}
	v.snapshots = nil
	for _, c := range v.conns {
		c.write() // its replies are judged by the history that they were read from
	}
	return v.pipe.Restore(load, fuzzy)
}

func (v *service) loaded(sn snap, to *moment) {
	v.s.decided, v.s.half = to, false
	v.applied, v.fuzzy = to, sn.fuzzy
	v.checkTree()
}

// checkTree compares the tree with its history. A fuzzy tree may differ as long as
// it is not served.
func (v *service) checkTree() {
	m := v.applied
	if m.zxid < v.fuzzy && !v.serves() {
		return
	}
	v.checkStray()
	view := v.tree.View(0)
	defer view.Close()
	var got state
	for i := range got {
		if n := view.Find(pathOf(i)); n != 0 {
			got[i] = znodeOf(view.Data(n), view.Stat(n))
		}
	}
	lacks := func(id int64) bool { _, ok := view.HasSession(id); return !ok }
	switch {
	case got != m.state || view.Zxid() != m.zxid || slices.ContainsFunc(m.sessions, lacks):
		v.s.fail("has another state than its history gives at %s", short(m.zxid))
	case v.s.r.strayed != nil, v.s.r.split != nil: // checkStray and unsettled judge the digests
	case m.digest.Version != 0 && m.digest.Tree != view.Digest() || v.pipe.Counts().DigestMismatches.Load() > 0:
		v.s.fail("has another digest than the leader at %s", short(m.zxid))
	}
}
