// SPDX-License-Identifier: Apache-2.0

//go:build unix

package backup

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"paddock/internal/ops/history/past"
)

func TestRestoreByRootKeepsTheOwner(t *testing.T) {
	const server = 65534
	from, dataDir, logDir := early(t), t.TempDir(), t.TempDir()
	if err := os.Chown(dataDir, server, server); err != nil {
		t.Skip("needs root, for two users:", err)
	}
	must(t, os.Chown(logDir, server, server))
	checkOwner := func(path string, _ fs.DirEntry, err error) error {
		must(t, err)
		info, err := os.Lstat(path)
		must(t, err)
		if owner := info.Sys().(*syscall.Stat_t).Uid; owner != server {
			t.Errorf("%s belongs to user %d", path, owner)
		}
		return nil
	}
	for range 2 { // the second restore sets the first aside
		_, err := RestoreDir(t.Context(), &past.Files{DataDir: from}, past.Moment{}, dataDir, logDir, RestoreOptions{})
		must(t, err)
		must(t, filepath.WalkDir(dataDir, checkOwner))
		must(t, filepath.WalkDir(logDir, checkOwner))
	}
}
