// SPDX-License-Identifier: Apache-2.0

package past

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"paddock/proto"
)

// ErrNotCovered means that the files lack a moment. The error's text says what they have.
var ErrNotCovered = errors.New("the files do not cover")

// Resolve returns the last transaction that has happened at m.
func (f *Files) Resolve(ctx context.Context, m Moment) (Point, error) {
	l, err := f.listFrom(ctx, m)
	if err != nil {
		return Point{}, err
	}
	p, _, err := l.resolve(m)
	return p, err
}

// Includer returns a function like m.Includes that places a future-dated transaction by its position in the logs.
// The function fails if that leaves m ambiguous.
func (f *Files) Includer(ctx context.Context, m Moment) func(Point) (bool, error) {
	resolve := sync.OnceValues(func() (Point, error) { return f.Resolve(ctx, m) })
	return func(p Point) (bool, error) {
		if !m.Incomparable(p.Time) {
			return m.Includes(p), nil
		}
		last, err := resolve()
		return err == nil && p.Zxid <= last.Zxid, err
	}
}

// CheckBegun refuses a time before the first transaction, for a command that writes. The empty snapshot of a new
// server covers all earlier time, so a wrong year would replace the data by an empty tree. 0x0 still names that tree.
func (f *Files) CheckBegun(ctx context.Context, m Moment) error {
	if m.kind != byTime {
		return nil
	}
	l, err := f.list(ctx)
	if err != nil {
		return err
	}
	var first step
	err = l.walk(AtZxid(0), func(s step) error {
		if s.to.Time.IsZero() { // a leader's snapshot of the empty tree
			return nil
		}
		first = s
		if !s.gap && m.Incomparable(s.to.Time) {
			return nil
		}
		return errStop
	})
	switch {
	case err != nil, first.gap && !first.restore: // Resolve says what the files lack
		return ctx.Err()
	case first.to.Time.IsZero():
		return fmt.Errorf("the data files have no transactions, so the tree at %s would be empty", m)
	case !m.Includes(first.to):
		return fmt.Errorf("%s is before the first transaction, so the tree would be empty: the files begin at %s",
			m, first.to)
	}
	return nil
}

// resolve also reports whether the files end at the result.
func (l *listing) resolve(m Moment) (at Point, last bool, err error) {
	if err := l.checkLookalike(m); err != nil {
		return at, false, err
	}
	r := resolver{listing: l, moment: m}
	err = l.walk(m, r.step)
	at, next := r.at, r.next
	damaged := IsDamage(err)
	if reached := next != nil || m == AtZxid(at.Zxid); err != nil && !(damaged && reached) {
		return at, false, l.withRanges(err)
	}
	if r.lastFutureWrite != nil && !next.gap && m.order(at) != 0 {
		return at, false, fmt.Errorf("%s is ambiguous, because the changes after %s up to %s are dated in the future: name a zxid",
			m, at, r.lastFutureWrite)
	}
	if r.inClockJump() {
		return at, false, fmt.Errorf("%s is ambiguous, because the clock went back by %v and may have jumped ahead between %s and %s: name a zxid",
			m, r.stepBack.Round(time.Second), at, next.to)
	}
	return at, next == nil && !damaged, l.check(m, at, next)
}

// A resolver finds a moment in a walk. It places a future-dated transaction by its neighbours in the log.
type resolver struct {
	*listing
	moment Moment

	at              Point  // the last that the moment includes
	next            *step  // the step after at
	nextTrusted     *Point // the first after at with a plausible time
	lastFutureWrite *Point // the last znode write between at and nextTrusted

	stepBack time.Duration // the largest between two past times
}

