// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paddock/internal/data/datadir"
	"paddock/internal/server/ensemble"
	"paddock/internal/test/testutil"
)

func putSnapshot(t *testing.T, dataDir, name string) {
	must(t, os.MkdirAll(datadir.Files(dataDir), 0o700))
	must(t, os.WriteFile(filepath.Join(datadir.Files(dataDir), name), nil, 0o600))
}

func wantOnlySnapshot(t *testing.T, f *FirstRestore, name string) {
	t.Helper()
	all, _ := filepath.Glob(filepath.Join(datadir.Files(f.DataDir), "*"))
	_, err := os.Stat(f.staging())
	if !slices.Equal(all, []string{filepath.Join(datadir.Files(f.DataDir), name)}) || err == nil {
		t.Errorf("the server has %v, want %s; the staging directory: %v", all, name, err)
	}
}

func TestFirstRestoreForgetsFailedAttempts(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		var log strings.Builder
		f := &FirstRestore{DataDir: t.TempDir(), LogDir: t.TempDir() + "/new", Log: slog.New(slog.NewTextHandler(&log, nil))}
		putSnapshot(t, f.staging(), "snapshot.1") // of a process that was killed
		attempts := 0
		f.Restore = func(_ context.Context, dir string) error {
			if attempts++; attempts < 10 {
				putSnapshot(t, dir, "snapshot.2")
				return errors.New("the store is down")
			}
			putSnapshot(t, dir, "snapshot.3")
			return nil
		}
		must(t, f.BeforeStart(t.Context()))
		wantOnlySnapshot(t, f, "snapshot.3")
		if !strings.Contains(log.String(), `err="the store is down" next_attempt_in=1m0s`) {
			t.Errorf("the log is %s", &log)
		}
	})
}

func TestFirstRestoreYieldsToOtherData(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		f := &FirstRestore{DataDir: t.TempDir(), LogDir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
		var health ensemble.Health
		health.LineageStatus.RestoreDue = true
		f.Restore = func(_ context.Context, dir string) error {
			putSnapshot(t, dir, "snapshot.3")
			putSnapshot(t, f.DataDir, "snapshot.7")
			health = ensemble.Health{Serving: true}
			return nil
		}
		if f.BesideMember(t.Context(), func() ensemble.Health { return health }) {
			t.Error("a member that has found a leader during the download is stopped")
		}
		wantOnlySnapshot(t, f, "snapshot.7")

		putSnapshot(t, f.staging(), "snapshot.3") // the leader came while the member stopped
		must(t, f.Install())
		wantOnlySnapshot(t, f, "snapshot.7")
	})
}
