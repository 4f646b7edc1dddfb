// SPDX-License-Identifier: Apache-2.0

package past

import (
	"context"
	"errors"
	"fmt"
	"time"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/ops/history/manifest"
	"paddock/proto"
)

// A Change is what one transaction did to one znode.
type Change struct {
	Point
	change.Change              // its Data is valid only during the call
	Session       int64        // 0 if the server removed a container or a TTL znode
	SessionStart  time.Time    // zero if it is before the logs that were read
	Txn           proto.OpCode // the type of the transaction, such as a multi or the end of a session
	Cxid          int32
}

// causes names the transactions that are more than a client's request for this one change.
var causes = map[proto.OpCode]string{
	proto.OpMulti:           "multi",
	proto.OpCloseSession:    "sessionEnd",
	proto.OpDeleteContainer: "cleanup",
	proto.OpReconfig:        "reconfig",
}

// Cause names the kind of transaction, or is "" for a request for this one change.
func (c Change) Cause() string { return causes[c.Txn] }

// EndedBy says why a session has ended: "expiry", "client" or "operator". It is "" for any other transaction.
func (c Change) EndedBy() string {
	switch {
	case c.Txn != proto.OpCloseSession:
		return ""
	case c.Cxid == 0:
		return "expiry"
	case c.Cxid == proto.XidEnded:
		return "operator"
	}
	return "client"
}

// A Gap lies between two Points whose changes the logs do not have. After is zero at the
// beginning of the files.
type Gap struct {
	After, Before Point
	Restore       bool // a restore has replaced the tree, and no client's change is missing
}

// A Query selects changes.
type Query struct {
	Path         string // this znode and its descendants; "" is all
	Since, Until Moment // both are included; a zero Moment sets no limit
	Who                 // Changes applies only its sessions, and History all of it

	SessionEnded func(id int64) // if not nil, it is told of each session that ends, in or out of the range

	// Wants, if not nil, lets Changes leave out a transaction if it refuses all changes of it. That saves decoding it.
	// Skipped then gets its Point instead, unless it follows the range.
	Wants   func(change.Glimpse) bool
	Skipped func(Point)

	// Contiguous keeps the changes that are dated before Since, but follow its first transaction because the clock
	// was set back. A caller that tracks state needs them.
	Contiguous bool

	typed bool // a user has named Since: see search.beginsAt
}

// Check returns an error if the range is backwards.
func (q *Query) Check() error {
	if q.Since.kind == q.Until.kind && !q.Until.Includes(Point{Zxid: q.Since.zxid, Time: q.Since.time}) {
		return fmt.Errorf("the range from %s to %s ends before it begins", q.Since, q.Until)
	}
	return nil
}

// HasPoint reports whether p is in the range.
func (q *Query) HasPoint(p Point) bool {
	return (q.Since.IsLatest() || q.Since.order(p) >= 0) && q.Until.Includes(p)
}

// Zxids returns bounds of the range, as far as it names zxids.
func (q *Query) Zxids() (first, last proto.Zxid) {
	if q.Until.kind == byZxid {
		return q.Since.zxid, q.Until.zxid
	}
	return q.Since.zxid, storage.Latest
}

// Changes calls each for the selected changes in order, and gap where some may be missing.
func (f *Files) Changes(ctx context.Context, q Query, each func(Change) error, gap func(Gap) error) error {
	if err := q.Check(); err != nil {
		return err
	}
	start := q.Since.Before()
	if start.IsLatest() {
		start = AtZxid(0)
	}
	l, err := f.listFrom(ctx, start)
	if err != nil {
		return err
	}
	s := &search{Query: q, start: start, reader: changeReader{listing: l}, each: each, gap: gap, opened: map[int64]time.Time{}}
	s.beforeStart, s.byEnd = f.Includer(ctx, s.start), f.Includer(ctx, q.Until)
	if err := l.skim(s.start, s.sieve(), s.step); err != nil && !(s.ended && errors.As(err, new(*manifest.Flaw))) {
		return l.withRanges(err)
	}
	if err := l.warnOfFlaws(ctx); err != nil {
		return err
	}
	return s.reportGap()
}

