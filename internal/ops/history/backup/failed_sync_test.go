// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"path/filepath"
	"testing"

	"paddock/internal/ops/history/past"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/dirtest"
)

func TestBackupReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		opt := ofDir("/data")
		opt.FS = fault.Wrap(inMemory(t))
		return func() error {
			_, err := ToDir(t.Context(), opt, "/backup")
			return err
		}
	})
}

func TestLargeWriteReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		m := vfs.NewMem()
		must(t, m.MkdirAll("/backup", 0o700))
		f, err := vfs.Create(fault.Wrap(m), "/backup/file")
		must(t, err)
		return func() error {
			_, err := synced{f}.Write(make([]byte, step))
			return err
		}
	})
}

func TestRestoreReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		from, to := &past.Files{DataDir: early(t)}, filepath.Join(t.TempDir(), "new")
		fault.Install(&disk)
		return func() error {
			_, err := RestoreDir(t.Context(), from, past.Moment{}, to, to, RestoreOptions{})
			return err
		}
	})
}

func TestSecondRestoreReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		from, to := &past.Files{DataDir: early(t)}, t.TempDir()
		restoreDir(t, from.DataDir, past.Moment{}, to)
		fault.Install(&disk)
		return func() error {
			_, err := RestoreDir(t.Context(), from, past.AtZxid(0x1d), to, to, RestoreOptions{})
			return err
		}
	})
}
