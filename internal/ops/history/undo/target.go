// SPDX-License-Identifier: Apache-2.0

// Package undo brings earlier znodes back into a running server, by ordinary writes (docs/recovery/history.md#undo).
//
// [Find] and [At] read a [Target] from snapshots and logs. It has one record for each path (record.go), which sums
// up the changes that a search has selected (search.go). [NewPlan] compares each record with a server, and decides by
// one table (table.go) what to write and what to leave. [Plan.Apply] writes. Each write names the version that the
// plan saw, so it stops at a change by another client. After any stop, a new plan does what is left.
package undo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"paddock/internal/data/change"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/memlimit"
	"paddock/proto"
	"paddock/zk"
)

// A Target is the records of the paths to restore, and of all their ancestors.
type Target struct {
	root     string
	chroot   string    // of the session; all paths of a Target include it
	records  []*record // sorted, so parents come first
	kinds    Kinds
	rollback bool // the records' states replace the subtree at root
	oneValue bool // see OfValue

	known      proto.Zxid            // the files have every change up to this one
	expiring   map[string]proto.Zxid // see replay
	ephemerals map[string]*znode     // at the moment of a rollback
	files      *past.Files

	moves  moves
	later  later
	owners map[int64]proto.Zxid // see replay
	active map[int64]bool       // likewise

	from, to     past.Point // see Plan.Moments
	since, until proto.Zxid // see Range
	gaps         []string   // why selected changes may be missing
	warnings     []string
	notes        []string
	publicNotes  []string // the same without details, for Restrict
	unmatched    error
	changes      tallies // the selected ones, until sessions replaces them
	sessions     []Session
	lost         tallies              // see replay
	stillLost    map[sessionPath]bool // those of lost that are still missing, though their owners run
	memory       *memlimit.Guard
}

// ErrNothingDeleted means that a query matches nothing.
var ErrNothingDeleted = errors.New("no client deleted a persistent znode")

// ErrNothingChanged is ErrNothingDeleted for a search that includes values.
var ErrNothingChanged = fmt.Errorf("%w or changed its value", ErrNothingDeleted)

// Kinds are the changes to revert besides deletions.
type Kinds struct{ Values, ACLs, Creates bool }

// deletions is false for ACLs alone, so that a running application does not get its finished jobs back.
func (k Kinds) deletions() bool { return k != Kinds{ACLs: true} }

// at returns the kinds for one path. Of /zookeeper, which only a search for ACLs follows, the rest is the server's.
func (k Kinds) at(path string) Kinds {
	if reserved(path) {
		return Kinds{ACLs: true}
	}
	return k
}

// nothing returns the error for a search that selects no change.
func (k Kinds) nothing() error {
	if !k.deletions() {
		return errors.New("no client changed an ACL")
	}
	err := ErrNothingDeleted
	if k.Values {
		err = ErrNothingChanged
	}
	if k.Creates {
		err = fmt.Errorf("%w or created one", err)
	}
	if k.ACLs {
		err = fmt.Errorf("%w or changed an ACL", err)
	}
	return err
}

// Find returns the changes of the given kinds that q selects. It passes over the parts of the range that the files
// lack, and the plan reports them. If it finds nothing, it returns an empty Target with the error.
func Find(ctx context.Context, files *past.Files, q past.Query, kinds Kinds) (*Target, error) {
	return FindWithACLs(ctx, files, q, kinds, nil)
}

// FindWithACLs is like Find, and calls noteACL with each ACL that a persistent znode above, at or below
// q.Path has had since q.Since.
func FindWithACLs(ctx context.Context, files *past.Files, q past.Query, kinds Kinds,
	noteACL func(path string, acl []zk.ACL)) (*Target, error) {
	choice, err := newChoice(ctx, files, q.Who)
	if err != nil {
		return nil, err
	}
	s := &search{replay: newReplay(files, q.Path), query: q, kinds: kinds, choice: choice, changes: tallies{},
		records: map[string]*record{}, unrequested: unrequested{}, vanished: map[string]bool{},
		deletedUnread: map[string]proto.Zxid{}, moves: newMoves(), later: newLater()}
	s.system, s.onACL = kinds.ACLs, noteACL
	if kinds.Creates {
		s.onBegin = s.moves.findEphemerals
		s.alsoWants = func(g change.Glimpse) bool { return s.moves.needs(g) || !q.Until.IsLatest() }
	}
	if err := s.read(ctx); err != nil {
		return nil, err
	}
	maps.DeleteFunc(s.records, func(at string, r *record) bool { return !r.isSelected(kinds.at(at)) })
	maps.DeleteFunc(s.changes, func(key sessionPath, _ *tally) bool { return s.records[key.path] == nil })
	t := s.newTarget(s.records, kinds)
	t.from, t.to, t.since, t.until = s.first, s.last, s.rangeFirst, s.rangeLast
	t.changes, t.gaps, t.unmatched = s.changes, append(s.gaps, choice.gaps()...), choice.unmatched(q.Path)
	t.moves, t.later, t.owners, t.active = s.moves, s.later, s.owners, s.active
	t.notes, t.publicNotes = s.notes(ctx)
	for key := range s.lost {
		if kinds.deletions() && s.bereft[key.session] && s.znodes[key.path] == nil {
			t.stillLost[key] = true
		}
	}
	if err := cmp.Or(ctx.Err(), t.memory.Err()); err != nil {
		return nil, err
	}
	if len(t.records) == 0 {
		return t, fmt.Errorf("%w at or below %s from %s to %s (paddock history lists the changes)%s",
			kinds.nothing(), q.Path, q.Since, cmp.Or(q.Until.String(), "the last logged transaction"),
			strings.Join(slices.Concat([]string{""}, t.gaps, t.notes), "; "))
	}
	return t, nil
}

