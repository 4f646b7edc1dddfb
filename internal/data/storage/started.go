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
func (s *Store) InspectStart(loaded, last proto.Zxid) (*Start, error) {
	logs, snapshots, err := s.purgeable()
	if err != nil {
		return nil, err
	}
	snapshots = slices.DeleteFunc(snapshots, func(f File) bool { return !f.Usable })
	if len(snapshots) == 0 {
		return nil, ErrNoSnapshot
	}
	logs = slices.DeleteFunc(logs, func(f File) bool { return f.Zxid > loaded })
	st := &Start{store: s, loaded: loaded, last: last, logs: logs, snapshots: snapshots}
	st.Newest = snapshots[len(snapshots)-1].Zxid
	var marked bool
	st.own, marked = datadir.ReadStarted(s.fs, s.snapDir)
	st.besideLogs, st.logsMarked = datadir.ReadStarted(s.fs, s.logDir)
	switch {
	case s.snapDir == s.logDir:
		st.Logs = SameLogs
	case !marked:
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

// logsAreEstablished reports whether the logs have had a day of writes since the marker, or so many
// that a snapshot includes them already.
func (st *Start) logsAreEstablished() bool {
	if st.Newest > st.own.Last && st.store.logsLeadTo(st.logs, st.Newest) {
		return true
	}
	first, hasFirst := st.store.firstFrom(st.logs, st.own.Last+1)
	last, hasLast := st.store.firstFrom(st.logs, st.loaded)
	return hasFirst && hasLast && last.Time-first.Time >= (24*time.Hour).Milliseconds()
}

// NoteOtherLogs ends a start on OtherLogs. Without a marker, they would pass for moved ones once they have a write.
func (st *Start) NoteOtherLogs() error {
	if st.logsMarked {
		return nil
	}
	return datadir.Started{}.Write(st.store.fs, st.store.logDir)
}

// NoteNoSnapshot ends a start that has written no snapshot. A job that deletes by age must spare the newest one,
// so it gets the current time. The exception is the snapshot of a restore, a repair or a leader: no log has its
// transaction, so backups and points in time date its tree by the file.
func (st *Start) NoteNoSnapshot() error {
	if err := st.mark(st.own.Snapshot); err != nil {
		return err
	}
	if st.Newest != 0 && st.Newest != st.own.Snapshot && !st.store.logsLeadTo(st.logs, st.Newest) {
		return nil
	}
	err := userdir.SetTime(st.snapshots[len(st.snapshots)-1].Path, time.Now())
	if errors.Is(err, fs.ErrNotExist) { // the file system is in memory, or a repair follows
		return nil
	}
	return err
}

// NoteSnapshot ends a start that has written the snapshot of z. It replaces that of the previous start, so that
// restarts neither fill the disk nor push history out of SnapRetain. maxLog is Allowance.Log.
func (st *Start) NoteSnapshot(z proto.Zxid, maxLog int64) error {
	if err := st.mark(z); err != nil {
		return err
	}
	s := st.store
	i := slices.IndexFunc(st.snapshots, func(f File) bool { return f.Zxid == st.own.Snapshot })
	if i < 1 || st.own.Snapshot == datadir.RepairedAt(s.fs, s.snapDir) {
		return nil
	}
	if !st.isShortReplay(st.snapshots[i-1].Zxid, st.own.Snapshot, maxLog) {
		return nil
	}
	return s.fs.Remove(st.snapshots[i].Path)
}

// manyLogs is how many logs may lie between two snapshots that stay.
const manyLogs = 100

// isShortReplay reports whether the logs lead from one snapshot to another without a gap, and are too short to
// deserve the second. Otherwise a server that restarts before each regular snapshot would keep only its first
// and its latest, and no purge could remove a log.
func (st *Start) isShortReplay(from, to proto.Zxid, maxLog int64) bool {
	plan, opt := Plan{Logs: st.logs}, st.store.opt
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

func (st *Start) mark(snapshot proto.Zxid) error {
	count := max(st.own.Count, st.besideLogs.Count) + 1
	return st.store.writeStarted(datadir.Started{Count: count, Last: st.last, Snapshot: snapshot})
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
