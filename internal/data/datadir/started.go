// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"encoding/json"
	"path/filepath"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Started is the marker that a start leaves both beside the logs and beside the snapshots
// (docs/internals/decisions/0004-a-snapshot-after-each-start.md).
type Started struct {
	// Count rises with each start and each repair. Logs with a lower one are not those of the last start,
	// as when their disk is not mounted yet.
	Count int64      `json:"count"`
	Last  proto.Zxid `json:"last"` // of the tree at that start, or at the first one that doubted the logs

	// Snapshot is the last one that a start has begun, and Replaces is that of the start before. Either may be 0,
	// and its file may not exist.
	Snapshot proto.Zxid `json:"snapshot,omitempty"`
	Replaces proto.Zxid `json:"replaces,omitempty"`

	// Incomplete is the newest snapshot, if a start wrote that although the logs lacked some of its transactions.
	Incomplete proto.Zxid `json:"incomplete,omitempty"`

	// DoubtedBy is set only beside the logs. It is the higher Count that a start has found beside the snapshots.
	DoubtedBy int64 `json:"doubtedBy,omitempty"`
}

// ReadStarted returns the marker in a Version2. An unreadable one counts as missing.
func ReadStarted(fsys vfs.FS, dir string) (s Started, found bool) {
	text, _ := vfs.ReadFile(fsys, filepath.Join(dir, startedName))
	if json.Unmarshal(text, &s) != nil {
		return Started{}, false
	}
	return s, true
}

// Write durably replaces the marker in a Version2.
func (s Started) Write(fsys vfs.FS, dir string) error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return vfs.WriteFileAtomic(fsys, filepath.Join(dir, startedName), append(text, '\n'))
}

// RemoveStarted removes the marker from a Version2 that has no data. It outlives rm version-2/*.
func RemoveStarted(fsys vfs.FS, dir string) error {
	return removeIfThere(fsys, filepath.Join(dir, startedName))
}
