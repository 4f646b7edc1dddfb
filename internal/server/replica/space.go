// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"errors"
	"math"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/treefile"
)

// This file keeps the logs within a small disk (docs/internals/decisions/0008-snapshots-of-large-trees.md#small-disks).

// measureDisks updates the allowance, so that the log's goroutine need not wait for the file system.
func (s *Snapshotter) measureDisks() {
	allowance, err := s.store.Allowance()
	if errors.Is(err, storage.ErrFilesInUse) && s.allowance.Load() != nil {
		return // the last result stays until the next check
	}
	if err != nil { // some systems do not report their free space
		allowance = storage.Allowance{Log: math.MaxInt64, Snapshot: math.MaxInt64}
	}
	s.allowance.Store(&allowance)
}

// snapshotMakesRoom reports whether logBytes exceed the log's allowance, and a snapshot would save space. For that,
// the snapshot must be no larger than the log that it replaces, and all the snapshots that a purge retains must fit.
func (s *Snapshotter) snapshotMakesRoom(logBytes int64) bool {
	allowance := s.allowance.Load()
	if float64(logBytes) < s.stagger*float64(allowance.Log) {
		return false
	}
	v, ok := s.tree.TryView(0)
	if !ok {
		return false // the log must not wait for the tree, and will ask again
	}
	defer v.Close()
	return treefile.Size(v) <= min(logBytes, allowance.Snapshot)
}

// snapshotFallsBehind reports whether a snapshot is still running although the next one is already needed for space.
func (s *Snapshotter) snapshotFallsBehind(log *storage.Log) bool {
	return s.owed.Load() > 0 && s.snapshotMakesRoom(s.rolledBytes.Load()+log.SinceSnapshot().Bytes)
}

// awaitRunningSnapshot waits for at most MaxLogDelay. Without this wait, fast writers would fill the disk before a
// purge is possible. The log's goroutine waits again after each batch, so writes slow down but never stop.
func (s *Snapshotter) awaitRunningSnapshot() (finished bool) {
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
