// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/value"
	"paddock/proto"
)

// A search is one call of Find. It says of each change who made it and whether it is selected, and passes it to the
// record of its path.
type search struct {
	*replay
	query   past.Query
	kinds   Kinds
	choice  *choice
	records map[string]*record // of each path from its first change by a chosen author
	changes tallies            // the selected ones
	gaps    []string

	first, last           past.Point // of the selected changes
	rangeFirst, rangeLast proto.Zxid // of all changes in the range
	lastByOther           proto.Zxid // of a change in the subtree that is not a chosen author's
	opening               past.Change
	unrequested           unrequested
	multis                multis
	moves                 moves
	later                 later

	vanished      map[string]bool       // the paths that were deleted in a gap
	deletedUnread map[string]proto.Zxid // the first deletion of each record between a gap and the next snapshot
}

// read follows the files from the start of the range to their end. After a gap it goes on at the next snapshot.
func (s *search) read(ctx context.Context) error {
	err := s.from(ctx, s.query.Since.Before())
	if errors.Is(err, past.ErrNotCovered) || err == nil && s.gap != nil {
		err = s.inRanges(ctx, err)
	}
	s.noteUnreadDeletions(storage.Latest)
	s.moves.noteCutOff(s.root, s.znodes)
	return err
}

// inRanges reads what follows each gap. early is the error if the files lack the beginning.
func (s *search) inRanges(ctx context.Context, early error) error {
	ranges, err := s.files.RangesAfter(ctx, s.query.Since.Before())
	if err != nil {
		return err
	}
	for _, r := range ranges {
		switch inRange := s.query.Until.IsAfter(r.First); {
		case early == nil && r.First.Zxid <= s.known, early != nil && !inRange:
			continue
		case early != nil && s.query.HasPoint(r.First):
			s.noteGap("the files begin at %s", r.First)
		case early != nil, !s.gapInRange():
		case inRange:
			s.noteGap("the transaction logs lack the changes between %s and %s", s.gap.After, r.First)
		default:
			s.noteGap("the transaction logs lack the changes after %s", s.gap.After)
		}
		early = s.from(ctx, past.AtZxid(r.First.Zxid))
		if early != nil || s.gap == nil {
			return early
		}
	}
	if early == nil && s.gapInRange() {
		s.noteGap("the transaction logs lack the changes after %s", s.gap.After)
	}
	return early
}

func (s *search) gapInRange() bool { return !s.gap.Restore && s.query.Until.IsAfter(s.gap.After) }

func (s *search) noteGap(format string, args ...any) {
	const consequence = ", so the undo may be incomplete (another member or a backup may have more)"
	s.gaps = append(s.gaps, fmt.Sprintf(format, args...)+consequence)
}

// from reads the changes after m, up to the next gap.
func (s *search) from(ctx context.Context, m past.Moment) error {
	beforeGap := s.znodes
	for at, r := range s.records {
		r.known = nil
		if z := beforeGap[at]; z != nil {
			r.known = new(*z)
		}
	}
	if err := s.begin(ctx, m); err != nil {
		return err
	}
	s.noteUnreadDeletions(s.known)
	for at, r := range s.records {
		r.catchUp(s.znodes[at], s.known)
	}
	for at := range beforeGap {
		if s.znodes[at] == nil {
			s.vanished[at] = true
		}
	}
	byEnd := s.files.Includer(ctx, s.query.Until)
	var ambiguous error
	// place reports whether p is in the range, whose zxids it notes.
	place := func(p past.Point) bool {
		inRange := s.query.HasPoint(p)
		if s.query.Until.Incomparable(p.Time) {
			inRange, ambiguous = byEnd(p)
		}
		if inRange {
			s.rangeFirst, s.rangeLast = cmp.Or(s.rangeFirst, p.Zxid), p.Zxid
		}
		return inRange
	}
	s.onSkipped = func(p past.Point) { place(p) }
	err := s.run(ctx, func(c past.Change, z *znode) {
		if s.gap != nil {
			if c.Op == change.Delete && !byServer(c) && s.records[c.Path] != nil {
				s.deletedUnread[c.Path] = cmp.Or(s.deletedUnread[c.Path], c.Zxid)
			}
			return
		}
		s.visit(c, z, place(c.Point))
	})
	return cmp.Or(err, ambiguous)
}

// noteUnreadDeletions passes on the deletions up to a zxid that no snapshot shows, because they follow a recreation.
func (s *search) noteUnreadDeletions(until proto.Zxid) {
	for at, zxid := range s.deletedUnread {
		if r := s.records[at]; zxid <= until && r.deleted != nil {
			r.clock = zxid
			r.remove(r.deleted, other)
		}
	}
	clear(s.deletedUnread)
}

func byServer(c past.Change) bool {
	return c.Txn == proto.OpDeleteContainer || c.Txn == proto.OpCloseSession
}

