// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// restoresFile has a line for each restore of a single server: the last zxid before it, and that of
// its snapshot. No log records a restore, so the gap looks like a lost log. The name has no dot in
// front, so that the file is copied and removed with version-2/*.
const restoresFile = ".paddock.restores"

// NoteRestore records that the snapshot of z has replaced the history that ends at last.
func (s *Store) NoteRestore(last, z proto.Zxid) error {
	path := filepath.Join(s.snapDir, restoresFile)
	text, err := vfs.ReadFile(s.fs, path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return vfs.WriteFileAtomic(s.fs, path, fmt.Appendln(text, last, z))
}

// RestoredBetween reports whether restores took all zxids between two transactions.
func (s *Source) RestoredBetween(last, next proto.Zxid) bool {
	text, _ := vfs.ReadFile(s.store.fs, filepath.Join(s.store.snapDir, restoresFile)) // without it, none is known
	reached := last.String()
	for line := range strings.Lines(string(text)) {
		if z, ok := strings.CutPrefix(line, reached+" "); ok {
			reached = strings.TrimSpace(z)
		}
	}
	return reached == (next - 1).String()
}
