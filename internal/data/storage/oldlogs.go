// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"slices"

	"paddock/internal/data/datadir"
	"paddock/proto"
)

// CheckOldLogs refuses logs that an offline restore has left behind, as when it was not told of dataLogDir. Recover
// would replay them on the restored snapshot, and build a tree that never existed. Call it before Recover.
//
// Logs that end before the snapshot do no harm. And once there is another snapshot, the files may be the old ones
// again, beside a lineage file that has outlived a removal of version-2/*. If a purge has left only old logs that
// begin after the snapshot, only their digests tell them from new ones: a copy changes the dates of files.
func (s *Store) CheckOldLogs() error {
	restored, ok := datadir.RestoredZxid(s.fs, s.snapDir)
	if !ok {
		return nil
	}
	logs, snapshots, err := s.purgeable()
	if err != nil {
		return fmt.Errorf("storage: %w", err)
	}
	if len(snapshots) == 0 || slices.ContainsFunc(snapshots, func(f File) bool { return f.Zxid != restored }) {
		return nil
	}
	for _, f := range (Plan{Logs: logs}).From(restored) {
		// The first start after a restore begins a new log, so no log of the new data is named at or before it.
		if f.Zxid <= restored && s.passes(f, restored) {
			return fmt.Errorf("storage: %s is from before the restore that wrote %s (nothing was changed; "+
				"move the old logs out of %s, leave any that were written after the restore, and start again)",
				f.Path, snapshots[0].Path, s.logDir)
		}
	}
	return nil
}

// passes reports whether a log has the transaction z, or a later one. Recover reports damage.
func (s *Store) passes(log File, z proto.Zxid) bool {
	errLater := errors.New("a later transaction")
	_, err := ScanLog(s.fs, log.Path, func(e Entry) error {
		if e.Zxid >= z {
			return errLater
		}
		return nil
	}, nil)
	return errors.Is(err, errLater)
}