func (s *search) visit(c past.Change, z *znode, inRange bool) {
	if z == nil && path.Base(c.Path) == subtree.ScratchName {
		return
	}
	inside := z != nil && tree.Contains(s.root, c.Path)
	if s.kinds.Creates && s.moves.note(c) {
		if !inside {
			s.moves.widen(c.Session, s.root, c.Path, c.Zxid)
		} else if !inRange && s.active[c.Session] { // keepMoved judges those in the range
			s.moves.cutOff[z] = c.Session
		}
	}
	if !inside {
		s.multis.note(&s.multis.outside, c.Zxid)
		return
	}
	by := other
	switch {
	case byServer(c):
		by = server
	case inRange && s.choice.includes(c):
		by = chosen
		s.noteLost(c, z)
	}
	if by == other && !z.isEphemeral() {
		s.lastByOther = c.Zxid
	}
	r := s.records[c.Path]
	if r == nil && by != chosen {
		return
	}
	if r == nil {
		r = &record{path: z.path}
	}
	r.clock = c.Zxid
	s.later.note(c, z, r, by)
	kinds := s.kinds.at(c.Path)
	switch c.Op {
	case change.Create:
		s.visitCreate(r, c, z, by, kinds)
	case change.Delete:
		s.visitDelete(r, c, z, by, kinds)
	case change.SetData:
		seen := z.czxid != c.Zxid || r.value.running() // no client sees a value that the creating multi replaces
		if seen && !value.Same(z.data, c.Data) && s.visitEdit(r, &r.value, c, z, by, kinds.Values) {
			s.count(c, z).set++
		}
	case change.SetACL:
		if !slices.Equal(z.acl, c.ACL) && s.visitEdit(r, &r.acl, c, z, by, kinds.ACLs) {
			s.count(c, z).acls++
		}
	}
	if r.created != nil || r.value.first != nil || r.acl.first != nil {
		s.records[r.path] = r
	}
}

// visitEdit reports whether a change of the value or the ACL is selected.
func (s *search) visitEdit(r *record, t *track, c past.Change, z *znode, by actor, requested bool) bool {
	if by == chosen && !requested && (!s.query.IsAnyone() || r.isCreation(z)) {
		s.unrequested.note(c.Op, z)
	}
	if by != chosen || !requested {
		r.editLater(t, z, by)
		return false
	}
	if !t.running() {
		z = s.snapshot(z, c.Zxid)
	}
	r.edit(t, z)
	return true
}

func (s *search) visitDelete(r *record, c past.Change, z *znode, by actor, kinds Kinds) {
	switch {
	case !z.isEphemeral() || by == server:
	case r.beforeVisitor != nil:
		by = other // an ephemeral znode is never restored, so its deletion is not selected
	default:
		by = server // it would have ended with its session anyway
	}
	r.remove(z, by)
	if by != chosen {
		return
	}
	r.deleter, r.lastByOther = c.Session, s.lastByOther
	if kinds.deletions() {
		s.count(c, z).deleted++
	} else {
		s.noteUnrequested(change.Delete, z)
	}
	if s.opening.Op == "" {
		s.opening = c
	}
}

func (s *search) visitCreate(r *record, c past.Change, z *znode, by actor, kinds Kinds) {
	switch {
	case by != chosen || z.isEphemeral():
		r.recreate(z, other)
	case r.awaitsRecreation():
		r.recreate(z, chosen)
		s.visitReplacement(r, c, z, kinds)
	case kinds.Creates:
		r.create(z)
		r.creator = c.Session
		r.createdChanged = s.vanished[c.Path] // it may be the second half of a save, and the only copy
		s.count(c, z).created++
	default:
		r.recreate(z, other)
		s.noteUnrequested(change.Create, z)
	}
}

// visitReplacement counts a chosen author's recreation as a change of the value and of the ACL.
func (s *search) visitReplacement(r *record, c past.Change, z *znode, kinds Kinds) {
	switch {
	case sameValue(z, r.deleted):
	case kinds.Values:
		s.count(c, z).set++
	default:
		s.noteUnrequested(change.SetData, z)
	}
	switch {
	case sameACL(z, r.deleted):
	case kinds.ACLs:
		s.count(c, z).acls++
		s.changes.touch(r.deleter, r.deleted, c.Point) // to choose the recreation, one must choose the deletion
	default:
		s.noteUnrequested(change.SetACL, z)
	}
}

// noteUnrequested ignores a query for anyone, whose other changes are usually the applications' own work.
func (s *search) noteUnrequested(op change.Op, z *znode) {
	if !s.query.IsAnyone() {
		s.unrequested.note(op, z)
	}
}

// count returns the tally for a selected change.
func (s *search) count(c past.Change, z *znode) *tally {
	s.first, s.last = cmp.Or(s.first, c.Point), c.Point
	s.multis.note(&s.multis.selected, c.Zxid)
	s.active[c.Session] = true
	return s.changes.touch(c.Session, z, c.Point)
}

// multis finds the transactions that have both a selected change and one outside the subtree.
type multis struct {
	selected, outside proto.Zxid // the last of each
	first             proto.Zxid
	count             int
}

func (m *multis) note(last *proto.Zxid, z proto.Zxid) {
	if *last == z {
		return
	}
	*last = z
	if m.selected == m.outside {
		m.first = cmp.Or(m.first, z)
		m.count++
	}
}
