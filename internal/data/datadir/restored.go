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
)

// IsUnusedRestore reports whether dataDir has the result of a restore, on which no server has run. It misses no logs.
func IsUnusedRestore(dataDir string) bool {
	dir := Files(dataDir)
	l, _ := readLineageFile(vfs.OS, dir) // a start reports a damaged file
	restored, err := os.Stat(filepath.Join(dir, LineageFile))
	if l == nil || l.Origin.Kind != lineage.Restored || err != nil {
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
		return err != nil || z != l.Origin.Zxid || snapshot.ModTime().After(restored.ModTime())
	}
	return !slices.ContainsFunc(InspectPlace(vfs.OS, dataDir).Snapshots, writtenSince)
}
