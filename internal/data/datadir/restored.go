// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"paddock/internal/data/lineage"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// RestoredZxid returns the zxid of the snapshot that a restore has written into dir, a Version2. ok is false if
// the data has another origin.
func RestoredZxid(fsys vfs.FS, dir string) (z proto.Zxid, ok bool) {
	l, _ := readLineageFile(fsys, dir) // a start reports a damaged file
	if l == nil || l.Origin.Kind != lineage.Restored {
		return 0, false
	}
	return l.Origin.Zxid, true
}

// IsUnusedRestore reports whether dataDir has the result of a restore, on which no server has run. It misses no logs.
func IsUnusedRestore(dataDir string) bool {
	dir := Files(dataDir)
	began, isRestored := RestoredZxid(vfs.OS, dir)
	restored, err := os.Stat(filepath.Join(dir, LineageFile))
	if !isRestored || err != nil {
		return false
	}
	for _, trace := range []string{ServerNotePath(dataDir), filepath.Join(dir, CurrentEpoch)} {
		if _, err := os.Stat(trace); !errors.Is(err, fs.ErrNotExist) {
			return false
		}
	}
	// Apache's standalone server leaves neither file, but writes the snapshot again at each start.
	writtenSince := func(name string) bool {
		z, _, _ := ZxidOf(name, SnapshotPrefix)
		snapshot, err := os.Stat(filepath.Join(dir, name))
		return err != nil || z != began || snapshot.ModTime().After(restored.ModTime())
	}
	return !slices.ContainsFunc(InspectPlace(vfs.OS, dataDir).Snapshots, writtenSince)
}
