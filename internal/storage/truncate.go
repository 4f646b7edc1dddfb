// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"paddock/proto"
)

// ErrTooFarBack says that a truncation would leave nothing to load: all
// snapshots hold later transactions.
var ErrTooFarBack = errors.New("every snapshot holds later transactions")

// Truncate removes all transactions after z, and the snapshots that hold one
// of them, and returns the last zxid that is left: z, or the last before it if z
// was never logged. Apache keeps the first transaction after z then, and the
// snapshots always (docs/protocol/recovery.md#truncation).
//
// Nothing up to z is lost: this server may have acknowledged it. The log before a snapshot
// received from a leader may belong to another history, and lacks what the snapshot
// brought. Truncate goes back past such a snapshot only to a transaction that the log has,
// which vouches for all before it.
//
// The Log's goroutine calls Truncate while no snapshot or purge runs. The Log continues in
// a new file. After ErrTooFarBack, a *GapError or a *CorruptError, nothing on disk has
// changed. After any other error the Log is dead.
//
// After a crash in the middle, the directory recovers to a history that was on disk
// before, or to a prefix of it that includes everything up to z; see truncation.
func (s *Store) Truncate(z proto.Zxid) (last proto.Zxid, err error) {
	if err := s.txns.closeFiles(); err != nil {
		return 0, err
	}
	if last, err := s.end(); err != nil || last <= z {
		return last, err
	}
	t, err := s.planTruncation(z)
	if err != nil {
		return 0, fmt.Errorf("storage: the log can't be truncated after %s: %w", z, err)
	}
	if err := t.run(s); err != nil {
		return 0, s.txns.fail(fmt.Errorf("storage: truncating the log after %s failed, nothing more is acknowledged: %w", z, err))
	}
	s.log.Info("truncated the log", "after", z, "last", t.last, "logs", len(t.logs), "snapshots", len(t.snapshots))
	s.txns.resume(t.last, t.txns, t.bytes, s.txns.files)
	return t.last, nil
}

// end is the last zxid that this directory has, or more if that is not known yet.
func (s *Store) end() (proto.Zxid, error) {
	if !s.txns.resumed {
		return 1<<63 - 1, nil
	}
	last := s.txns.last
	files, _, err := s.snapshots()
	if n := len(files); n > 0 {
		last = max(last, files[n-1].Zxid)
	}
	return last, err
}

// Refused reports whether err means that Truncate changed nothing, because the remaining
// history would lack transactions.
func Refused(err error) bool {
	var gap *GapError
	return errors.Is(err, ErrTooFarBack) || errors.As(err, &gap)
}

// Supersede removes all logs and the snapshots after z. The snapshot of z, just written,
// becomes the server's state. Use it when Truncate refuses z; the same conditions apply.
//
// The logs go first, and a later snapshot is what a crash leaves until the last
// of them is gone: none of the old log is ever replayed over the new snapshot.
func (s *Store) Supersede(z proto.Zxid) error {
	if err := s.txns.closeFiles(); err != nil {
		return err
	}
	if err := s.supersede(z); err != nil {
		return s.txns.fail(fmt.Errorf("storage: removing what was after %s failed, nothing more is acknowledged: %w", z, err))
	}
	s.log.Info("a snapshot has taken the place of the log", "zxid", z)
	s.txns.resume(z, 0, 0, 0)
	return nil
}

func (s *Store) supersede(z proto.Zxid) error {
	logs, _, err := s.logs()
	if err != nil {
		return err
	}
	snapshots, _, err := s.snapshots()
	if err != nil {
		return err
	}
	snapshots = slices.DeleteFunc(snapshots, func(f File) bool { return f.Zxid <= z })
	slices.Reverse(logs)
	slices.Reverse(snapshots)
	if err := s.removeEach(s.logDir, logs); err != nil {
		return err
	}
	return s.removeEach(s.snapDir, snapshots)
}

// truncation holds the steps of a Truncate. base is the newest snapshot without a
// transaction to remove; the remaining state is loaded from it.
//
// Files go from the newest to the oldest, each durably before the next. While a
// snapshot later than base is there, recovery begins with the newest of them,
// and:
//
//   - If the log lacks nothing from base to its end, the snapshots go first.
//     Whichever of them is the newest that is left, the log leads from it to the
//     old end. Then the logs go, and what is left ends earlier and earlier, never
//     before the cut.
//   - If the log lacks something (a leader's tree was taken over there, or it is
//     damaged behind the cut), it can't replace a snapshot, so the logs go first.
//     Recovery then gives the newest snapshot and whatever log follows it, and,
//     snapshot by snapshot, an earlier state. A snapshot that was written while
//     transactions were applied has then lost the log that it needs; recovery
//     tells by a ContentZxid past LastZxid, and the owner must not serve such a
//     tree before it was brought up to date. No server has a reason to take back
//     what such a snapshot holds: it was written of committed transactions.
type truncation struct {
	last  proto.Zxid // after it
	txns  int        // that are left, after base
	bytes int64      // of them

	logsFirst bool
	snapshots []File // to be removed, in this order
	logs      []File // likewise
	cut       string // the log to truncate; "" = none
	size      int64  // to which
}

func (t *truncation) run(s *Store) error {
	steps := []func(*Store) error{t.dropSnapshots, t.dropLogs}
	if t.logsFirst {
		slices.Reverse(steps)
	}
	for _, step := range steps {
		if err := step(s); err != nil {
			return err
		}
	}
	return nil
}

func (t *truncation) dropSnapshots(s *Store) error {
	return s.removeEach(s.snapDir, t.snapshots)
}

func (t *truncation) dropLogs(s *Store) error {
	if err := s.removeEach(s.logDir, t.logs); err != nil {
		return err
	}
	if t.cut == "" {
		return nil
	}
	return s.truncateFile(t.cut, t.size)
}

// removeEach removes files of a directory one after the other, durably.
func (s *Store) removeEach(dir string, files []File) error {
	for _, f := range files {
		if err := s.fs.Remove(f.Path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := s.fs.SyncDir(dir); err != nil {
			return err
		}
	}
	return nil
}