// Unmatched returns an error if a session, user or address of the query made no change in its subtree and range.
func (t *Target) Unmatched() error { return t.unmatched }

// Range returns zxids for the limits of the query, or twice the moment of a rollback. Unlike an age, they select the
// same changes in a later run.
func (t *Target) Range() (since, until proto.Zxid) { return t.since, t.until }

// notes says which work of the chosen authors lies outside the selection. The public ones name no session,
// transaction or count, and no flag.
func (s *search) notes(ctx context.Context) (notes, public []string) {
	if len(s.unrequested) > 0 {
		notes = append(notes, s.unrequested.String())
	}
	if m := s.multis; m.count > 0 {
		const text = "a selected multi also changed znodes outside this subtree, which stay as they are"
		notes = append(notes, text+": "+andMore(m.first.String(), m.count))
		public = append(public, text)
	}
	if z := s.earlierDeletion(ctx); z != 0 {
		notes = append(notes, fmt.Sprintf("the range may begin in the middle of a deletion: session %s already "+
			"deleted znodes in this subtree at %s, and those are not restored", proto.SessionID(s.opening.Session), z))
		public = append(public, "the range may begin in the middle of a deletion, whose earlier part is not restored")
	}
	return notes, public
}

// earlierDeletion looks for a deletion by the first deleting session, shortly before the range. It returns 0 if none.
func (s *search) earlierDeletion(ctx context.Context) (first proto.Zxid) {
	const pause = 10 * time.Second // the longest within one recursive deletion
	c := s.opening
	if c.Op == "" || !s.kinds.deletions() || c.SessionStart.After(s.began.Time) || c.Time.Sub(s.began.Time) > pause {
		return 0
	}
	q := past.Query{Path: s.root, Since: past.AtTime(c.Time.Add(-pause)), Until: past.AtZxid(s.rangeFirst).Before(),
		Who: past.Who{Sessions: []int64{c.Session}}}
	// The files need not reach back that far, so an error only means that they show no such deletion.
	_ = s.files.Changes(ctx, q, func(earlier past.Change) error {
		if earlier.Op == change.Delete && s.records[path.Dir(earlier.Path)] != nil {
			first = cmp.Or(first, earlier.Zxid)
		}
		return nil
	}, func(past.Gap) error { return nil })
	return first
}

// newTarget completes the records with their ancestors, and with what the replay knows at its end.
func (r *replay) newTarget(records map[string]*record, kinds Kinds) *Target {
	t := &Target{root: r.root, kinds: kinds, known: r.known, expiring: r.expiring, lost: r.lost,
		stillLost: map[sessionPath]bool{}, memory: &r.files.Memory, files: r.files}
	t.records = slices.AppendSeq(make([]*record, 0, len(records)), maps.Values(records))
	for _, rec := range t.records { // does not reach the added ones
		for at := path.Dir(rec.path); records[at] == nil; at = path.Dir(at) {
			records[at] = &record{path: at}
			t.records = append(t.records, records[at])
		}
	}
	slices.SortFunc(t.records, func(a, b *record) int { return cmp.Compare(a.path, b.path) })
	for _, rec := range t.records {
		if rec.deleted != nil && kinds.at(rec.path).deletions() {
			r.keepParents(records, rec.deleted)
		}
		rec.known, rec.counter = r.znodes[rec.path], r.counters[rec.path]
		if rec.known != nil {
			rec.counter = max(rec.counter, rec.known.counter)
		}
	}
	return t
}

// keepParents keeps the ancestors of z, in case they must be created for it. Of several at one path, the newest wins.
func (r *replay) keepParents(records map[string]*record, z *znode) {
	for z = z.parent; z != nil; z = z.parent {
		rec := records[z.path]
		if rec.then != nil && rec.then.czxid >= z.czxid {
			return
		}
		if z.ended == 0 {
			r.freeze(z, r.known)
		}
		rec.then = z
	}
}

// recordAt returns nil if t has no record of the path.
func (t *Target) recordAt(path string) *record {
	i, found := slices.BinarySearchFunc(t.records, path, func(r *record, at string) int {
		return cmp.Compare(r.path, at)
	})
	if !found {
		return nil
	}
	return t.records[i]
}
