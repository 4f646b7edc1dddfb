// SPDX-License-Identifier: Apache-2.0

package past

import (
	"context"

	"paddock/internal/data/change"
	"paddock/internal/data/tree"
	"paddock/internal/ops/progress"
	"paddock/proto"
)

// Znode returns the znode at path as it was at m, or nil. It loads no tree if the files have a digest
// that proves the result.
func (f *Files) Znode(ctx context.Context, m Moment, path string) (*Znode, Point, error) {
	l, err := f.list(ctx)
	if err != nil {
		return nil, Point{}, err
	}
	p, last, err := l.resolve(m)
	if err != nil {
		return nil, p, err
	}
	if _, ok := l.snapshotAt(p); ok && !tree.Contains(proto.ZookeeperPath, path) {
		progress.Or(f.Progress).Start("reading "+p.Zxid.String(), 0, "bytes")
		s := l.sumAt(p, path)
		defer s.close()
		_, proved := s.prove(p)
		if progress.Or(f.Progress).Clear(); proved && (!s.one.exists || s.acl != nil) {
			return s.znode(), p, nil
		}
	}
	s, err := l.tree(p, last)
	if err != nil {
		return nil, p, err
	}
	defer s.Close()
	return s.Znode(path), p, nil
}

// leadsTo reports whether t, which has a digest, is sure to have been made for the state at p. See State.leadsTo.
func (l *listing) leadsTo(p Point, t *proto.Txn) bool {
	var first change.Change
	for first = range change.All(t) {
		break
	}
	s := l.sumAt(p, first.Path)
	defer s.close()
	if first.Op == change.SetData && first.Version != s.one.stat.Version+1 {
		return false
	}
	s.Replay(t)
	digest, ok := s.digest()
	return ok && digest == t.Digest.Tree
}

// digestAt returns the digest of the tree at p.
func (l *listing) digestAt(p Point) (uint64, error) {
	sum := l.sumAt(p, "")
	defer sum.close()
	if digest, ok := sum.prove(p); ok {
		return digest, nil
	}
	s, err := l.load(p, "")
	if err != nil {
		return 0, err
	}
	defer s.Close()
	return s.digest, nil
}