// inClockJump reports whether the moment lies in a pause that a step back explains for the most part. A wrong
// clock and its correction leave one step in each direction, and the logs do not show which side was right.
func (r *resolver) inClockJump() bool {
	if r.moment.kind != byTime || r.next == nil || r.stepBack <= maxSkew {
		return false
	}
	if r.moment.order(r.at) == 0 || r.moment.order(r.next.to) == 0 { // the exact time of a transaction
		return false
	}
	pause := r.next.to.Time.Sub(r.at.Time)
	return pause/2 <= r.stepBack && r.stepBack <= pause
}

func (r *resolver) step(s step) error {
	if s.from.logged && s.to.logged && s.to.Time.Before(s.from.Time) && !InFuture(s.from.Time) {
		r.stepBack = max(r.stepBack, s.from.Time.Sub(s.to.Time))
	}
	switch {
	case !r.moment.Includes(s.to):
		r.exclude(s)
		if r.moment.kind == byZxid {
			return errStop
		}
	case r.next == nil:
		r.at = s.to
	case !s.to.logged: // a file's time says nothing about the leader's clock
	case r.nextTrusted != nil:
		return fmt.Errorf("%s is ambiguous, because the clock went back between %s and %s: name a zxid", r.moment, r.nextTrusted, s.to)
	default:
		r.Warnf("%s is dated in the future, but happened before %s", r.next.to, s.to)
		r.at, r.next, r.lastFutureWrite = s.to, nil, nil
	}
	return nil
}

// exclude records a step that is dated after the moment.
func (r *resolver) exclude(s step) {
	if r.next == nil {
		r.next = new(s)
	}
	switch {
	case r.nextTrusted != nil:
	case !r.moment.Incomparable(s.to.Time):
		r.nextTrusted = new(s.to)
	case s.txn != nil && !s.to.failed && changesZnodes(s.txn):
		r.lastFutureWrite = new(s.to)
	}
}

func changesZnodes(t *proto.Txn) bool {
	if closed, ok := t.Body.(*proto.CloseSessionTxn); ok {
		return len(closed.Paths) > 0
	}
	return t.Type != proto.OpCreateSession && t.Type != proto.OpCloseSession
}

// checkLookalike refuses an age such as 1d beside a file such as log.1d. Somebody who has copied the zxid from
// that name would get the tree of yesterday.
func (l *listing) checkLookalike(m Moment) error {
	if m.lookalike == 0 {
		return nil
	}
	for _, file := range slices.Concat(l.snapshots, l.logs) {
		if file.Zxid == m.lookalike {
			return fmt.Errorf("%xd could be an age in days or the zxid of %s: write %s for that zxid, "+
				"or %[1]xd0h for the age", int64(m.lookalike)>>4, file.Name, m.lookalike)
		}
	}
	return nil
}

// check returns an error unless at is the state at m. next is the step after at, or nil.
func (l *listing) check(m Moment, at Point, next *step) error {
	covered := next == nil || !next.gap
	switch {
	case m.kind == byZxid && m.before:
		covered = covered && next != nil && next.to.Zxid == m.zxid
	case m.kind == byZxid:
		covered = at.Zxid == m.zxid
	case m.kind == byTime && !covered && !m.before && m.order(at) == 0: // as a message names the last state before a gap
		covered = true
	case m.kind == byTime && !covered && next.restore:
		covered = true
		l.Warnf("%s is between %s and a restore, whose time is estimated from its snapshot file: "+
			"using the state before the restore", m, at)
	case m.kind == byTime && next == nil && !l.ranAfter(m.time):
		l.Warnf("the files end before %s, at %s", m, at)
	}
	if !covered {
		return l.notCovered(m)
	}
	if m.kind == byTime && at.byFile {
		l.Warnf("no log has %s: its time is that of its snapshot's file", at)
	}
	return l.warnOfFlaws(l.ctx)
}

// notCovered says what the files have instead of m.
func (l *listing) notCovered(m Moment) error {
	ranges, damage := l.ranges(nil)
	return errors.Join(fmt.Errorf("%w %s: they have %s", ErrNotCovered, m, l.describe(ranges)), damage)
}
