// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"paddock/proto"
)

// An Announcer is notified of changes while the applier makes them, before any reader can
// see them. A watcher needs READ permission in the given ACLs
// (docs/protocol/watches.md#permissions).
type Announcer interface {
	Created(path string, acl, parentACL []proto.ACL)
	Deleted(path string, acl, parentACL []proto.ACL)
	DataChanged(path string, acl []proto.ACL)
}

// A Writer changes the tree. It holds the write lock until Close, and is not safe for
// concurrent use.
type Writer struct {
	t  *Tree
	to Announcer
}

// Write locks the tree for writing. The Announcer may be nil.
func (t *Tree) Write(to Announcer) Writer {
	t.lock.lock()
	return Writer{t, to}
}

// Close unlocks the tree.
func (w Writer) Close() {
	w.t.checkMemory()
	w.t.size.Store(int64(w.t.nodes.live))
	w.t.sweep()
	w.t.publishMemory()
	w.t.lock.unlock()
}

// View returns a view for use between two changes. The caller must not close it.
func (w Writer) View() View { return View{t: w.t} }

// Apply applies one transaction.
func (w Writer) Apply(t *proto.Txn) {
	switch b := t.Body.(type) {
	case *proto.MultiTxn:
		if !b.Failed() {
			for i := range b.Ops {
				w.ApplyOp(t, b.Ops[i])
			}
		}
	default:
		w.ApplyOp(t, proto.SubTxn{Type: t.Type, Body: t.Body})
	}
	w.Done(t.Zxid)
}

// Done records that all of transaction z is applied. It may move znodes, so earlier Refs become invalid.
func (w Writer) Done(z proto.Zxid) {
	w.t.zxid = max(w.t.zxid, z)
	w.t.offsetGrowth()
	held := w.View().Held()
	if w.t.growth.Due(held.All) {
		w.t.growth.Resize(held)
	}
}

// ApplyOp applies one operation of a multi, or the only operation of another transaction.
// The caller then calls Done. ApplyOp returns the znode that it created or changed, or 0.
func (w Writer) ApplyOp(t *proto.Txn, op proto.SubTxn) Ref { return w.ApplyFound(t, op, Found{}) }

// ApplyFound is like ApplyOp but reuses an earlier lookup.
func (w Writer) ApplyFound(t *proto.Txn, op proto.SubTxn, f Found) Ref {
	switch b := op.Body.(type) {
	case *proto.CreateTxn:
		owner := int64(0)
		if b.Ephemeral {
			owner = t.Session
		}
		return w.create(t, b.Path, b.Data, b.ACL, owner, b.ParentCversion, op.Type == proto.OpCreate, f)
	case *proto.CreateContainerTxn:
		return w.create(t, b.Path, b.Data, b.ACL, proto.ContainerOwner, b.ParentCversion, false, f)
	case *proto.CreateTTLTxn:
		return w.create(t, b.Path, b.Data, b.ACL, proto.TTLOwner(b.TTL), b.ParentCversion, false, f)
	case *proto.DeleteTxn:
		w.remove(t.Zxid, b.Path, f)
	case *proto.SetDataTxn:
		return w.setData(t, b, f)
	case *proto.SetACLTxn:
		return w.setACL(b, f)
	case *proto.CreateSessionTxn:
		w.t.sessions[t.Session] = b.TimeOut
	case *proto.CloseSessionTxn:
		w.closeSession(t, b.Paths)
	case nil:
		if op.Type == proto.OpCloseSession {
			w.closeSession(t, nil)
		}
	}
	return 0
}

// bumpParent updates a parent's cversion and pzxid for a new child.
func (t *Tree) bumpParent(p Ref, cversion int32, z proto.Zxid) {
	t.keep(p)
	n := t.nodes.node(p)
	if cversion == -1 {
		cversion = n.cversion + 1
	}
	if cversion <= n.cversion {
		return
	}
	n.cversion, n.pzxid = cversion, int64(z)
	t.updateDigest(n)
}

