// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"io/fs"
	"slices"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/userdir"
	"paddock/proto"
)

// A Start has the storage steps of the snapshot after a start. replica.Snapshotter runs them, while no other
// snapshot, repair or truncation runs (docs/internals/decisions/0004-a-snapshot-after-each-start.md).
type Start struct {
	Logs   LogOrigin
	Newest proto.Zxid // of the newest usable snapshot

	store           *Store
	loaded, last    proto.Zxid // see InspectStart
	maxLog          int64      // likewise
	logs, snapshots []File     // the logs are those of earlier runs; the snapshots are usable, and at least one
	own, besideLogs datadir.Started
	logsMarked      bool // besideLogs was found
}

// LogOrigin says whether the logs are those of the last start. If they are not, they may be a stale copy
// beneath a mount point, and a snapshot with their writes would hide the real logs.
type LogOrigin int

// The origins of the logs.
const (
	SameLogs    LogOrigin = iota
	UnknownLogs           // no start has left a marker
	OtherLogs
)

// InspectStart reads the files of a server that has recovered up to loaded, and has begun to serve at last.
// maxLog is Allowance.Log.
func (s *Store) InspectStart(loaded, last proto.Zxid, maxLog int64) (*Start, error) {
	logs, snapshots, err := s.purgeable()
	if err != nil {
		return nil, err
	}
	snapshots = slices.DeleteFunc(snapshots, func(f File) bool { return !f.Usable })
	if len(snapshots) == 0 {
		return nil, ErrNoSnapshot
	}
	logs = slices.DeleteFunc(logs, func(f File) bool { return f.Zxid > loaded })
	st := &Start{store: s, loaded: loaded, last: last, maxLog: maxLog, logs: logs, snapshots: snapshots}
	st.Newest = snapshots[len(snapshots)-1].Zxid
	st.own, _ = datadir.ReadStarted(s.fs, s.snapDir)
	st.besideLogs, st.logsMarked = datadir.ReadStarted(s.fs, s.logDir)
	switch {
	case s.snapDir == s.logDir:
		st.Logs = SameLogs
	case st.own.Count == 0:
		st.Logs = UnknownLogs
	case st.besideLogs.Count >= st.own.Count, st.logsWereMoved(), st.logsAreEstablished():
		st.Logs = SameLogs
	default:
		st.Logs = OtherLogs
	}
	return st, nil
}

// logsWereMoved reports whether the logs of the last run are here without their marker, as after mv log.* DIR.
func (st *Start) logsWereMoved() bool {
	return !st.logsMarked && st.store.logsContinue(st.logs, st.own.Last)
}

// logsAreEstablished reports whether the logs have had a day of writes since a start first doubted them, or so many
// that a snapshot includes some already.
func (st *Start) logsAreEstablished() bool {
	if st.besideLogs.DoubtedBy != st.own.Count {
		return false
	}
	doubtedAt := st.besideLogs.Last
	if st.Newest > doubtedAt && st.store.logsLeadTo(st.logs, st.Newest) {
		return true
	}
	first, hasFirst := st.store.firstFrom(st.logs, doubtedAt+1)
	last, hasLast := st.store.firstFrom(st.logs, st.loaded)
	return hasFirst && hasLast && last.Time-first.Time >= (24*time.Hour).Milliseconds()
}

// MarkOtherLogs records beside OtherLogs where their new writes begin, unless an earlier start has.
func (st *Start) MarkOtherLogs() error {
	if st.besideLogs.DoubtedBy == st.own.Count {
		return nil
	}
	marker := datadir.Started{Count: st.besideLogs.Count, Last: st.loaded, DoubtedBy: st.own.Count}
	return marker.Write(st.store.fs, st.store.logDir)
}

// Mark records the start, and the zxid of the snapshot that it is about to write, or 0. Since the marker comes
// first, a kill at any later step leaves no snapshot that the next start would not replace.
func (st *Start) Mark(z proto.Zxid) error {
	if err := st.removeReplaced(st.own); err != nil {
		return err
	}
	previous := st.own.Snapshot
	if st.index(previous) < 0 {
		previous = st.own.Replaces
	}
	marker := datadir.Started{Count: max(st.own.Count, st.besideLogs.Count) + 1, Last: st.last, Snapshot: previous}
	if z != 0 && z != previous {
		marker.Snapshot, marker.Replaces = z, previous
	}
	if st.own.Incomplete == st.Newest {
		marker.Incomplete = st.Newest
	}
	return st.store.writeStarted(marker)
}

