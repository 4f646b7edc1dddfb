// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"bytes"
	"errors"
	"log/slog"
	"math"
	"syscall"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/sys/vfs"
)

// Some file systems report a full disk only at a sync. That must happen while a snapshot is staged,
// before a restore begins to replace the data.
func TestStagingReportsAFailedSync(t *testing.T) {
	disk, log := vfs.NewFaulty(vfs.NewMem()), slog.New(slog.DiscardHandler)
	store, err := storage.Open(storage.Options{DataDir: "/d", FS: disk, AutocreateDir: true, AutocreateDB: true})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	data := tree.New()
	defer data.Close()
	if _, err := treefile.Recover(store, data, log); err != nil {
		t.Fatal(err)
	}
	snapshot, err := vfs.ReadFile(disk, "/d/version-2/snapshot.0")
	if err != nil {
		t.Fatal(err)
	}
	s := NewSnapshotter(store, data, SnapshotterOptions{Logger: log})
	defer s.Close()

	disk.FailSyncs("", syscall.ENOSPC)
	if _, err := s.Stage(data); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("Stage: got %v, want ENOSPC", err)
	}
	if _, err := s.ReadBackup(bytes.NewReader(snapshot), math.MaxInt64); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("ReadBackup: got %v, want ENOSPC", err)
	}
}
