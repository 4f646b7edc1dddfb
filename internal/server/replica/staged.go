// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"paddock/internal/data/storage"
	"paddock/proto"
)

// Staged is a tree in a temporary file of the data directory.
type Staged struct {
	file   *storage.SnapshotWriter
	digest *uint64 // nil if no tree was built
}

// Publish makes the file the snapshot of z, which must be past the log's end. One rename does
// that, so a crash leaves either the old state or the new one.
func (s *Staged) Publish(z proto.Zxid) error { return s.file.FinishAt(z, s.digest) }

// Close removes the file, unless it was published.
func (s *Staged) Close() { s.file.Abort() }

// loss is what a leader's tree lacks of the server's history.
type loss struct {
	why  string
	from proto.Zxid // the earliest transaction that is known to be missing, or storage.Latest; 0 if no old file can be trusted

	tree *Staged    // the wrong tree; may be nil
	zxid proto.Zxid // its last
}