// Redate gives the newest snapshot the current time, so that a job that deletes by age spares it. It reports false
// for a snapshot that no log leads to, as after a restore: backups and points in time date that tree by its file.
func (st *Start) Redate() (bool, error) {
	isOwn := st.Newest == 0 || st.Newest == st.own.Snapshot
	if !isOwn && !st.store.logsLeadTo(st.logs, st.Newest) {
		return false, nil
	}
	err := userdir.SetTime(st.snapshots[len(st.snapshots)-1].Path, time.Now())
	if errors.Is(err, fs.ErrNotExist) { // the file system is in memory, or a repair follows
		err = nil
	}
	return true, err
}

// Replace follows Mark, once the snapshot of z exists. It removes that of the previous start, so that restarts
// neither fill the disk nor push history out of SnapRetain.
func (st *Start) Replace(z proto.Zxid) error {
	marker := st.store.started
	if marker.Snapshot != z { // a second attempt shows a later tree
		marker.Snapshot = z
		if err := st.store.writeStarted(marker); err != nil {
			return err
		}
	}
	st.snapshots = append(st.snapshots, File{Zxid: z})
	return st.removeReplaced(marker)
}

// removeReplaced removes the snapshot that a marker replaces, if its successor exists and history does not need it.
func (st *Start) removeReplaced(marker datadir.Started) error {
	s, i := st.store, st.index(marker.Replaces)
	if i < 1 || st.index(marker.Snapshot) <= i || marker.Replaces == datadir.RepairedAt(s.fs, s.snapDir) {
		return nil
	}
	if !st.isShortReplay(st.snapshots[i-1].Zxid, marker.Replaces) {
		return nil
	}
	path := st.snapshots[i].Path
	st.snapshots = slices.Delete(st.snapshots, i, i+1)
	return s.fs.Remove(path)
}

// index returns the position of a snapshot in st.snapshots, or -1.
func (st *Start) index(z proto.Zxid) int {
	return slices.IndexFunc(st.snapshots, func(f File) bool { return f.Zxid == z })
}

// manyLogs is how many logs may lie between two snapshots that stay.
const manyLogs = 100

// isShortReplay reports whether the logs lead from one snapshot to another without a gap, and are too short to
// deserve the second. Otherwise a server that restarts before each regular snapshot would keep only its first
// and its latest, and no purge could remove a log.
func (st *Start) isShortReplay(from, to proto.Zxid) bool {
	plan, opt, maxLog := Plan{Logs: st.logs}, st.store.opt, st.maxLog
	if len(plan.From(from))-len(plan.From(to)) > manyLogs {
		return false
	}
	if opt.SnapSizeLimit > 0 {
		maxLog = min(maxLog, opt.SnapSizeLimit)
	}
	var replay Backlog
	err := st.store.ReadRange(from, to, func(_ proto.Zxid, payload []byte) error {
		replay.count(payload)
		if opt.SnapCount > 0 && replay.Steps > int64(opt.SnapCount) || replay.Bytes > maxLog {
			return errors.New("the replay is long")
		}
		return nil
	})
	return err == nil
}

// MarkIncomplete precedes a snapshot of z whose tree may lack transactions, because the logs end before z.
func (s *Store) MarkIncomplete(z proto.Zxid) error {
	marker, _ := datadir.ReadStarted(s.fs, s.snapDir)
	marker.Incomplete = z
	return s.WithRoom(func() error { return marker.Write(s.fs, s.snapDir) })
}

// hidesLogs reports whether the newest snapshot is incomplete, and the logs that it lacked have returned.
func (s *Store) hidesLogs(snapshots, logs []File) bool {
	marker, _ := datadir.ReadStarted(s.fs, s.snapDir)
	n := len(snapshots)
	if n < 2 || snapshots[n-1].Zxid != marker.Incomplete {
		return false
	}
	previous := snapshots[n-2]
	return previous.Usable && s.logsContinue(logs, previous.Zxid) && s.logsLeadTo(logs, marker.Incomplete)
}

// renewStarted restores the marker after a repair. It raises the count, because a directory that was switched
// away from is now a stale copy.
func (s *Store) renewStarted() error {
	marker := s.started
	if marker.Count == 0 {
		return nil
	}
	marker.Count++
	return s.writeStarted(marker)
}

// writeStarted marks the logs first, so that a crash does not make them look stale.
func (s *Store) writeStarted(marker datadir.Started) error {
	s.started = marker
	for _, dir := range slices.Compact([]string{s.logDir, s.snapDir}) {
		if err := marker.Write(s.fs, dir); err != nil {
			return err
		}
	}
	return nil
}
