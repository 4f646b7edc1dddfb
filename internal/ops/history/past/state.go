// SPDX-License-Identifier: Apache-2.0

package past

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/ops/progress"
	"paddock/proto"
)

// A State is the tree, with its sessions, at one Point.
type State struct {
	Point
	Tree    *tree.Tree
	From    storage.Recovered // the files that it was loaded from
	Differs []any             // log attributes that say where it differs from the files' digests, or nil
}

// Close frees the tree.
func (s *State) Close() { s.Tree.Close() }

// EncodingHint is [treefile.EncodingHint] for the state's tree.
func (s *State) EncodingHint() string {
	v := s.Tree.View(0)
	defer v.Close()
	return treefile.EncodingHint(v)
}

// A Summary describes a State.
type Summary struct {
	Point
	Znodes, Sessions int
	Digest           uint64
}

// Summary describes s.
func (s *State) Summary() Summary {
	v := s.Tree.View(0)
	defer v.Close()
	return Summary{s.Point, v.Nodes(), len(v.Sessions()), v.Digest()}
}

// Ephemerals returns the sorted paths of all ephemeral znodes.
func (s *State) Ephemerals() (paths []string) {
	v := s.Tree.View(0)
	defer v.Close()
	for _, id := range v.EphemeralOwners() {
		paths = append(paths, v.Ephemerals(id)...)
	}
	slices.Sort(paths)
	return paths
}

// ExpireSessions removes all sessions and ephemeral znodes, including znodes whose session is missing.
// It applies transactions, so that the digest and the quotas stay correct.
func (s *State) ExpireSessions() {
	w := s.Tree.Write(nil)
	defer w.Close()
	for _, id := range slices.AppendSeq(w.View().EphemeralOwners(), maps.Keys(w.View().Sessions())) {
		w.Apply(&proto.Txn{Type: proto.OpCloseSession, Session: id, Zxid: s.Zxid})
	}
}

// SetMembers replaces the text of /zookeeper/config. Clients such as Curator connect to the servers that it lists,
// so a restored tree must not list those of its source. The tree's digest does not count that znode.
func (s *State) SetMembers(text string) {
	w := s.Tree.Write(nil)
	defer w.Close()
	if v := w.View(); string(v.Data(v.Find(proto.ConfigPath))) == text {
		return
	}
	set := proto.SetDataTxn{Path: proto.ConfigPath, Data: []byte(text), Version: -1}
	w.ApplyOp(&proto.Txn{}, proto.SubTxn{Type: proto.OpSetData, Body: &set})
}

// leadsTo reports whether t, which has a digest, was made for this state. It changes the tree.
func (s *State) leadsTo(t *proto.Txn) bool {
	w := s.Tree.Write(nil)
	defer w.Close()
	// A setData removes earlier ones from the digest, but its version counts them.
	if c := appendChanges(nil, t); len(c) > 0 && c[0].Op == change.SetData && c[0].Path != proto.ConfigPath {
		if r := w.View().Find(c[0].Path); r != 0 && c[0].Version > 0 && c[0].Version != w.View().Stat(r).Version+1 {
			return false
		}
	}
	w.Apply(t)
	return w.View().Digest() == t.Digest.Tree
}

// Tree returns the state at m. It takes as much memory as a server with that tree.
func (f *Files) Tree(ctx context.Context, m Moment) (*State, error) {
	l, err := f.listFrom(ctx, m)
	if err != nil {
		return nil, err
	}
	p, last, err := l.resolve(m)
	if err != nil {
		return nil, err
	}
	return l.tree(p, last)
}

