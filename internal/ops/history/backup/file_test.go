// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"paddock/internal/ops/history/manifest"
	"paddock/internal/sys/vfs"
)

// An eighth of the free space holds either snapshot, but not the logs between them too.
func TestBaseAndNewestSnapshotSurviveAPurge(t *testing.T) {
	opt := ofDir(recorded(t, "rolled-standalone"))
	base, newest := filepath.Join(opt.DataDir, "snapshot.0"), filepath.Join(opt.DataDir, "snapshot.5c")
	opt.FS = sizedDisk{vfs.OS, 8 * max(sizeOf(t, base), sizeOf(t, newest)), 1 << 30}
	var last string
	_, _, err := ToStore(t.Context(), opt, nil, func(f manifest.File, content io.Reader) error {
		if last == "" {
			must(t, os.Remove(base))
			must(t, os.Remove(newest))
		}
		last = f.Name
		_, err := io.Copy(io.Discard, content)
		return err
	})
	if err != nil || last != "snapshot.5c" {
		t.Errorf("the last file is %s: %v", last, err)
	}
}
