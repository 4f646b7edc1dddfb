// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"paddock/internal/data/lineage"
	"paddock/proto"
)

// LogProbe describes the log around a zxid. A leader uses it to synchronise a learner.
type LogProbe struct {
	// Usable: the log has all transactions after Prev, and is not too long to be
	// sent. Otherwise the learner needs the tree.
	Usable bool
	Prev   proto.Zxid // the last logged zxid at or before the probed one, or 0
	Next   proto.Zxid // the first logged zxid after it, or 0

	PrevTxn lineage.Txn // the transaction Prev
}

// ProbeLog checks whether the log can supply the transactions after z. Their entries may
// have at most limit bytes; zero means no limit (docs/protocol/quorum.md#diff-trunc-or-snap).
//
// It reads durable entries from about z on, and may run concurrently with the Log's
// goroutine and Purge.
func (s *Store) ProbeLog(z proto.Zxid, limit int64) (LogProbe, error) {
	var p LogProbe
	holes, err := s.holes() // read first, so that no snapshot is newer than the durable end
	if err != nil {
		return p, err
	}
	var missed Backlog
	last := proto.Zxid(0)
	errUnusable := errors.New("unusable")
	found, err := s.readDurable(z, func(e Entry) error {
		switch {
		case e.Zxid <= z:
			p.Prev = e.Zxid
			p.PrevTxn, _ = lineage.TxnOf(e.Zxid, e.Payload)
		case p.Prev == 0:
			return errUnusable
		default:
			if p.Next == 0 {
				p.Next = e.Zxid
			}
			if missed.count(e.Payload); !holes.follows(last, e.Zxid) || limit > 0 && missed.Bytes > limit {
				return errUnusable
			}
		}
		last = e.Zxid
		return nil
	})
	switch {
	case errors.Is(err, errUnusable), errors.Is(err, fs.ErrNotExist):
		return p, nil
	case err != nil:
		return p, err
	}
	// A snapshot after the last entry holds transactions that the log lacks.
	p.Usable = found && p.Prev != 0 && !holes.after(last)
	return p, nil
}

// ReadRange calls fn for every logged transaction with after < zxid <= upTo, in order. The
// payload is valid during the call. The transactions must have been synced. A gap is a
// *GapError, and a file purged meanwhile gives an error that wraps fs.ErrNotExist.
// ReadRange may run concurrently with the Log's goroutine and Purge.
func (s *Store) ReadRange(after, upTo proto.Zxid, fn func(zxid proto.Zxid, payload []byte) error) error {
	if upTo <= after {
		return nil
	}
	holes, err := s.holes()
	if err != nil {
		return err
	}
	errEnough := errors.New("enough")
	last := after
	found, err := s.readDurable(after+1, func(e Entry) error {
		switch {
		case e.Zxid <= last:
			return nil
		case !holes.follows(last, e.Zxid):
			return &GapError{What: fmt.Sprintf("transaction %s follows %s: those between are missing", e.Zxid, last), Hint: hintRange}
		case e.Zxid > upTo:
			return errEnough
		}
		last = e.Zxid
		return fn(e.Zxid, e.Payload)
	})
	switch {
	case errors.Is(err, errEnough):
		return nil
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("storage: a log was removed while it was read: %w", err)
	case err != nil:
		return fmt.Errorf("storage: reading the log from %s to %s: %w", after, upTo, err)
	case !found:
		return fmt.Errorf("storage: %w", &GapError{What: fmt.Sprintf("no log reaches back to %s", after), Hint: hintRange})
	case last < upTo:
		return fmt.Errorf("storage: %w", &GapError{What: fmt.Sprintf("the log ends at %s, %s was asked for", last, upTo), Hint: hintRange})
	}
	return nil
}

const hintRange = "the learner needs a snapshot"

// readDurable calls each for the durable entries from the last one at or before z on, and for some
// earlier ones. It returns false if no log begins at or before z.
func (s *Store) readDurable(z proto.Zxid, each func(Entry) error) (found bool, err error) {
	d := s.txns.durable()
	logs, _, err := s.logs()
	if err != nil {
		return false, err
	}
	if len(logs) == 0 || logs[0].Zxid > z {
		return false, nil
	}
	for _, f := range (Plan{Logs: logs}).From(z) {
		if f.Zxid > d.last {
			break // created after d was read
		}
		limit := int64(wholeFile)
		if f.Path == d.path {
			limit = d.end
		}
		if err := s.readNear(f.Path, min(z, d.last), limit, each); err != nil {
			return true, err
		}
		if f.Path == d.path {
			break
		}
	}
	return true, nil
}

// snapshotZxids are the zxids of the snapshot files, ascending. They mark where the log
// may have gaps: it lacks the transactions that led to a snapshot received from a leader.
type snapshotZxids []proto.Zxid

// holes returns the zxids of the snapshots since the last repair.
func (s *Store) holes() (snapshotZxids, error) {
	files, _, err := s.snapshots()
	return zxidsOf(s.sinceRepair(files)), err
}

func zxidsOf(snapshots []File) (zxids snapshotZxids) {
	for _, f := range snapshots {
		zxids = append(zxids, f.Zxid)
	}
	return zxids
}

// follows reports whether z directly follows last in this server's history. It does if it
// is the next zxid, or the first of a later epoch with no snapshot in between. Before the
// oldest snapshot the latter cannot be known.
func (h snapshotZxids) follows(last, z proto.Zxid) bool {
	return z == last+1 || len(h) > 0 && h[0] <= last && h.mayFollow(last, z)
}

// mayFollow is like follows but assumes a snapshot at or before last.
func (h snapshotZxids) mayFollow(last, z proto.Zxid) bool {
	return z == last+1 || z.Epoch() > last.Epoch() && z.Counter() == 1 && !h.between(last, z)
}

// between reports whether a snapshot lies strictly between last and z.
func (h snapshotZxids) between(last, z proto.Zxid) bool {
	return slices.ContainsFunc(h, func(n proto.Zxid) bool { return last < n && n < z })
}

func (h snapshotZxids) after(last proto.Zxid) bool { return len(h) > 0 && h[len(h)-1] > last }