// A search is one call of Changes.
type search struct {
	Query
	start  Moment // before the first change
	reader changeReader
	each   func(Change) error
	gap    func(Gap) error

	beforeStart, byEnd func(Point) (bool, error)

	missing *Gap // not reported yet: the next step may extend it, or show that it is before start
	begun   bool // the files have reached the start of the range
	ended   bool // the files have reached the end of the range
	opened  map[int64]time.Time
}

func (s *search) step(st step) error {
	// A change that cannot be placed is listed, so that the user can pick a zxid.
	early, _ := s.beforeStart(st.to)
	s.begun = s.begun || !early && st.txn != nil
	if s.begun && s.Contiguous {
		early = false
	}
	byEnd, unplaced := s.byEnd(st.to)
	late := !byEnd && unplaced == nil
	s.ended = late || s.Until == AtZxid(st.to.Zxid)
	switch {
	case early, s.Since == AtZxid(st.to.Zxid) && st.txn != nil:
		s.missing = nil
	case s.beginsAt(st):
		if s.missing = nil; st.gap && st.txn == nil {
			s.reader.Warnf("changes are available only after %s: that state comes from a snapshot, "+
				"with no transaction log leading up to it", st.to)
		}
	case s.missing != nil:
		s.missing.Before = st.to
		s.missing.Restore = s.missing.Restore && (st.restore || !st.gap)
	case st.gap:
		s.missing = &Gap{st.from, st.to, st.restore}
	}
	changes := s.reader.changes(st, !early && !late)
	if st.txn == nil {
		return nil
	}
	if err := s.reportGap(); err != nil {
		return err
	}
	if late && s.Until.kind == byZxid { // a time may come again
		return errStop
	}
	return s.report(st, changes)
}

// sieve returns nil if s needs every transaction.
func (s *search) sieve() *sieve {
	switch {
	case s.Wants != nil:
		return &sieve{func(g change.Glimpse) bool { return s.Wants(g) || s.reader.deletesEphemeral(g) }, s.passes}
	case tree.Contains(s.Path, "/"):
		return nil
	}
	return &sieve{func(g change.Glimpse) bool { return tree.Contains(s.Path, g.Path) }, s.passes}
}

// passes takes the place of step for a transaction without a wanted change, unless step would change the state of s.
func (s *search) passes(p Point) bool {
	switch {
	case !s.begun || s.missing != nil:
		return false
	case s.ended:
		return s.Until.kind == byTime && !s.Until.Includes(p) && !s.Until.Incomparable(p.Time)
	case !s.Until.IsAfter(p):
		return false
	}
	if s.Skipped != nil {
		s.Skipped(p)
	}
	return true
}

// beginsAt reports whether the range begins with the state after st, as a message names it. The gap
// before that state is then outside the range. A program that asks for the next zxid must see it.
func (s *search) beginsAt(st step) bool {
	return s.typed && s.start.Includes(st.from) && s.Since.order(st.to) == 0
}

func (s *search) reportGap() error {
	g := s.missing
	if s.missing = nil; g == nil || !s.Until.IsAfter(g.After) {
		return nil
	}
	return s.gap(*g)
}

func (s *search) report(st step, changes []Change) error {
	for _, c := range changes {
		if tree.Contains(s.Path, c.Path) && s.HasSession(c.Session) {
			c.SessionStart = s.opened[c.Session]
			if err := s.each(c); err != nil {
				return err
			}
		}
	}
	switch st.txn.Type {
	case proto.OpCreateSession:
		s.opened[st.txn.Session] = st.to.Time
	case proto.OpCloseSession:
		delete(s.opened, st.txn.Session)
		if s.SessionEnded != nil {
			s.SessionEnded(st.txn.Session)
		}
	}
	return nil
}

// appendChanges appends the changes that t names.
func appendChanges(list []Change, t *proto.Txn) []Change {
	for c := range change.All(t) {
		list = append(list, Change{Point: pointOf(t), Change: c, Session: t.Session, Txn: t.Type, Cxid: t.Cxid})
	}
	return list
}
