// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"paddock/internal/data/storage"
	"paddock/internal/ops/past"
	"paddock/internal/sys/memlimit"
)

// state is the tree of a snapshot file, or of a directory's snapshot and logs.
type state struct {
	*past.State
	hasLogs bool
	flaw    error // why the tree is not to be trusted, though a server would start with it
}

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
		return nil, fmt.Errorf("only logs can tell the transaction at %s: name the directory of %s", at, files)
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
	switch shows, last := max(s.From.ContentZxid, s.Tree.Shows()), s.From.LastZxid; {
	case src.IsFile() && shows > last: // a fuzzy snapshot matches no digest without its log
	case s.Differs != nil:
		s.flaw = fmt.Errorf("%s: the tree differs from what its digest says %v", files, s.Differs)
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

// items calls each for what passes the filter in any of the states: for the znodes by path, and
// then for the sessions. Its argument has an Item for each state.
func (f *Filter) items(ctx context.Context, states []*past.State, each func([]Item) error) error {
	var paths []string
	err := past.Walk(ctx, cmp.Or(f.Path, "/"), states, func(path string) error {
		if slices.ContainsFunc(states, func(s *past.State) bool {
			z := s.Znode(path)
			return z != nil && f.hasChange(z.Stat.Mzxid, z.Stat.Mtime, z.Stat.EphemeralOwner)
		}) {
			paths = append(paths, path)
		}
		return nil
	})
	slices.Sort(paths)
	for ; err == nil && len(paths) > 0; paths = paths[1:] {
		row := make([]Item, len(states))
		for i, s := range states {
			row[i].Znode = s.Znode(paths[0])
		}
		err = cmp.Or(each(row), ctx.Err())
	}
	rows := f.sessions(states)
	for ids := slices.Sorted(maps.Keys(rows)); err == nil && len(ids) > 0; ids = ids[1:] {
		err = each(rows[ids[0]])
	}
	return err
}

func (f *Filter) sessions(states []*past.State) map[int64][]Item {
	rows := map[int64][]Item{}
	for i, s := range states {
		v := s.Tree.View(0)
		for id, timeout := range v.Sessions() {
			if !f.hasOpenSession(id) {
				continue
			}
			if rows[id] == nil {
				rows[id] = make([]Item, len(states))
			}
			rows[id][i].Session = &Session{id, timeout, v.NumEphemerals(id)}
		}
		v.Close()
	}
	return rows
}

// ReadTree calls each for the znodes and sessions at a moment that pass the filter. Of a damaged
// snapshot file it passes the part before the damage, and then returns the error.
func ReadTree(ctx context.Context, files *past.Files, at past.Moment, f *Filter, each func(Item) error) error {
	s, damage := loadAnyway(ctx, files, at, true)
	if s == nil {
		return damage
	}
	defer s.Close()
	return cmp.Or(f.items(ctx, []*past.State{s}, func(row []Item) error { return each(row[0]) }), damage)
}

// CompareTrees calls differ for the znodes and sessions in which two trees differ at a moment.
func CompareTrees(ctx context.Context, a, b *past.Files, at past.Moment, f *Filter, differ func(a, b Item) error) (n Tally, err error) {
	var states []*past.State
	for _, files := range []*past.Files{a, b} {
		s, err := loadAnyway(ctx, files, at, false)
		if err != nil {
			return n, err
		}
		defer s.Close()
		states = append(states, s)
	}
	err = f.items(ctx, states, func(row []Item) error {
		if row[0].same(row[1]) {
			n.Same++
			return nil
		}
		n.Different++
		return differ(row[0], row[1])
	})
	return n, err
}
