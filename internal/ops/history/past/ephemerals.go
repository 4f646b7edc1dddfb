// SPDX-License-Identifier: Apache-2.0

package past

import (
	"maps"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/proto"
)

// A changeReader turns steps into changes. Before 3.6, and with closeSessionTxn.enabled=false,
// the end of a session does not name its znodes. So the reader tracks the ephemeral znodes.
type changeReader struct {
	*listing
	known    ephemerals
	complete bool   // known also has the znodes from before the walk, or its last gap
	tried    string // the snapshot that last failed to complete it
}

// changes takes note of s, and returns its changes if they are wanted. They are valid until the next call.
func (r *changeReader) changes(s step, wanted bool) []Change {
	if s.gap || s.from.Zxid == 0 {
		r.known, r.complete = ephemerals{}, !s.gap
	}
	if s.txn == nil {
		return nil
	}
	if wanted && namesNoZnodes(s.txn) && !r.complete {
		if r.complete = !s.gap && r.recall(s.from); !r.complete {
			r.Warnf("closeSession transactions in these logs do not list the deleted znodes: " +
				"the removal of ephemeral znodes older than the logs may be missing")
		}
	}
	if list := r.known.apply(s.txn); wanted {
		return list
	}
	return nil
}

// deletesEphemeral reports whether r must see a change, or else would repeat it at the end of a session.
func (r *changeReader) deletesEphemeral(g change.Glimpse) bool {
	return g.Op == change.Delete && r.known.owners[g.Path] != 0
}

func namesNoZnodes(t *proto.Txn) bool { return t.Type == proto.OpCloseSession && t.Body == nil }

// recall reads the ephemeral znodes at p from a snapshot and its logs, and reports whether it could.
func (r *changeReader) recall(p Point) bool {
	base, ok := r.snapshotAt(p)
	if !ok || base.Path == r.tried {
		return false
	}
	r.tried = base.Path
	var e ephemerals
	if _, err := storage.ReadSnapshot(r.FS(r.ctx), base.Path, storage.AnyLength, &e); err != nil {
		return false
	}
	err := r.walk(AtZxid(base.Zxid), func(s step) error {
		switch {
		case s.to.Zxid <= base.Zxid:
		case s.to.Zxid > p.Zxid:
			return errStop
		case s.gap:
			return ErrNotCovered
		case s.txn != nil:
			e.apply(s.txn)
		}
		return nil
	})
	if err == nil {
		r.known = e
	}
	return err == nil
}

// ephemerals is a set of ephemeral znodes, and a storage.TreeSink. The zero value is empty.
type ephemerals struct {
	owners map[string]int64
	paths  map[int64]map[string]bool
	list   []Change // reused
}

// apply updates the set and returns the changes of t.
func (e *ephemerals) apply(t *proto.Txn) []Change {
	if namesNoZnodes(t) {
		t = new(*t)
		t.Body = &proto.CloseSessionTxn{Paths: slices.Sorted(maps.Keys(e.paths[t.Session]))}
	}
	e.list = appendChanges(e.list[:0], t)
	for _, c := range e.list {
		if c.Op == change.Create || c.Op == change.Delete {
			e.setOwner(c.Path, c.Owner)
		}
	}
	if t.Type == proto.OpCloseSession {
		delete(e.paths, t.Session)
	}
	return e.list
}

func (e *ephemerals) setOwner(path string, owner int64) {
	delete(e.paths[e.owners[path]], path)
	delete(e.owners, path)
	if !proto.IsEphemeral(owner) {
		return
	}
	if e.owners == nil {
		e.owners, e.paths = map[string]int64{}, map[int64]map[string]bool{}
	}
	if e.paths[owner] == nil {
		e.paths[owner] = map[string]bool{}
	}
	e.owners[path], e.paths[owner][path] = owner, true
}

func (*ephemerals) LoadSession(int64, int32)   {}
func (*ephemerals) LoadACL(int64, []proto.ACL) {}

func (e *ephemerals) LoadNode(path, _ []byte, _ int64, st *proto.StatPersisted) error {
	e.setOwner(string(path), st.EphemeralOwner)
	return nil
}
