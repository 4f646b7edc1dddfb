// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"cmp"
	"errors"
	"io/fs"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/sys/vfs"
)

// RepairOptions let a Snapshotter restore files that are deleted or replaced while the server runs
// (docs/internals/decisions/0027-a-server-repairs-its-files.md).
type RepairOptions struct {
	Guard *vfs.DirGuard
	// WarnOnly logs the first change to the files, and repairs nothing.
	WarnOnly bool
	// InDoubt reports whether the tree may be wrong. A snapshot would make that permanent.
	InDoubt func() bool
	// Reclaim restores the files that the store does not own, such as the directory lock.
	Reclaim func() error
}

const (
	defaultCheckInterval = 5 * time.Second
	failedRepairPause    = time.Minute

	filesChanged = "data files were deleted or replaced while the server was running. " +
		"Stop a server before you reset it or restore it from files"
)

var (
	errInDoubt = errors.New("the data in memory may be incomplete, incorrect or from another ensemble")
	errWiped   = errors.New("the server is stopping and all snapshots and logs were deleted, " +
		"so it assumes a deliberate wipe and does not rewrite them")
	errUnapplied = errors.New("waiting for logged transactions to be committed")
)

// repairState belongs to the goroutine that writes snapshots.
type repairState struct {
	storage.RepairStatus
	changed  string    // the file or directory that needs a repair, or ""
	loggedAt time.Time // of the last failure that was logged
}

// EnableRepair starts the periodic check of the files.
func (s *Snapshotter) EnableRepair(opt RepairOptions) { s.repairOpt.Store(&opt) }

// RepairStatus returns the status after the last check.
func (s *Snapshotter) RepairStatus() storage.RepairStatus {
	return *cmp.Or(s.repairStatus.Load(), new(storage.RepairStatus))
}

// checkFiles repairs the data directories if a restart could not recover the tree from them. It returns the
// delay until the next check. closing means that the log is closed, and that there will be no next check.
func (s *Snapshotter) checkFiles(closing bool) time.Duration {
	opt, r := s.repairOpt.Load(), &s.repairs
	soon := min(time.Second, s.opt.CheckInterval)
	if opt == nil || !s.tryHold() {
		return soon
	}
	defer s.release()
	if opt.WarnOnly {
		s.warnOfFirstChange(opt.Guard)
		return s.opt.CheckInterval
	}
	s.store.CloseDeletedLogs()
	if !s.detectChanges(opt.Guard) {
		return s.opt.CheckInterval
	}
	if r.Failures == 0 {
		s.opt.Logger.Warn(filesChanged, "path", r.changed)
	}
	defer func() { s.repairStatus.Store(new(r.RepairStatus)) }()
	triedSnapshot, err := s.repair(opt, closing)
	r.Err = err
	if err == nil {
		s.opt.Logger.Info("data files repaired")
		r.Count++
		r.changed, r.Failures, r.loggedAt = "", 0, time.Time{}
		return s.opt.CheckInterval
	}
	r.Failures++
	if closing || time.Since(r.loggedAt) >= failedRepairPause {
		r.loggedAt = time.Now()
		s.opt.Logger.Error("cannot repair the data files: a restart can lose writes", "path", r.changed, "err", err)
	}
	// ErrNotExist means that the directory has changed again, so the next attempt is likely to succeed.
	if triedSnapshot && !errors.Is(err, fs.ErrNotExist) {
		return failedRepairPause
	}
	return soon
}

// warnOfFirstChange is the check of a server that does not repair its files.
func (s *Snapshotter) warnOfFirstChange(guard *vfs.DirGuard) {
	if guard.Check() != nil || s.foreign { // Check stops the server after a late mount
		return
	}
	switched, _ := guard.Repin()
	missing := s.store.MissingFile()
	s.repairStatus.Store(&storage.RepairStatus{Declined: missing != ""})
	if s.repairs.changed == "" && cmp.Or(switched, missing) != "" {
		s.repairs.changed = cmp.Or(switched, missing)
		s.opt.Logger.Warn(filesChanged+". With repair.enabled=false, a restart can lose writes",
			"path", s.repairs.changed)
	}
}

// detectChanges reports whether a file or directory has changed since the last repair.
func (s *Snapshotter) detectChanges(guard *vfs.DirGuard) bool {
	if guard.Check() != nil || s.foreign {
		return false
	}
	switched := s.repinDirs(guard)
	missing := s.store.MissingFile()
	s.repairs.changed = cmp.Or(s.repairs.changed, switched, missing)
	return s.repairs.changed != "" && s.applied() > 0
}

// repinDirs returns a data directory that was switched since the last call, or "".
func (s *Snapshotter) repinDirs(guard *vfs.DirGuard) string {
	dir, previousExists := guard.Repin()
	if dir != "" {
		s.repairs.PreviousExists = previousExists
	}
	if previousExists {
		s.opt.Logger.Warn("the data directory was switched to another directory while the server was running. "+
			storage.AdviceSwitched, "dir", dir)
	}
	return dir
}

// repair makes one attempt. triedSnapshot reports whether it got as far as writing a snapshot.
func (s *Snapshotter) repair(opt *RepairOptions, closing bool) (triedSnapshot bool, err error) {
	if opt.InDoubt() {
		return false, errInDoubt
	}
	if closing && s.store.IsWiped() {
		return false, errWiped
	}
	if err := s.store.CheckOwnFiles(); err != nil {
		return false, err
	}
	if _, err := s.store.RecreateDirs(); err != nil {
		return false, err
	}
	s.repinDirs(opt.Guard) // a directory that was just created must not trigger another repair
	if err := opt.Reclaim(); err != nil {
		return false, err
	}
	abandoned, release, err := s.store.AbandonLog()
	if err != nil {
		return false, err
	}
	// A transaction that is logged but not yet applied would be in neither the snapshot nor the new log.
	// At shutdown no more commits arrive, so the applied transactions are all that can be saved.
	if !closing && !s.awaitApplied(abandoned) {
		return false, errUnapplied
	}
	release()
	// An exact snapshot needs no log, which an observer may not keep.
	_, zxid, err := s.take(s.tree.ExactSnapshot, nil)
	if err != nil {
		return true, err
	}
	err = s.store.FinishRepair(abandoned, zxid)
	s.store.NoteReach(time.Now()) // expire retries a failure
	return true, err
}
