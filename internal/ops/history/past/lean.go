// SPDX-License-Identifier: Apache-2.0

package past

import (
	"cmp"
	"context"
	"math"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/ops/progress"
	"paddock/proto"
)

// Znode returns the znode at path as it was at m, or nil. It loads no tree if the files have a digest
// that proves the result.
func (f *Files) Znode(ctx context.Context, m Moment, path string) (*Znode, Point, error) {
	l, err := f.listFrom(ctx, m)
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

// CheckDigest fails wherever Tree would find that the files contradict their digest at m. It loads a tree only if
// they have no digest there, or to confirm a mismatch.
func (f *Files) CheckDigest(ctx context.Context, m Moment) error {
	_, _, err := f.Znode(ctx, m, "/")
	return err
}

// An election identifies an epoch change. It ends at the new epoch's first transaction with a digest.
type election struct {
	from   proto.Zxid
	digest uint64 // the latest digest logged at or before from
	to     Point
}

// proveElections checks all elections between p and the next snapshot in one replay. It sets l.gaps to false
// for those whose digests show that no change is missing. The caller checks the rest with State.leadsTo.
func (l *listing) proveElections(p Point) {
	if l.gaps == nil {
		l.gaps = map[election]bool{}
	}
	s := l.sumAt(p, "")
	defer s.close()
	elections := l.replayElections(s, p.Zxid, p.digest)
	digest, ok := s.digest()
	for _, span := range s.spans {
		digest -= span.delta // rewind to the digest at p
	}
	for i, e := range elections {
		if ok && !s.spans[i].skipsVersion && digest+s.spans[i].delta == e.to.digest {
			l.gaps[e] = false
		}
		digest = e.to.digest // so that one gap does not fail all later elections
	}
}

// replayElections replays the transactions after last into s, and stops at the next snapshot or the first
// read error. It returns the elections that it finds; s.spans[i] ends with elections[i].
func (l *listing) replayElections(s *sum, last proto.Zxid, digest uint64) (elections []election) {
	next, _ := searchFiles(l.snapshots, last+1)
	s.spans = []span{{}}
	replay := func(e storage.Entry) error {
		if e.Zxid <= last {
			return nil
		}
		t, err := e.Txn()
		if err != nil || len(s.spans) == math.MaxInt16 || next < len(l.snapshots) && e.Zxid > l.snapshots[next].Zxid {
			return errStop
		}
		err = s.Replay(&t)
		newEpoch := elections == nil || elections[len(elections)-1].to.Zxid.Epoch() != t.Zxid.Epoch()
		if newEpoch && pointOf(&t).hasDigest {
			elections = append(elections, election{last, digest, pointOf(&t)})
			s.spans = append(s.spans, span{})
		}
		last, digest = t.Zxid, cmp.Or(t.Digest.Tree, digest)
		return err
	}
	for _, f := range (storage.Plan{Logs: l.logs}).From(last + 1) {
		if _, err := storage.ScanLog(l.FS(l.ctx), f.Path, replay, nil); err != nil {
			break
		}
	}
	return elections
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
