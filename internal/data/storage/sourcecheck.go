// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
)

// OpenDirs opens a server's directories as a Source. It fails like Open if
// the log directory is lost or the two are mixed up. It creates no directory.
func OpenDirs(fsys vfs.FS, dataDir, logDir string) (*Source, error) {
	s := readOnlyStore(fsys)
	s.snapDir, s.logDir = filepath.Join(dataDir, versionDir), filepath.Join(logDir, versionDir)
	if start := s.checkLayout(); start.Err != nil && start.Case != datadir.Unreadable { // the first read reports that
		return nil, fmt.Errorf("storage: %w", start.Err)
	}
	return &Source{store: s}, nil
}

// ReadEpoch is like Store.ReadEpoch.
func (s *Source) ReadEpoch(name string) (int64, error) { return s.store.ReadEpoch(name) }

// LogCheck is the result of checking one log.
type LogCheck struct {
	Path string
	LogEnd
	// Gap describes missing transactions that a later snapshot makes up for. A member that got
	// a snapshot from its leader has such a gap.
	Gap string
	Err error
}

// CheckLogs checks every log by the rules of recovery, including those that recovery no longer needs.
func (s *Source) CheckLogs() ([]LogCheck, error) {
	logs, err := s.Logs()
	if err != nil {
		return nil, err
	}
	snapshots, err := s.Snapshots()
	if err != nil {
		return nil, err
	}
	snapshots = slices.DeleteFunc(snapshots, func(f File) bool { return !f.Usable })
	c := newReplayCheck(s.store, logs, snapshots)
	var checks []LogCheck
	for _, f := range logs {
		check := c.checkLog(f.Path)
		if check.Err != nil { // the next log may begin anywhere
			c = newReplayCheck(s.store, logs, snapshots)
		}
		if !s.Purged(f, check.Err) {
			checks = append(checks, check)
		}
	}
	c.checkEnds(checks)
	return checks, nil
}

func (c *replayCheck) checkLog(path string) LogCheck {
	check := LogCheck{Path: path}
	check.LogEnd, check.Err = ScanLog(c.store.fs, path, func(e Entry) error {
		if duplicate, err := c.duplicate(path, e); duplicate || err != nil {
			return err
		}
		_, err := c.accept(path, e)
		if err == nil || e.Zxid <= c.last || len(c.snapshots) == 0 || slices.Max(c.snapshots) < e.Zxid-1 {
			return err
		}
		if _, gap := errors.AsType[*GapError](err); gap {
			check.Gap = fmt.Sprintf("%s follows %s", e.Zxid, c.last)
			c.last = e.Zxid - 1
			_, err = c.accept(path, e)
		}
		return err
	}, nil)
	c.lastLog = path
	return check
}

// checkEnds finds the ends that a crash can leave only in the newest log.
func (c *replayCheck) checkEnds(checks []LogCheck) {
	laterLog, laterData := false, false
	for i, check := range slices.Backward(checks) {
		switch {
		case check.Err != nil:
		case laterLog && (check.emptyFile || check.shortHeader):
			checks[i].Err = missingHeader(check.Path)
		case laterData:
			checks[i].Err = c.damage(check.LogEnd)
		}
		laterLog = laterLog || !check.emptyFile
		laterData = laterData || check.Entries > 0 || check.Torn != "" && !check.shortHeader
	}
}
