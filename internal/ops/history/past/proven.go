// SPDX-License-Identifier: Apache-2.0

package past

import (
	"context"
	"errors"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/proto"
)

// ProvenACLs returns the ACLs at m, and fails wherever Tree does. A log that is missing before an election
// shows only in the digests, and may have had a setACL. It loads a tree only if no digest proves the result.
func (f *Files) ProvenACLs(ctx context.Context, m Moment) (*ACLs, error) {
	l, err := f.listFrom(ctx, m)
	if err != nil {
		return nil, err
	}
	p, last, err := l.resolve(m)
	if err != nil {
		return nil, err
	}
	if acls, proved := l.proveACLs(p); proved {
		return acls, nil
	}
	s, err := l.tree(p, last)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	return aclsOf(s.Tree), nil
}

func (l *listing) proveACLs(p Point) (acls *ACLs, proved bool) {
	_, covered := l.snapshotAt(p)
	src, err := l.source("")
	if !covered || err != nil {
		return nil, false
	}
	s := &summedACLs{}
	s.Reset()
	defer s.sum.close()
	_, err = src.Load(s, p.Zxid)
	if err != nil {
		return nil, false
	}
	_, proved = s.sum.prove(p)
	return s.lists.acls, proved
}

func aclsOf(t *tree.Tree) *ACLs {
	v := t.View(0)
	defer v.Close()
	acls := newACLs()
	var visit func(tree.Ref)
	visit = func(ref tree.Ref) {
		if owner := v.Persisted(ref).EphemeralOwner; owner != 0 || !v.OpenACL(ref) {
			acls.Apply(change.Change{Op: change.Create, Path: v.Path(ref), ACL: v.ACL(ref), Owner: owner})
		}
		v.Children(ref, visit)
	}
	visit(v.Find("/"))
	return acls
}

// summedACLs is a storage.Sink that takes the ACLs and their proof from one reading of the files.
type summedACLs struct {
	sum   sum
	lists aclSink
}

func (s *summedACLs) Reset() {
	s.sum.Reset()
	s.lists.Reset()
}

func (s *summedACLs) LoadSession(int64, int32) {}

func (s *summedACLs) LoadACL(key int64, list []proto.ACL) { s.lists.LoadACL(key, list) }

func (s *summedACLs) LoadNode(path, data []byte, aclKey int64, st *proto.StatPersisted) error {
	return errors.Join(s.sum.LoadNode(path, data, aclKey, st), s.lists.LoadNode(path, data, aclKey, st))
}

func (s *summedACLs) LoadDone(zxid proto.Zxid, digest *storage.SnapDigest) error {
	return s.sum.LoadDone(zxid, digest)
}

func (s *summedACLs) Replay(t *proto.Txn) error {
	return errors.Join(s.sum.Replay(t), s.lists.Replay(t))
}