// tree loads a result of resolve.
func (l *listing) tree(p Point, last bool) (*State, error) {
	progress.Or(l.Progress).Start("loading "+p.Zxid.String(), 0, "bytes")
	defer progress.Or(l.Progress).Clear()
	s, err := l.loadExact(p, last)
	if last && errors.Is(err, storage.ErrAhead) {
		return nil, fmt.Errorf("%w the end of the snapshot: it shows transactions after %s, which no log has "+
			"(put the missing log back; if no other copy is left, %s)", ErrNotCovered, p.Zxid, storage.AdviceAcceptLoss)
	}
	if _, gap := errors.AsType[*storage.GapError](err); gap || errors.Is(err, storage.ErrNoSnapshot) {
		err = fmt.Errorf("%w; but %w", l.notCovered(AtZxid(p.Zxid)), err)
	}
	return s, err
}

// loadExact guards against a fuzzy snapshot. One that does not record where it ended can
// hide later deletions and ACLs. The snapshot before it had ended when it began.
func (l *listing) loadExact(p Point, last bool) (*State, error) {
	newest, ok := l.snapshotAt(p)
	if !ok {
		return nil, l.notCovered(AtZxid(p.Zxid))
	}
	unchecked := p.logged && !p.hasDigest && !last && newest.Zxid != 0
	if unchecked && l.inLogs(newest) {
		if s, err := l.load(p, newest.Name); err == nil {
			return s, nil
		}
	}
	s, err := l.load(p, "")
	if errors.Is(err, ErrDigest) && p.hasDigest {
		if s, err := l.load(p, newest.Name); err == nil {
			return s, nil
		}
	}
	if err == nil && unchecked {
		l.Warnf("the logs have no digests: if the snapshot %s was still being written at %s, "+
			"the tree may show later deletions and ACL changes", newest.Name, p)
	}
	return s, err
}

// snapshotAt returns the newest snapshot that is not named after p, unless a backup has lost the way from there.
func (l *listing) snapshotAt(p Point) (newest storage.File, ok bool) {
	for _, f := range l.snapshots {
		if f.Zxid <= p.Zxid {
			newest, ok = f, !l.lacks(f.Zxid, p.Zxid)
		}
	}
	return newest, ok
}

// inLogs reports whether the logs have the transaction of a snapshot, and so can replace it.
func (l *listing) inLogs(snapshot storage.File) bool {
	p, _, err := l.resolve(AtZxid(snapshot.Zxid))
	return err == nil && p.logged
}

// Replay loads src, which has these files, up to a transaction or storage.Latest. Unlike Tree, it
// leaves it to the caller to judge the result. The caller closes it even after an error: it
// may hold the part of a snapshot before its damage.
func (f *Files) Replay(ctx context.Context, src *storage.Source, until proto.Zxid) (s *State, err error) {
	s = &State{Tree: tree.New()}
	s.From, s.Differs, err = treefile.Inspect(src, until, s.Tree, &f.Memory)
	v := s.Tree.View(0)
	defer v.Close()
	s.Zxid, s.digest = v.Zxid(), v.Digest()
	return s, cmp.Or(ctx.Err(), err)
}

// ErrDigest means that a log contradicts the snapshot before it, or itself.
var ErrDigest = errors.New("the tree has a digest mismatch")

// source opens the files without the snapshot named hidden.
func (l *listing) source(hidden string) (*storage.Source, error) {
	src, err := storage.OpenSource(l.intact(l.Files.FS(l.ctx), hidden), l.DataDir, l.LogDir)
	if err == nil && hidden == "" {
		src.UseListing(l.all)
	}
	return src, err
}

// load replays the files up to p, without the snapshot named hidden.
func (l *listing) load(p Point, hidden string) (*State, error) {
	src, err := l.source(hidden)
	if err != nil {
		return nil, err
	}
	s, err := l.Replay(l.ctx, src, p.Zxid)
	digest := s.digest
	s.Point = p
	s.digest = digest // the tree's, which p may lack
	if err == nil && (s.Differs != nil || p.hasDigest && p.digest != s.digest) {
		err = fmt.Errorf("%w at %s, from %s: a log is missing or foreign "+
			"(paddock snapshot print --at shows the tree anyway; if no other copy is left, %s)%s",
			ErrDigest, p.Zxid, filepath.Base(s.From.Snapshot), storage.AdviceAcceptLoss, s.EncodingHint())
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}
