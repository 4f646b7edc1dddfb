// SPDX-License-Identifier: Apache-2.0

package past

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/memlimit"
	"paddock/proto"
)

// A step leads from one Point to the next that the files know.
type step struct {
	from, to Point
	txn      *proto.Txn // nil if only a snapshot has the new state; valid during the call
	gap      bool       // the logs lack changes between the two
	restore  bool       // the gap is only a restore, so no server has logged a transaction in it
}

// errStop ends a walk early, without an error.
var errStop = errors.New("no more steps are needed")

// A walker merges logs and snapshots into one sequence of steps.
type walker struct {
	*listing
	each    func(step) error
	sieve   *sieve // may be nil
	at      Point
	ahead   []storage.File // snapshots that it has not passed
	skipped bool           // it has left out the first logs
	damaged error          // of a log since the last step
	newLog  bool           // the next transaction is the first of its log
	unsure  bool           // a log has begun an epoch, and no digest has shown since that nothing is missing
	resaved bool           // the last step led to a snapshot of the same tree: see restoredBy

	// For a Tail, which walks in several goes.
	limit  proto.Zxid // the last transaction to read; 0 is none
	log    string     // the last one that was opened
	offset int64      // after its last entry that was read
}

// walk calls each for the steps from the zero Point on. It skips the logs that end before
// start, which shows as a gap before start.
func (l *listing) walk(start Moment, each func(step) error) error {
	return l.skim(start, nil, each)
}

// A sieve lets a walk skip transactions without decoding them.
type sieve struct {
	wants  func(change.Glimpse) bool
	passes func(Point) bool // is asked last, about one without a wanted change; true skips it
}

// skim is like walk, but has no step for a transaction that s skips.
func (l *listing) skim(start Moment, s *sieve, each func(step) error) error {
	w := &walker{listing: l, each: each, sieve: s, ahead: l.snapshots}
	err := w.run(w.skipLogs(start))
	if err == errStop {
		err = nil
	}
	return cmp.Or(l.ctx.Err(), err)
}

// skipLogs returns the logs from start on, and drops the snapshots before them.
func (w *walker) skipLogs(start Moment) []storage.File {
	logs := w.logsFrom(start)
	if w.skipped = len(logs) < len(w.logs); w.skipped {
		w.ahead = slices.DeleteFunc(slices.Clone(w.ahead), func(f storage.File) bool { return f.Zxid < logs[0].Zxid })
	}
	return logs
}

func (w *walker) run(logs []storage.File) error {
	var size int64
	for _, f := range logs {
		size += f.Size
	}
	progress.Or(w.Progress).Start("reading logs", size, "bytes")
	defer progress.Or(w.Progress).Clear()
	for _, f := range logs {
		if err := w.readLog(f.Path); err != nil {
			return err
		}
	}
	if err := w.snapshotsBefore(Point{Zxid: storage.Latest}); err != nil {
		return err
	}
	return cmp.Or(w.damaged, w.checked.Err()) // the end of history is unknown
}

// readLog notes damage and returns nil, since later files may still answer the question.
func (w *walker) readLog(path string) error {
	var t proto.Txn
	var stopped error
	if w.newLog = path != w.log; w.newLog {
		w.log, w.offset = path, 0
	}
	_, err := storage.ScanLogFrom(w.FS(w.ctx), path, w.offset, func(e storage.Entry) (err error) {
		if w.limit != 0 && e.Zxid > w.limit {
			return errStop
		}
		w.offset = e.End()
		if e.Zxid <= w.at.Zxid { // Apache's 3.8 can log transactions twice
			return nil
		}
		if w.skips(e) {
			return nil
		}
		if t, err = e.Txn(); err != nil {
			return &storage.CorruptError{File: path, Offset: e.Offset, What: "transaction " + e.Zxid.String(), Err: err}
		}
		if stopped = w.snapshotsBefore(pointOf(&t)); stopped == nil {
			w.resaved = false
			stopped = w.move(step{to: pointOf(&t), txn: &t, gap: !w.continuesWith(&t) || w.digestShowsGap(&t)})
		}
		return stopped
	}, nil)
	if _, corrupt := errors.AsType[*storage.CorruptError](err); stopped == nil && (corrupt || errors.Is(err, fs.ErrNotExist)) {
		w.damaged = fmt.Errorf("a log cannot be read: %w", err)
		return w.ctx.Err()
	}
	return err
}

// skips moves past e without a step, if the sieve lets it and e directly follows w.at, with no snapshot, election or
// damage to look at in between.
func (w *walker) skips(e storage.Entry) bool {
	follows := e.Zxid == w.at.Zxid+1 && w.at.logged && !w.newLog && !w.unsure
	intact := w.damaged == nil && len(w.checked.Flaws) == 0
	if w.sieve == nil || !follows || !intact || len(w.ahead) > 0 && w.ahead[0].Zxid < e.Zxid {
		return false
	}
	var t proto.Txn
	if !change.Skim(&t, e.Payload, w.at.hasDigest, w.sieve.wants) {
		return false
	}
	p := pointOf(&t)
	if !w.sieve.passes(p) {
		return false
	}
	w.at = p
	return true
}

