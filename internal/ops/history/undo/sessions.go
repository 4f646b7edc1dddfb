// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"paddock/internal/ops/history/past"
	"paddock/proto"
	"paddock/zk"
)

// maxPaths limits the paths that describe a session.
const maxPaths = 3

// A Session summarizes either the changes that a session made, or the ephemeral znodes that it owns.
type Session struct {
	ID                            proto.SessionID
	Deleted, Set, ACLs, Ephemeral int
	Created                       int
	First, Last                   past.Point
	Paths                         []string // the topmost ones, nearest to the root first
	MorePaths                     int      // topmost paths beyond maxPaths

	// Only [Target.Sessions] sets these.
	OwnedEphemeral bool // in the range, so it is probably an application
	Open           bool // the files do not show its end
}

// Sessions returns the sessions whose changes t reverts, with the most deletions first.
// Call Restrict and Below first.
func (t *Target) Sessions() []Session {
	t.sumUpChanges()
	return slices.Clone(t.sessions)
}

// sumUpChanges frees the tallies, which would take a sixth of a plan's memory.
func (t *Target) sumUpChanges() {
	if t.changes == nil {
		return
	}
	t.sessions, t.changes = t.changes.sessions(t.chroot), nil
	for i, s := range t.sessions {
		since, owned := t.owners[int64(s.ID)]
		t.sessions[i].OwnedEphemeral = owned && since <= t.until
		t.sessions[i].Open = t.active[int64(s.ID)]
	}
}

// SortByDepth orders sessions by their shallowest path, then newest first. That puts a recursive mistake
// before an application's routine changes, which are usually deeper and more numerous.
func SortByDepth(list []Session) {
	depth := func(s Session) int { return strings.Count(strings.TrimSuffix(s.Paths[0], "/"), "/") }
	slices.SortFunc(list, func(a, b Session) int {
		return cmp.Or(depth(a)-depth(b), cmp.Compare(b.Last.Zxid, a.Last.Zxid))
	})
}

// LostEphemerals returns the owners of the ephemeral znodes that other selected sessions deleted in t's time range.
func (t *Target) LostEphemerals() []Session { return t.lost.sessions(t.chroot) }

// RestartAdvice introduces the result of [Target.LostEphemerals].
const RestartAdvice = "ephemeral znodes were deleted by other sessions and cannot be restored, so their owners may need a restart after the recovery"

// Running returns the sessions that own ephemeral znodes in the subtree that p rolls back.
func (p *Plan) Running() []Session { return p.running.sessions("") }

// Where describes the paths of s.
func (s Session) Where() string {
	text := strings.Join(s.Paths, ", ")
	if s.MorePaths > 0 {
		text += fmt.Sprintf(" and %d more", s.MorePaths)
	}
	return text
}

// tallies counts by path as well as by session, so that Restrict can drop what a user may not read.
type tallies map[sessionPath]*tally

type sessionPath struct {
	session int64
	path    string
}

type tally struct {
	deleted, set, acls, created, ephemeral int32
	first, last                            stamp

	access []access // at every counted change, since a path can be recreated with another ACL
}

// A stamp is a past.Point in a third of the memory.
type stamp struct {
	zxid proto.Zxid
	ms   int64
}

func (s stamp) point() past.Point { return past.Point{Zxid: s.zxid, Time: time.UnixMilli(s.ms)} }

// access is what decides who may read a znode.
type access struct {
	acl    []zk.ACL
	parent *znode
}

// touch returns the tally of a session for z, extended to the given point.
func (all tallies) touch(id int64, z *znode, p past.Point) *tally {
	key, at := sessionPath{id, z.path}, stamp{p.Zxid, p.Time.UnixMilli()}
	if all[key] == nil {
		all[key] = &tally{first: at}
	}
	t := all[key]
	t.last = at
	if n := len(t.access); n == 0 || t.access[n-1].parent != z.parent || !slices.Equal(t.access[n-1].acl, z.acl) {
		t.access = append(t.access, access{z.acl, z.parent})
	}
	return t
}

func (all tallies) sessions(chroot string) []Session {
	byID := map[int64]Session{}
	for key, t := range all {
		s, seen := byID[key.session]
		s.ID = proto.SessionID(key.session)
		s.Deleted += int(t.deleted)
		s.Set += int(t.set)
		s.ACLs += int(t.acls)
		s.Created += int(t.created)
		s.Ephemeral += int(t.ephemeral)
		if !seen || t.first.zxid < s.First.Zxid {
			s.First = t.first.point()
		}
		if t.last.zxid > s.Last.Zxid {
			s.Last = t.last.point()
		}
		if all.isTopmost(key) {
			s.Paths = append(s.Paths, relative(chroot, key.path))
		}
		byID[key.session] = s
	}
	list := slices.SortedFunc(maps.Values(byID), func(a, b Session) int {
		return cmp.Or(b.Deleted-a.Deleted, b.Set-a.Set, b.Ephemeral-a.Ephemeral, cmp.Compare(a.ID, b.ID))
	})
	for i, s := range list {
		slices.SortFunc(s.Paths, func(a, b string) int {
			return cmp.Or(strings.Count(a, "/")-strings.Count(b, "/"), cmp.Compare(a, b))
		})
		n := min(len(s.Paths), maxPaths)
		list[i].Paths, list[i].MorePaths = slices.Clone(s.Paths[:n]), len(s.Paths)-n
	}
	return list
}

func (all tallies) isTopmost(key sessionPath) bool {
	for key.path != "/" {
		key.path = path.Dir(key.path)
		if all[key] != nil {
			return false
		}
	}
	return true
}
