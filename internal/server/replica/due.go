// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"math/rand/v2"
	"os"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/treefile"
	"paddock/proto"
)

// Logged rolls the log and starts a snapshot, if one is due. The log's goroutine calls it after
// each batch. synced reports whether the server is standalone, or in sync with a leader and has no digest mismatch.
func (s *Snapshotter) Logged(synced bool) {
	log := s.store.Log()
	if synced && s.snapshotFallsBehind(log) {
		if finished := s.awaitRunningSnapshot(); !finished {
			return
		}
	}
	if !s.isDue(log, synced) {
		return
	}
	if s.owed.Load() > 0 {
		s.rolledBytes.Add(log.SinceSnapshot().Bytes)
	}
	s.resetAge()
	log.Roll()
	s.rolledAt.Store(int64(log.LastZxid()))
	s.stagger = drawStagger()
	s.owed.Add(1)
	select {
	case s.due <- struct{}{}:
	default: // one is being written
		s.owed.Add(-1)
	}
}

// awaitApplied waits until z, the end of a log, is durable and applied, so that the next snapshot and the
// new log are enough to start from. In an ensemble, a transaction is logged before it is committed and applied.
// It reports false after a timeout, because the commit never comes if the leader is lost.
func (s *Snapshotter) awaitApplied(z proto.Zxid) bool {
	deadline := time.Now().Add(time.Second)
	for min(s.applied(), s.store.Log().Durable()) < z {
		if s.hurry.Load() > 0 || time.Now().After(deadline) {
			return false
		}
		time.Sleep(time.Millisecond)
	}
	return true
}

func (s *Snapshotter) applied() proto.Zxid {
	v := s.tree.View(0)
	defer v.Close()
	return v.Zxid()
}

// isDue decides when to write a snapshot (docs/internals/decisions/0008-snapshots-of-large-trees.md).
func (s *Snapshotter) isDue(log *storage.Log, synced bool) bool {
	switch {
	case s.opt.SnapExact && log.WantsSnapshot():
		return true
	case synced && (log.Long() || s.keptOldDate.Load()) && s.isOld(),
		synced && s.snapshotMakesRoom(log.SinceSnapshot().Bytes):
		// Before the sync, a snapshot could capture transactions that the leader is about to truncate.
		return true
	case !log.Long():
		return false
	}
	replay, quick := log.SinceSnapshot(), s.opt.QuickReplay
	if !s.reaches(replay, quick.Steps, min(quick.Bytes, s.allowance.Load().Log)) {
		return false
	}
	v, ok := s.tree.TryView(0)
	if !ok {
		return false // the log must not wait for the tree, and will ask again
	}
	defer v.Close()
	// Writing a znode costs about half as much as replaying a step.
	return s.reaches(replay, int64(v.Nodes()/2), treefile.Size(v))
}

// oldSnapshotAge is the age from which snapCount writes are enough to trigger a snapshot.
// With a lower age, extra snapshots could push the history that undo needs out of snapRetainCount.
const oldSnapshotAge = 24 * time.Hour

// isOld reports whether the last snapshot attempt was about oldSnapshotAge ago, or earlier.
func (s *Snapshotter) isOld() bool {
	return float64(time.Since(*s.lastAttempt.Load())) > s.stagger*float64(oldSnapshotAge)
}

// resetAge is called for every attempt, so that a failed snapshot is not retried at every write.
func (s *Snapshotter) resetAge() {
	s.lastAttempt.Store(new(time.Now()))
	s.keptOldDate.Store(false)
}

// loadAge takes the age from the newest snapshot's file. An unknown or future time counts as now.
func (s *Snapshotter) loadAge() {
	var age time.Duration
	_, path, _ := s.store.LastSnapshot()
	if info, err := os.Stat(path); err == nil {
		age = max(0, time.Since(info.ModTime()))
	}
	s.lastAttempt.Store(new(time.Now().Add(-age))) // unlike the file's time, this is monotonic
}

// reaches reports whether a replay has about so many steps, or about so many bytes.
func (s *Snapshotter) reaches(replay storage.Backlog, steps, bytes int64) bool {
	return float64(replay.Steps) >= s.stagger*float64(steps) || float64(replay.Bytes) >= s.stagger*float64(bytes)
}

// drawStagger returns a factor from 2/3 to 4/3 for the distance to the next snapshot. The members of an
// ensemble log the same transactions. With equal distances, all their disks would be slow at the same time.
func drawStagger() float64 { return (2 + 2*rand.Float64()) / 3 }
