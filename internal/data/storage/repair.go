// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"paddock/internal/data/datadir"
	"paddock/proto"
)

// This file has the storage steps of a repair. replica.Snapshotter runs them.

// RepairStatus describes a running server's repairs of its own files.
type RepairStatus struct {
	Count          int64 `json:"count,omitempty"`           // completed repairs
	Failures       int   `json:"failures,omitempty"`        // consecutive failed attempts
	PreviousExists bool  `json:"previous_exists,omitempty"` // the last directory switch left files behind

	Err error `json:"-"` // of the last attempt

	Declined bool `json:"-"` // a file is missing, and repair.enabled is false
}

// AdviceSwitched tells the operator what to do if RepairStatus.PreviousExists.
const AdviceSwitched = "The previous data directory is stale from the next log rollover at the latest. To use it again, " +
	"put it back at the configured path while the server is running, " +
	"or stop the server and replace its version-2 with a copy of the current one"

// IsWiped reports whether neither a snapshot nor a log is left. Logs without a snapshot are not a wipe,
// because a server cannot start from them.
func (s *Store) IsWiped() bool {
	_, snapshot, _ := s.LastSnapshot()
	logs, _, _ := s.logs()
	return snapshot == "" && len(logs) == 0
}

// RecreateDirs creates any missing version-2 directory, and reports whether it did. It never creates dataDir
// or dataLogDir, because an operator may be about to put a symlink there.
func (s *Store) RecreateDirs() (created bool, err error) {
	for _, dir := range []string{s.logDir, s.snapDir} {
		if _, err := s.fs.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if _, err := s.fs.Stat(filepath.Dir(dir)); err != nil {
			return created, err
		}
		if err := s.makeDir(dir); err != nil {
			return created, err
		}
		created = true
	}
	return created, nil
}

// AbandonLog makes the next Append start a new file. It returns the last zxid that earlier files may contain.
// Once that zxid is durable, release closes the open file, which frees its space if it was deleted. A file that
// was only moved stays open as a former log. Both may run concurrently with the Log's goroutine.
func (s *Store) AbandonLog() (last proto.Zxid, release func(), err error) {
	// A log that cannot be created would stop the server, which has the only current data.
	for _, dir := range []string{s.logDir, s.snapDir} {
		if err := s.probeDir(dir); err != nil {
			return 0, nil, err
		}
	}
	s.txns.mu.Lock()
	defer s.txns.mu.Unlock()
	s.txns.rollRequested = true
	open := s.txns.flushed.file
	release = func() {
		if open != nil {
			s.releaseLog(open)
		}
	}
	return s.txns.appending, release, nil
}

// FinishRepair completes the directories once a new snapshot covers the logs up to abandoned.
func (s *Store) FinishRepair(abandoned, snapshot proto.Zxid) error {
	if err := s.trimCopiedLog(abandoned); err != nil {
		return err
	}
	if err := s.fs.SyncDir(s.logDir); err != nil {
		return err
	}
	if err := s.RewriteMarkers(snapshot); err != nil {
		return err
	}
	if err := s.renewStarted(); err != nil {
		return err
	}
	s.files.forgetLogs(abandoned)
	return nil
}

// trimCopiedLog truncates the last abandoned log after its last complete entry. A copy of a log that was being
// written can end in the middle of an entry, which recovery accepts only in the newest log.
func (s *Store) trimCopiedLog(abandoned proto.Zxid) error {
	logs, _, err := s.logs()
	logs = slices.DeleteFunc(logs, func(f File) bool { return f.Zxid > abandoned })
	if len(logs) == 0 {
		return err
	}
	last := logs[len(logs)-1]
	end, err := ReadLog(s.fs, last.Path, AnyLength, func(Entry) error { return nil })
	_, corrupt := errors.AsType[*CorruptError](err)
	switch {
	case end.emptyFile, end.shortHeader, corrupt && end.Offset == 0: // emptied or compressed, so it would block a restart
		if err := s.fs.Rename(last.Path, filepath.Join(s.logDir, "unreadable-"+last.Name)); err != nil {
			return err
		}
		return s.trimCopiedLog(abandoned)
	case end.Torn != "", corrupt:
		return s.truncateFile(last.Path, end.Offset)
	}
	return err
}

// CheckMixedFiles returns an error if recovery loaded a repair's snapshot, and the digests differ from the first
// transaction after it. That happens if an operator empties a running server and then copies other files in.
func (s *Store) CheckMixedFiles(r Recovered) error {
	repaired := datadir.RepairedAt(s.fs, s.snapDir)
	loadedRepair := repaired != 0 && r.SnapshotZxid == repaired
	firstTxnDiffers := r.FirstMismatch > repaired && r.BeforeMismatch == 0
	if !loadedRepair || !firstTxnDiffers {
		return nil
	}
	return &GapError{
		What: fmt.Sprintf("the transaction logs do not continue %s, which the automatic repair wrote", r.Snapshot),
		Hint: hintCopied + "; " + hintResync + "; to start with inconsistent data, set digest.enforce=false",
	}
}

// sinceRepair drops the snapshots from before the last repair. The logs that follow those may have a gap,
// and zxids cannot reveal one at the end of an epoch.
func (s *Store) sinceRepair(snapshots []File) []File {
	repaired := datadir.RepairedAt(s.fs, s.snapDir)
	i := slices.IndexFunc(snapshots, func(f File) bool { return f.Zxid >= repaired })
	return snapshots[max(i, 0):]
}
