// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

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
	var oldest proto.Zxid
	kept := 0
	for i := len(snapshots) - 1; i >= 0 && kept < max(retain, MinRetain); i-- {
		if snapshots[i].Usable {
			oldest = snapshots[i].Zxid
			kept++
		}
	}
	if kept == 0 {
		return PurgePlan{}
	}
	return planBefore(logs, snapshots, oldest, nil)
}

// planBefore removes the surplus snapshots, those before oldest, and the logs that only those need.
func planBefore(logs, snapshots []File, oldest proto.Zxid, surplus []File) PurgePlan {
	plan := PurgePlan{Oldest: oldest, logs: len(logs) - len(Plan{Logs: logs}.From(oldest))}
	for _, f := range snapshots {
		if f.Zxid < oldest || slices.Contains(surplus, f) {
			plan.Remove = append(plan.Remove, f.Path)
		}
	}
	for _, l := range logs[:plan.logs] {
		plan.Remove = append(plan.Remove, l.Path)
	}
	return plan
}

// Purge deletes old snapshots and the logs that only they need. It keeps the newest
// Options.SnapRetain snapshots (at least MinRetain). Unlike Apache's server, it leaves
// files with foreign names alone. It must not run concurrently with Recover, Truncate or
// Supersede.
func (s *Store) Purge() (removed []string, err error) { return s.purge(time.Now(), false) }

func (s *Store) purge(now time.Time, spareHistory bool) (removed []string, err error) {
	s.purging.Lock()
	defer s.purging.Unlock()
	defer func() { s.removals.Add(int64(len(removed))) }()
	logs, snapshots, err := s.purgeable()
	if err != nil {
		return nil, err
	}
	plan := PlanPurge(logs, snapshots, s.opt.SnapRetain)
	cut := len(plan.Remove) > 0
	if cut && spareHistory {
		oldest, surplus, short := s.planHistory(logs, snapshots, plan.Oldest, now)
		plan, cut = planBefore(logs, snapshots, oldest, surplus), short
	}
	s.noteReach(logs, slices.DeleteFunc(snapshots, func(f File) bool { return f.Zxid < plan.Oldest }), now, cut)
	for i, path := range plan.Remove {
		if i == len(plan.Remove)-plan.logs {
			if err := s.fs.SyncDir(s.snapDir); err != nil {
				return removed, fmt.Errorf("storage: purge: %w", err)
			}
		}
		if e := s.fs.Remove(path); e != nil && !errors.Is(e, fs.ErrNotExist) {
			return removed, fmt.Errorf("storage: purge: %w", e)
		}
		s.index.forget(path)
		removed = append(removed, path)
	}
	return removed, nil
}

// purgeable lists the files. A snapshot that has proved unreadable is not usable, even if it passes
// the quick check.
func (s *Store) purgeable() (logs, snapshots []File, err error) {
	if logs, _, err = s.list(s.logDir, logPrefix); err != nil {
		return nil, nil, err
	}
	snapshots, _, err = s.snapshots()
	for i, f := range snapshots {
		snapshots[i].Usable = f.Usable && !s.wasSkipped(f)
	}
	return logs, snapshots, err
}

// wasSkipped reports whether a snapshot has proved unreadable.
func (s *Store) wasSkipped(f File) bool {
	return slices.ContainsFunc(s.skipped, func(k SkippedSnapshot) bool { return k.Path == f.Path })
}

// PlanVerified returns what Purge would remove, for a Store that has not run Recover and so does not know which
// snapshots are damaged. It reads those that it keeps. From then on Purge too counts only the intact ones.
func (s *Store) PlanVerified() (PurgePlan, error) {
	snapshots, _, err := s.list(s.snapDir, snapPrefix)
	if err != nil {
		return PurgePlan{}, err
	}
	for i, intact := len(snapshots)-1, 0; i >= 0 && intact < max(s.opt.SnapRetain, MinRetain); i-- {
		_, err := ReadSnapshot(s.fs, snapshots[i].Path, s.opt.MaxBuffer, discard{})
		if _, long := errors.AsType[*TooLongError](err); err == nil || long {
			intact++
		} else {
			s.skipped = append(s.skipped, SkippedSnapshot{Path: snapshots[i].Path, Err: err})
		}
	}
	logs, snapshots, err := s.purgeable()
	return PlanPurge(logs, snapshots, s.opt.SnapRetain), err
}
