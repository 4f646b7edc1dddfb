// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"archive/tar"
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// A cleanup by age must not take a file of today's backup for an old one.
func TestFilesOfABackupHaveItsDate(t *testing.T) {
	opt, dir, old := ofDir(early(t)), t.TempDir(), time.Unix(1_700_000_000, 0)
	must(t, os.Chtimes(filepath.Join(opt.DataDir, "snapshot.0"), old, old))
	backUp(t, opt, dir)
	info, err := os.Stat(filepath.Join(dir, "snapshot.0"))
	must(t, err)
	if !info.ModTime().After(old) {
		t.Errorf("the copy is dated %v", info.ModTime())
	}

	var archive bytes.Buffer
	_, err = ToStream(t.Context(), opt, &archive, nil)
	must(t, err)
	entries := tar.NewReader(&archive)
	for h, err := entries.Next(); err != io.EOF; h, err = entries.Next() {
		must(t, err)
		if !h.ModTime.After(old) {
			t.Errorf("%s is dated %v in the archive", h.Name, h.ModTime)
		}
	}
}
