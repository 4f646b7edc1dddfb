// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"paddock/proto"
)

// MinRetain is the least number of snapshots that Purge keeps, as in Apache.
const MinRetain = 3

// A PurgePlan lists files to delete. Recovery from a retained snapshot needs none of them.
type PurgePlan struct {
	Oldest proto.Zxid // of the oldest retained snapshot
	// Remove lists paths, oldest first. Snapshots come before logs: if the newer snapshots
	// were damaged, recovery could load one whose log is gone and not notice the loss.
	Remove []string
	logs   int // number of logs at the end of Remove
}

// PlanPurge applies the rules of docs/protocol/recovery.md#purge to a directory
// whose logs and snapshots are listed in ascending order.
func PlanPurge(logs, snapshots []File, retain int) PurgePlan {
	var plan PurgePlan
	retain = max(retain, MinRetain)
	kept := 0
	for i := len(snapshots) - 1; i >= 0 && kept < retain; i-- {
		if snapshots[i].Usable {
			plan.Oldest = snapshots[i].Zxid
			kept++
		}
	}
	if kept == 0 {
		return plan
	}
	// The newest log that begins at or below the oldest snapshot may hold what
	// follows that snapshot.
	first := proto.Zxid(-1)
	for _, l := range logs {
		if l.Zxid <= plan.Oldest {
			first = l.Zxid
		}
	}
	for _, f := range snapshots {
		if f.Zxid < plan.Oldest {
			plan.Remove = append(plan.Remove, f.Path)
		}
	}
	for _, l := range logs {
		if l.Zxid < first {
			plan.Remove = append(plan.Remove, l.Path)
			plan.logs++
		}
	}
	return plan
}

// Purge deletes old snapshots and the logs that only they need. It keeps the newest
// Options.SnapRetain snapshots (at least MinRetain). Unlike Apache's server, it leaves
// files with foreign names alone. It must not run concurrently with Recover, Truncate or
// Supersede.
func (s *Store) Purge() (removed []string, err error) {
	s.purging.Lock()
	defer s.purging.Unlock()
	defer func() { s.removals.Add(int64(len(removed))) }()
	logs, _, err := s.list(s.logDir, logPrefix)
	if err != nil {
		return nil, err
	}
	snapshots, _, err := s.snapshots()
	if err != nil {
		return nil, err
	}
	for i, f := range snapshots {
		if s.wasSkipped(f) {
			snapshots[i].Usable = false // even if it passes the quick check
		}
	}
	plan := PlanPurge(logs, snapshots, s.opt.SnapRetain)
	for i, path := range plan.Remove {
		if i == len(plan.Remove)-plan.logs {
			if err := s.fs.SyncDir(s.snapDir); err != nil {
				return removed, fmt.Errorf("storage: purge: %w", err)
			}
		}
		if e := s.fs.Remove(path); e != nil && !errors.Is(e, fs.ErrNotExist) {
			return removed, fmt.Errorf("storage: purge: %w", e)
		}
		removed = append(removed, path)
	}
	return removed, nil
}

// wasSkipped reports whether a snapshot has proved unreadable.
func (s *Store) wasSkipped(f File) bool {
	return slices.ContainsFunc(s.skipped, func(k SkippedSnapshot) bool { return k.Path == f.Path })
}

// PurgeVerified is Purge for a Store that has not run Recover, and so does not know which
// snapshots are damaged. It reads those that it keeps, and counts only the intact ones.
func (s *Store) PurgeVerified() (removed []string, err error) {
	snapshots, _, err := s.list(s.snapDir, snapPrefix)
	if err != nil {
		return nil, err
	}
	for i, intact := len(snapshots)-1, 0; i >= 0 && intact < max(s.opt.SnapRetain, MinRetain); i-- {
		_, err := ReadSnapshot(s.fs, snapshots[i].Path, s.opt.MaxBuffer, discard{})
		if _, long := errors.AsType[*TooLongError](err); err == nil || long {
			intact++
		} else {
			s.skipped = append(s.skipped, SkippedSnapshot{Path: snapshots[i].Path, Err: err})
		}
	}
	return s.Purge()
}
