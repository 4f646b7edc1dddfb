// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"fmt"
	"path/filepath"
	"testing"

	"paddock/internal/data/datadir"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/dirtest"
)

func TestRebuildSyncsTheNewDirectory(t *testing.T) {
	parent := t.TempDir()
	disk := dirtest.Install(t, &vfs.OS, parent)
	rebuilt, err := Rebuild(t.Context(), &past.Files{DataDir: allTypes}, past.Moment{}, filepath.Join(parent, "out"))
	if err != nil {
		t.Fatal(err)
	}
	// Package backup syncs these two through its own file system variable.
	disk.CheckSynced(datadir.Version2, fmt.Sprintf("snapshot.%x", int64(rebuilt.Zxid)))
}

func TestRebuildReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		out := filepath.Join(t.TempDir(), "out")
		fault.Install(&vfs.OS)
		return func() error {
			_, err := Rebuild(t.Context(), &past.Files{DataDir: allTypes}, past.Moment{}, out)
			return err
		}
	})
}
