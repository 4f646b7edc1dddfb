// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"paddock/proto"
)

// ErrTooFarBack means that a truncation would leave nothing to load: all
// snapshots hold later transactions.
var ErrTooFarBack = errors.New("every snapshot contains transactions after the truncation point")

// Truncate removes all transactions after z, and the snapshots that contain any of them.
// It returns the last remaining zxid, which is less than z if z was never logged. In that
// case Apache's server keeps the first transaction after z, and it never removes snapshots
// (docs/protocol/recovery.md#truncation).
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
		return 0, s.txns.fail(fmt.Errorf("storage: truncating the log after %s failed, no more writes are accepted: %w", z, err))
	}
	s.log.Info("truncated the log", "after", z, "last", t.last, "logs", len(t.logs), "snapshots", len(t.snapshots))
	return t.last, s.txns.resume(t.last, t.backlog)
}

// end returns the directory's last zxid, or the largest possible one before a recovery.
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
// The logs are removed first. Until they are all gone, a crash leaves a later snapshot in
// place, so the old log is never replayed over the new snapshot.
func (s *Store) Supersede(z proto.Zxid) error {
	if err := s.txns.closeFiles(); err != nil {
		return err
	}
	if err := s.supersede(z); err != nil {
		return s.txns.fail(fmt.Errorf("storage: removing the history after %s failed, no more writes are accepted: %w", z, err))
	}
	s.log.Info("replaced the transaction log with a snapshot", "zxid", z)
	return s.txns.resume(z, Backlog{})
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
// Files are removed from newest to oldest, each durably before the next. After a crash,
// recovery loads the newest snapshot that remains. There are two cases:
//
//   - If the log has no gap from base to its end, the snapshots go first.
//     The log leads from any snapshot that remains to the
//     old end. Then the logs go, and the history shrinks, but never ends
//     before the truncation point.
//   - If the log has a gap (a leader's snapshot was installed there, or it is
//     damaged after that point), it can't replace a snapshot, so the logs go first.
//     Recovery then gives the newest snapshot and whatever log follows it, and,
//     snapshot by snapshot, an earlier state. A snapshot that was written while
//     transactions were applied has then lost the log that it needs; recovery
//     reports a ContentZxid past LastZxid, and the owner must not serve such a
//     tree before it was brought up to date. No server has a reason to truncate
//     what such a snapshot holds: its transactions were committed.
type truncation struct {
	last    proto.Zxid // the last zxid that remains
	backlog Backlog    // what remains after base

	logsFirst bool
	snapshots []File // to be removed, in this order
	logs      []File // likewise
	path      string // the log to truncate; "" = none
	size      int64  // its new size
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
	if t.path == "" {
		return nil
	}
	return s.truncateFile(t.path, t.size)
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
