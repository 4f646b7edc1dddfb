// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"fmt"
	"path/filepath"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Started is the marker that a start leaves both beside the logs and beside the snapshots
// (docs/internals/decisions/0004-a-snapshot-after-each-start.md).
type Started struct {
	// Count rises with each start and each repair. Logs with a lower one are not those of the last start,
	// as when their disk is not mounted yet.
	Count    int64
	Last     proto.Zxid // of the tree when the server began to serve
	Snapshot proto.Zxid // the last one that a start has written; 0 if there is none
}

// ReadStarted returns the marker in a Version2. An unreadable one counts as missing.
func ReadStarted(fsys vfs.FS, dir string) (s Started, found bool) {
	text, _ := vfs.ReadFile(fsys, filepath.Join(dir, startedName))
	if _, err := fmt.Sscan(string(text), &s.Count, &s.Last, &s.Snapshot); err != nil {
		return Started{}, false
	}
	return s, true
}

// Write durably replaces the marker in a Version2.
func (s Started) Write(fsys vfs.FS, dir string) error {
	return vfs.WriteFileAtomic(fsys, filepath.Join(dir, startedName), fmt.Appendln(nil, s.Count, s.Last, s.Snapshot))
}
