// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/memlimit"
	"paddock/proto"
)

// state is the tree of a snapshot file, or of a directory's snapshot and logs.
type state struct {
	*past.State
	hasLogs bool
	flaw    error // why the tree is not to be trusted, though a server would start with it
}

// shows returns the last transaction of which the tree may have a part.
func (s *state) shows() proto.Zxid { return max(s.From.ContentZxid, s.Tree.Shows()) }

// load returns the tree at a moment. If a snapshot file is damaged, and salvage is set, it
// returns both the part before the damage and an error.
func load(ctx context.Context, files *past.Files, at past.Moment, salvage bool) (*state, error) {
	src, err := files.Source(ctx)
	if err != nil {
		return nil, err
	}
	until, named := at.Zxid()
	switch {
	case named:
	case at.IsLatest():
		until = storage.Latest
	case src.IsFile():
		return nil, fmt.Errorf("transaction logs are needed to find the zxid at %s: "+
			"specify the directory that contains %s", at, files)
	default:
		p, err := files.Resolve(ctx, at)
		if until = p.Zxid; err != nil {
			return nil, err
		}
	}
	s := new(state)
	if s.State, err = files.Replay(ctx, src, until); err != nil {
		if salvage && src.IsFile() && at.IsLatest() && s.Tree.Shows() > 0 && err != memlimit.ErrLow {
			return s, err
		}
		s.Close()
		return nil, err
	}
	for _, f := range s.From.Skipped {
		files.Warnf("%s can't be read; an older snapshot and the logs make up for it", f.Path)
	}
	if logs, _ := src.Logs(); len(logs) == 0 { // Replay has reported any error
		files.Warnf("%v", noLogs(files))
	} else {
		s.hasLogs = !src.IsFile()
	}
	switch shows, last := s.shows(), s.From.LastZxid; {
	case src.IsFile() && shows > last: // a fuzzy snapshot matches no digest without its log
	case s.Differs != nil:
		s.flaw = fmt.Errorf("%s: the tree differs from what its digest says %v%s", files, s.Differs, s.EncodingHint())
	case shows > last:
		s.flaw = fmt.Errorf("%s shows transactions up to %s, but the logs end at %s", s.From.Snapshot, shows, last)
	}
	return s, nil
}

// loadAnyway is like load, and warns of a flaw.
func loadAnyway(ctx context.Context, files *past.Files, at past.Moment, salvage bool) (*past.State, error) {
	s, err := load(ctx, files, at, salvage)
	if s == nil {
		return nil, err
	}
	if s.flaw != nil {
		files.Warnf("%v", s.flaw)
	}
	return s.State, err
}

// An Item is a znode or a session of a tree. It is zero if the tree lacks it.
type Item struct {
	Znode   *past.Znode
	Session *Session
}

// A Session is an open session.
type Session struct {
	ID         int64
	Timeout    int32 // in milliseconds
	Ephemerals int
}

// same leaves out a session's znodes, which are Items too.
func (a Item) same(b Item) bool {
	if a.Session != nil && b.Session != nil {
		return a.Session.Timeout == b.Session.Timeout
	}
	return a.Session == b.Session && past.Compare(a.Znode, b.Znode) == past.Same
}

func (f *Filter) hasZnode(z *past.Znode) bool {
	return z != nil && f.hasChange(z.Stat.Mzxid, z.Stat.Mtime, z.Stat.EphemeralOwner)
}

// sessions returns those that pass the filter.
func (f *Filter) sessions(s *past.State) map[int64]*Session {
	v := s.Tree.View(0)
	defer v.Close()
	sessions := map[int64]*Session{}
	for id, timeout := range v.Sessions() {
		if f.hasOpenSession(id) {
			sessions[id] = &Session{id, timeout, v.NumEphemerals(id)}
		}
	}
	return sessions
}

// ReadTree calls each for the znodes at a moment that pass the filter, by path, and then for the sessions.
// Of a damaged snapshot file it passes the part before the damage, and then returns the error.
func ReadTree(ctx context.Context, files *past.Files, at past.Moment, f *Filter, each func(Item) error) error {
	s, damage := loadAnyway(ctx, files, at, true)
	if s == nil {
		return damage
	}
	defer s.Close()
	if s.Znode(cmp.Or(f.Path, "/")) == nil && damage == nil {
		f.warnOfPath(files)
	}
	err := s.Walk(ctx, cmp.Or(f.Path, "/"), past.ByPath, func(z *past.Znode) error {
		if !f.hasZnode(z) {
			return nil
		}
		return each(Item{Znode: z})
	})
	sessions := f.sessions(s)
	for ids := slices.Sorted(maps.Keys(sessions)); err == nil && len(ids) > 0; ids = ids[1:] {
		err = each(Item{Session: sessions[ids[0]]})
	}
	return cmp.Or(err, damage)
}

// CompareTrees calls differ for the znodes and sessions in which two trees differ at a moment. It holds one
// tree at a time.
func CompareTrees(ctx context.Context, a, b *past.Files, at past.Moment, f *Filter, differ func(a, b Item) error) (n Tally, err error) {
	s, err := loadAnyway(ctx, a, at, false)
	if err != nil {
		return n, err
	}
	ofA := f.sessions(s)
	saved, err := s.Save(ctx, cmp.Or(f.Path, "/"), past.ByPath)
	if s.Close(); err != nil {
		return n, err
	}
	defer saved.Close()
	if s, err = loadAnyway(ctx, b, at, false); err != nil {
		return n, err
	}
	defer s.Close()
	compare := func(a, b Item) error {
		if a.same(b) {
			n.Same++
			return nil
		}
		n.Different++
		return differ(a, b)
	}
	err = saved.Pair(ctx, s, func(a, b *past.Znode) error {
		if !f.hasZnode(a) && !f.hasZnode(b) {
			return nil
		}
		return compare(Item{Znode: a}, Item{Znode: b})
	})
	if err == nil && n == (Tally{}) {
		f.warnOfPath(a)
	}
	ofB := f.sessions(s)
	ids := slices.AppendSeq(slices.Collect(maps.Keys(ofA)), maps.Keys(ofB))
	slices.Sort(ids)
	for ids = slices.Compact(ids); err == nil && len(ids) > 0; ids = ids[1:] {
		err = compare(Item{Session: ofA[ids[0]]}, Item{Session: ofB[ids[0]]})
	}
	return n, err
}
