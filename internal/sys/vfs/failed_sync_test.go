// SPDX-License-Identifier: Apache-2.0

package vfs_test

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/dirtest"
)

func TestFailedSyncKeepsTheOldFile(t *testing.T) {
	disk := vfs.NewFaulty(withEpochFile(t))
	disk.FailSyncs("epoch", syscall.EIO)
	err := vfs.WriteFileAtomic(disk, "/d/epoch", []byte("2"))
	if !errors.Is(err, syscall.EIO) {
		t.Errorf("got %v, want EIO", err)
	}
	if got, err := vfs.ReadFile(disk, "/d/epoch"); string(got) != "1" {
		t.Errorf("got %q, %v, want the old content", got, err)
	}
}

func TestWriteFileAtomicReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		disk := withServerWrappers(fault.Wrap(withEpochFile(t)))
		return func() error { return vfs.WriteFileAtomic(disk, "/d/epoch", []byte("2")) }
	})
}

func TestOverwriteReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		disk := withServerWrappers(fault.Wrap(withEpochFile(t)))
		return func() error {
			_, err := vfs.Overwrite(disk, "/d/epoch", []byte("2"))
			return err
		}
	})
}

func withEpochFile(t *testing.T) vfs.FS {
	m := vfs.NewMem()
	err := errors.Join(m.MkdirAll("/d", 0o755), vfs.WriteFileAtomic(m, "/d/epoch", []byte("1")))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// withServerWrappers adds the layers that a sync's error must pass through in a server.
func withServerWrappers(disk vfs.FS) vfs.FS {
	watcher := vfs.NewWatcher(time.Hour, func(vfs.Call) {})
	return vfs.WithoutDirSync(watcher.Wrap(disk), func(string, error) {})
}