// continuesWith reports whether t directly follows w.at. Zxids do not show where an epoch has
// ended, so at a new one it looks for other signs of a gap.
func (w *walker) continuesWith(t *proto.Txn) bool {
	switch last, z := w.at.Zxid, t.Zxid; {
	case z == last+1:
		return true
	case z.Counter() != 1 || w.damaged != nil:
		return false
	case last == 0:
		w.unsure = z.Epoch() > 1
		return !w.skipped && (z.Epoch() == 1 || len(w.snapshots) > 0 && w.snapshots[0].Zxid == 0)
	}
	w.unsure = w.unsure || w.newLog || t.Type == proto.OpCreateSession // the last is free to check
	return true
}

// digestShowsGap reports whether the first digest of an epoch is not that of w.at and t.
func (w *walker) digestShowsGap(t *proto.Txn) bool {
	next := pointOf(t)
	switch {
	case !w.unsure || !next.hasDigest:
		return false
	case !w.at.logged: // a snapshot, whose digest is known only from its tree
	case !w.at.hasDigest || w.at.digest == next.digest:
		return false
	case t.Type == proto.OpCreateSession || next.failed:
		return true
	}
	key := election{w.at.Zxid, w.at.digest, next}
	if _, known := w.gaps[key]; !known {
		w.proveElections(w.at)
	}
	if gap, known := w.gaps[key]; known {
		return gap
	}
	s, err := w.load(w.at, "")
	if errors.Is(err, memlimit.ErrLow) {
		w.Warnf("cannot check whether transactions are missing before %s: %v", t.Zxid, err)
	}
	if err != nil {
		return false
	}
	defer s.Close()
	w.gaps[key] = !s.leadsTo(t)
	return w.gaps[key]
}

// snapshotsBefore steps to the snapshots whose transactions are in no log. They came from
// a leader, a restore or a backup, or their logs are gone.
func (w *walker) snapshotsBefore(next Point) error {
	for ; len(w.ahead) > 0 && w.ahead[0].Zxid < next.Zxid; w.ahead = w.ahead[1:] {
		f := w.ahead[0]
		if f.Zxid <= w.at.Zxid {
			continue
		}
		to, gap := Point{Zxid: f.Zxid, Time: w.at.Time}, w.lacks(w.at.Zxid, f.Zxid) || !w.onlyBeginsEpoch(f.Zxid)
		if gap {
			// The state is at least as old as its file, even after a copy.
			if to.Time, to.byFile = w.Written(f.Path), true; next.logged && next.Time.Before(to.Time) {
				to.Time = next.Time
			}
		}
		var restore bool
		restore, w.resaved = w.restoredBy(f)
		if err := w.move(step{to: to, gap: gap, restore: gap && restore}); err != nil {
			return err
		}
	}
	return nil
}

// onlyBeginsEpoch reports whether the snapshot z has the tree of w.at under a new leader's zxid.
func (w *walker) onlyBeginsEpoch(z proto.Zxid) bool { return z.Counter() == 0 && w.hasSameTree(z) }

// hasSameTree reports whether the snapshot z has the tree of w.at.
func (w *walker) hasSameTree(z proto.Zxid) bool {
	var digests [2]uint64
	for i, p := range []Point{w.at, {Zxid: z}} {
		if digests[i] = p.digest; !p.hasDigest {
			var err error
			if digests[i], err = w.digestAt(p); err != nil {
				return false
			}
		}
	}
	return digests[0] == digests[1]
}

// restoredBy reports whether a restore has written the snapshot f, with no transaction since w.at.
//
// A single server notes its restores. A leader gives the snapshot its next zxid, which no znode in it has. If the
// backup needs a later epoch, the leader first saves its own tree in that way, which the second result reports.
// The backup then gets the first zxid of the later epoch.
func (w *walker) restoredBy(f storage.File) (restore, resaved bool) {
	if w.damaged != nil || w.lacks(w.at.Zxid, f.Zxid) {
		return false, false
	}
	src, err := w.source("")
	if err == nil && src.Notes().RestoredBetween(w.at.Zxid, f.Zxid+1) {
		return true, false
	}
	isNext, beginsEpoch := f.Zxid == w.at.Zxid+1, f.Zxid.Counter() == 1
	if f.Zxid.Epoch() == 0 || (!isNext && !beginsEpoch) {
		return false, false
	}
	facts, err := storage.CheckSnapshot(w.FS(w.ctx), f)
	if err != nil || facts.Changed >= f.Zxid {
		return false, false
	}
	resaved = w.hasSameTree(f.Zxid)
	return resaved || w.resaved || isNext, resaved
}

// move takes the step s from w.at.
func (w *walker) move(s step) error {
	s.from = w.at
	s.gap = s.gap || w.lacks(w.at.Zxid, s.to.Zxid)
	if w.damaged != nil && s.gap {
		w.Warnf("%v", w.damaged)
	}
	keepsDigest := s.to.failed && !s.to.hasDigest && !s.gap
	if keepsDigest {
		s.to.hasDigest = s.from.hasDigest
		s.to.digest = s.from.digest
	}
	w.newLog = false
	w.unsure = w.unsure && keepsDigest
	w.at = s.to
	w.damaged = nil
	return w.each(s)
}
