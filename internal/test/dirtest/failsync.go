// SPDX-License-Identifier: Apache-2.0

package dirtest

import (
	"errors"
	"fmt"
	"io/fs"
	"sync/atomic"
	"syscall"
	"testing"

	"paddock/internal/sys/vfs"
)

// A SyncFault fails one Sync, Datasync or SyncDir. Later ones succeed, as they can on Linux although data was lost,
// so they cannot hide an ignored error.
type SyncFault struct {
	t         *testing.T
	countdown atomic.Int64 // the sync that takes it to zero fails
	failed    atomic.Value // the name of that sync's file
}

// FailEachSync runs an operation once for each of its syncs, fails that sync, and checks that the operation
// returns the error. prepare returns the operation, on fresh files. No sync fails during prepare.
func FailEachSync(t *testing.T, prepare func(*testing.T, *SyncFault) (operation func() error)) {
	t.Helper()
	for n, more := int64(1), true; more; n++ {
		more = false
		t.Run(fmt.Sprint("sync ", n), func(t *testing.T) {
			fault := &SyncFault{t: t}
			operation := prepare(t, fault)
			fault.countdown.Store(n)
			err := operation()
			more = fault.countdown.Swap(0) <= 0
			switch {
			case more && !errors.Is(err, syscall.EIO):
				t.Errorf("the sync of %v failed, but the operation returned %v", fault.failed.Load(), err)
			case !more && err != nil:
				t.Errorf("without a failed sync: %v", err)
			case !more && n == 1:
				t.Error("the operation syncs nothing")
			}
		})
	}
}

// Wrap returns fsys with the fault.
func (f *SyncFault) Wrap(fsys vfs.FS) vfs.FS { return faultyFS{fsys, f} }

// Install wraps the file system in a package variable for one run. The test must not be parallel.
func (f *SyncFault) Install(variable *vfs.FS) {
	original := *variable
	*variable = f.Wrap(original)
	f.t.Cleanup(func() { *variable = original })
}

func (f *SyncFault) sync(name string, do func() error) error {
	left := f.countdown.Add(-1)
	if left != 0 {
		return do()
	}
	f.failed.Store(name)
	return &fs.PathError{Op: "sync", Path: name, Err: syscall.EIO}
}

type faultyFS struct {
	vfs.FS
	fault *SyncFault
}

func (f faultyFS) SyncDir(name string) error {
	return f.fault.sync(name, func() error { return f.FS.SyncDir(name) })
}

func (f faultyFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	file, err := f.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return faultyFile{file, f.fault}, nil
}

type faultyFile struct {
	vfs.File
	fault *SyncFault
}

func (f faultyFile) Sync() error     { return f.fault.sync(f.Name(), f.File.Sync) }
func (f faultyFile) Datasync() error { return f.fault.sync(f.Name(), f.File.Datasync) }
