// SPDX-License-Identifier: Apache-2.0

package past

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/memlimit"
	"paddock/proto"
)

// A Range is moments that the files cover: a snapshot, and the transactions that follow it without a gap.
type Range struct {
	First, Last Point
	next        Moment // the time of the first Point after its gap, which names that Point and none of the range
}

// ranges also calls ends, if it is not nil, for the last Point that needs each snapshot.
func (l *listing) ranges(ends func(Point)) (ranges []Range, damage error) {
	open, exact := false, proto.Zxid(0) // a fuzzy snapshot needs its log up to exact
	add := func(s step) error {
		i, hasSnapshot := searchFiles(l.snapshots, s.to.Zxid)
		if open && (s.gap || hasSnapshot) && ends != nil {
			ends(s.from)
		}
		if open && s.gap && s.from.Zxid >= exact {
			ranges[len(ranges)-1].next = AtTime(s.to.Time)
		}
		if open = open && !s.gap; open && s.from.Zxid >= exact {
			ranges[len(ranges)-1].Last = s.to
			return nil
		}
		if !open && hasSnapshot {
			exact, open = l.lastShown(l.snapshots[i])
		}
		if open && s.to.Zxid >= exact {
			ranges = append(ranges, Range{First: s.to, Last: s.to})
		}
		return nil
	}
	add(step{})
	if damage = l.walk(AtZxid(0), add); open && ends != nil && ranges != nil {
		ends(ranges[len(ranges)-1].Last)
	}
	return ranges, damage
}

// lastShown returns the last transaction in a snapshot, and reports whether the file can be read.
func (l *listing) lastShown(snapshot storage.File) (proto.Zxid, bool) {
	if listed, ok := l.checked.File(snapshot.Name); ok {
		return proto.Zxid(listed.Last), true
	}
	facts, err := storage.CheckSnapshot(l.FS(l.ctx), snapshot)
	return facts.Shows, err == nil
}

// Covers reports whether the intact parts of the files lead to m. It reads all logs.
func (f *Files) Covers(ctx context.Context, m Moment) bool {
	l, err := f.list(ctx)
	if err != nil {
		return false
	}
	p, _, err := l.resolve(m)
	ranges, _ := l.ranges(nil)
	return err == nil && slices.ContainsFunc(ranges, func(r Range) bool { return r.First.Zxid <= p.Zxid && p.Zxid <= r.Last.Zxid })
}

// RangesAfter returns what the files cover from m on. It reads all logs.
func (f *Files) RangesAfter(ctx context.Context, m Moment) ([]Range, error) {
	l, err := f.list(ctx)
	if err != nil {
		return nil, err
	}
	ranges, damage := l.ranges(nil)
	if damage != nil {
		return nil, l.withRanges(damage)
	}
	ranges = slices.DeleteFunc(ranges, func(r Range) bool { return m.Includes(r.Last) })
	if len(ranges) > 0 && m.Includes(ranges[0].First) {
		ranges[0].First, _, err = l.resolve(m)
	}
	if errors.Is(err, ErrNotCovered) { // m names no transaction, and the result is the one before it
		err = nil
	}
	return ranges, err
}

func (l *listing) describe(ranges []Range) string {
	var texts []string
	for _, r := range ranges {
		name := func(p Point) string {
			if r.next.order(p) == 0 {
				return p.Zxid.String()
			}
			return p.String()
		}
		texts = append(texts, strings.Join(slices.Compact([]string{name(r.First), name(r.Last)}), " to "))
	}
	if texts == nil {
		return "no snapshot" + storage.AdviceWithoutSnapshot(l.logs)
	}
	return strings.Join(texts, ", and ")
}

// withRanges adds to the flaws of a backup what is left of it.
func (l *listing) withRanges(err error) error {
	if !errors.As(err, new(*manifest.Flaw)) {
		return err
	}
	if ranges, _ := l.ranges(nil); ranges != nil {
		return fmt.Errorf("%w\nthe intact parts have %s: name one of these points in time", err, l.describe(ranges))
	}
	return err
}

// Verify proves that the files can be restored. It reads all of them, and replays each snapshot
// and the logs up to the next one, with one tree at a time. It returns the ranges that are intact even with an error.
// end describes the tree that a restore gives by default, which has no sessions and no ephemeral znodes.
func (f *Files) Verify(ctx context.Context) (ranges []Range, end Summary, err error) {
	warn := f.Warn
	defer func() { f.Warn = warn }()
	l, err := f.list(ctx)
	if err != nil {
		return nil, end, err
	}
	f.Warn = nil // each flaw is an error here
	var points []Point
	ranges, err = l.ranges(func(p Point) { points = append(points, p) })
	if err != nil && !IsDamage(err) {
		return nil, end, err
	}
	last := Point{Zxid: storage.Latest} // unknown after damage
	if err == nil {
		last, _, _ = l.resolve(Moment{})
		if len(points) == 0 || points[len(points)-1].Zxid != last.Zxid {
			err = l.notCovered(AtZxid(last.Zxid))
		}
	}
	for _, s := range l.snapshots {
		progress.Or(f.Progress).Start("checking "+s.Name, s.Size, "bytes")
		_, failure := storage.CheckSnapshot(l.FS(ctx), s)
		if damage, ok := errors.AsType[*storage.CorruptError](failure); ok {
			damage.Hint = ""
		}
		err = errors.Join(err, failure)
	}
	for i, p := range points {
		s, failure := l.tree(p, p.Zxid == last.Zxid)
		switch {
		case failure == nil:
			s.ExpireSessions()
			end = s.Summary()
			s.Close()
		case ctx.Err() != nil, errors.Is(failure, memlimit.ErrLow):
			return nil, end, failure
		case errors.Is(failure, ErrNotCovered) && i < len(points)-1: // the first snapshot is fuzzy, and shows later transactions
		default:
			err = errors.Join(err, failure)
			ranges = slices.DeleteFunc(ranges, func(r Range) bool { return r.First.Zxid <= p.Zxid && p.Zxid <= r.Last.Zxid })
		}
	}
	return ranges, end, err
}

// CountAfter returns the number of logged transactions after z, and the last Point of the files.
// Damage ends the count: it may be the reason for a restore.
func (f *Files) CountAfter(ctx context.Context, z proto.Zxid) (n int64, last Point, err error) {
	l, err := f.list(ctx)
	if err != nil {
		return 0, last, err
	}
	err = l.walk(AtZxid(z), func(s step) error {
		if last = s.to; s.txn != nil && last.Zxid > z {
			n++
		}
		return nil
	})
	if IsDamage(err) {
		err = nil
	}
	if m := f.checked.Manifest; m != nil && proto.Zxid(m.Last) > last.Zxid {
		last = Point{Zxid: proto.Zxid(m.Last)}
	}
	return n, last, err
}
