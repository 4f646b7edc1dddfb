// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"math"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/treefile"
)

// This file keeps the logs within a small disk (docs/internals/decisions/0008-snapshots-of-large-trees.md#small-disks).

// measureDisks updates the allowance, so that the log's goroutine need not wait for the file system.
func (s *Snapshotter) measureDisks() {
	allowance, err := s.store.Allowance()
	if err != nil { // some systems do not report their free space
		allowance = storage.Allowance{Log: math.MaxInt64}
	}
	s.allowance.Store(&allowance)
}

// snapshotMakesRoom reports whether the log has used its allowance, and a snapshot would save space. For that, the
// snapshot must be no larger than the log that it replaces, and all the snapshots that a purge retains must fit.
func (s *Snapshotter) snapshotMakesRoom(log *storage.Log) bool {
	replay, allowance := log.SinceSnapshot(), s.allowance.Load()
	if !s.reaches(replay, math.MaxInt64, allowance.Log) {
		return false
	}
	v, ok := s.tree.TryView(0)
	if !ok {
		return false // the log must not wait for the tree, and will ask again
	}
	defer v.Close()
	return treefile.Size(v) <= min(replay.Bytes, allowance.Snapshot)
}

// throttleLog waits up to MaxLogDelay for the running snapshot, and reports whether none is running any more.
// Otherwise fast writers would fill the disk before a purge is possible. The log's goroutine calls it after each
// batch, so writes are delayed but never stop.
func (s *Snapshotter) throttleLog() bool {
	deadline := time.Now().Add(s.opt.MaxLogDelay)
	for s.owed.Load() > 0 {
		if s.needsLog.Load() {
			return false // the snapshot cannot finish until the log continues
		}
		if !time.Now().Before(deadline) {
			s.warnOfThrottling()
			return false
		}
		time.Sleep(time.Millisecond)
	}
	return true
}

// warnOfThrottling logs once for each snapshot.
func (s *Snapshotter) warnOfThrottling() {
	rolledAt := s.rolledAt.Load()
	if s.warnedAt == rolledAt {
		return
	}
	s.warnedAt = rolledAt
	s.opt.Logger.Warn("low disk space: delaying writes until the current snapshot is finished",
		"delay", s.opt.MaxLogDelay)
}