func (w Writer) create(txn *proto.Txn, path string, data []byte, acl []proto.ACL, owner int64, cversion int32, plainType bool, f Found) Ref {
	t := w.t
	up, name := Split(path)
	parent, r := f.ref, Ref(0) // the lookup showed that the znode does not exist
	if !t.valid(f) {
		parent, r = t.find(up), t.find(path)
	}
	if parent == 0 || path == "" || path == "/" {
		return 0
	}
	if r != 0 {
		// Replay over a snapshot that has the znode already (docs/protocol/recovery.md#replay).
		t.keep(r)
		n := t.nodes.node(r)
		t.replaceACL(n, acl)
		if plainType {
			t.bumpParent(parent, cversion, txn.Zxid)
		}
		return r
	}
	st := proto.StatPersisted{Czxid: txn.Zxid, Mzxid: txn.Zxid, Pzxid: txn.Zxid, Ctime: txn.Time, Mtime: txn.Time, EphemeralOwner: owner}
	id := t.acls.take(acl)
	t.bumpParent(parent, cversion, txn.Zxid)
	r = t.putChild(parent, path, name, data, t.sum(f, path, data), id, &st)
	if _, isTTL := proto.OwnerTTL(owner); isTTL {
		t.TTLCreated.Add(1)
	}
	t.quotaCreated(r, path, up, name, data)
	if w.to != nil {
		w.to.Created(path, t.acls.lists[id].list, t.aclOf(parent))
	}
	return r
}

func (w Writer) remove(z proto.Zxid, path string, f Found) {
	t := w.t
	up, name := Split(path)
	r := t.resolve(f, path)
	parent := rootRef
	if r > rootRef {
		parent = t.nodes.node(r).parent
	} else if parent = t.find(up); parent == 0 {
		return
	}
	p := t.nodes.node(parent)
	if p.pzxid < int64(z) {
		t.keep(parent)
		p.pzxid = int64(z)
		t.updateDigest(p)
	}
	if r == 0 || r == rootRef {
		return
	}
	if t.nodes.node(r).children > 0 {
		// Replay over a fuzzy snapshot: these children were created after the znode was deleted
		// and recreated. The log will create them again.
		t.removeBelow(r)
	}
	acl := t.aclOf(r)
	dataLen := max(0, t.nodes.node(r).dataLen)
	if _, isTTL := proto.OwnerTTL(t.nodes.node(r).owner); isTTL {
		t.TTLDeleted.Add(1)
	}
	t.remove(r, len(path))
	t.quotaRemoved(path, up, name, int64(dataLen))
	if w.to != nil {
		w.to.Deleted(path, acl, t.aclOf(parent))
	}
}

// removeBelow removes all descendants of r.
func (t *Tree) removeBelow(r Ref) {
	for c := t.nodes.node(r).firstChild; c != 0; c = t.nodes.node(r).firstChild {
		t.removeBelow(c)
		t.remove(c, len(t.path(c)))
	}
}

func (w Writer) setData(txn *proto.Txn, b *proto.SetDataTxn, f Found) Ref {
	t := w.t
	r := t.resolve(f, b.Path)
	if r == 0 {
		return 0
	}
	n := t.nodes.node(r)
	grown := int64(len(b.Data)) - int64(max(0, n.dataLen))
	t.setSummed(r, b.Data, t.sum(f, rootless(b.Path), b.Data))
	n.version, n.mzxid, n.mtime = b.Version, int64(txn.Zxid), txn.Time
	t.updateDigest(n)
	t.quotaChanged(b.Path, 0, grown)
	if w.to != nil {
		w.to.DataChanged(b.Path, t.aclOf(r))
	}
	return r
}

// rootless returns path in the form that digests use, where the root is "".
func rootless(path string) string {
	if path == "/" {
		return ""
	}
	return path
}

func (w Writer) setACL(b *proto.SetACLTxn, f Found) Ref {
	t := w.t
	r := t.resolve(f, b.Path)
	if r == 0 {
		return 0
	}
	n := t.nodes.node(r)
	t.keep(r)
	for _, s := range t.snaps {
		s.keepACL(r, n)
	}
	t.replaceACL(n, b.ACL)
	n.aversion = b.Version
	t.updateDigest(n)
	return r
}

func (w Writer) closeSession(txn *proto.Txn, paths []string) {
	delete(w.t.sessions, txn.Session)
	for _, p := range paths {
		w.remove(txn.Zxid, p, Found{})
	}
	refs, rest := w.View().EphemeralNodes(txn.Session)
	w.t.forgetOwner(txn.Session) // at once, which is much cheaper than znode by znode
	for i, p := range rest {
		w.remove(txn.Zxid, p, w.View().Found(refs[i]))
	}
}
