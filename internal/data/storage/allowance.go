// SPDX-License-Identifier: Apache-2.0

package storage

import "errors"

// ErrFilesInUse means that a purge or a restore is changing the files, which can take long.
var ErrFilesInUse = errors.New("storage: files are being removed or replaced")

// Allowance is how many bytes the disks allow for the files that a purge must retain.
// See docs/internals/decisions/0008-snapshots-of-large-trees.md.
type Allowance struct {
	Log      int64 // for the log between two snapshots
	Snapshot int64 // for each snapshot; negative on a full disk
}

// Allowance measures the disks. Files that Purge would remove count as free, because a full disk triggers a purge.
func (s *Store) Allowance() (Allowance, error) {
	if !s.purging.TryLock() { // without the lock, a file could count both as purgeable and as free space
		return Allowance{}, ErrFilesInUse
	}
	defer s.purging.Unlock()
	logs, _, err := s.list(s.logDir, logPrefix)
	if err != nil {
		return Allowance{}, err
	}
	snapshots, _, err := s.list(s.snapDir, snapPrefix)
	if err != nil {
		return Allowance{}, err
	}
	retain := max(s.opt.SnapRetain, MinRetain)
	retained := snapshots[max(0, len(snapshots)-retain):]
	var oldLogs int64
	if len(retained) > 0 {
		oldLogs = sizeOf(logs) - sizeOf(Plan{Logs: logs}.From(retained[0].Zxid))
	}
	logSpace, snapSpace, err := s.freeAfterPurge(oldLogs, sizeOf(snapshots)-sizeOf(retained))
	if err != nil {
		return Allowance{}, err
	}

	// The logs get a quarter of the space. With n snapshots, a purge retains up to n+1 intervals of log.
	n := int64(retain)
	perLog := logSpace / 4 / (n + 1)
	// The retained snapshots get what they already use, and a third of the free space. So a new snapshot raises
	// this allowance, and the series continues until a purge is possible.
	snapSpace -= logRoom
	perSnapshot := (sizeOf(retained) + snapSpace/3) / n
	return Allowance{Log: perLog, Snapshot: min(perSnapshot, snapSpace)}, nil
}

// freeAfterPurge returns the free space for logs and for snapshots after so many bytes of each are removed.
// As in historyRoom, disks of one size count as one.
func (s *Store) freeAfterPurge(oldLogs, oldSnapshots int64) (logSpace, snapSpace int64, err error) {
	logFree, err := s.fs.Free(s.logDir)
	if err != nil {
		return 0, 0, err
	}
	snapFree, err := s.fs.Free(s.snapDir)
	if err != nil {
		return 0, 0, err
	}
	logDisk, _ := s.fs.Capacity(s.logDir)
	snapDisk, _ := s.fs.Capacity(s.snapDir)
	if logDisk == snapDisk {
		both := oldLogs + oldSnapshots
		oldLogs, oldSnapshots = both, both
	}
	const most = 1 << 62 // an unlimited file system must not overflow the sums
	return min(logFree, most) + oldLogs, min(snapFree, most) + oldSnapshots, nil
}
