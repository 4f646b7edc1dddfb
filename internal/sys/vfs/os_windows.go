// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/windows"
)

// ForSync is the least access with which an open file can be synced. FlushFileBuffers needs the right to write.
const ForSync = os.O_RDWR

// NoRoom reports whether err means a full disk or an exceeded disk quota.
func NoRoom(err error) bool {
	switch code, _ := errors.AsType[syscall.Errno](err); code {
	case windows.ERROR_DISK_FULL, windows.ERROR_HANDLE_DISK_FULL, windows.ERROR_DISK_QUOTA_EXCEEDED, syscall.ENOSPC, syscall.EDQUOT:
		return true
	}
	return false
}

// openFile lets others remove or rename a file while it is read, which os.OpenFile does not. A purge
// may remove a log that is being sent to a learner, or printed.
func (osFS) openFile(name string, flag int, perm fs.FileMode) (*os.File, error) {
	if flag != os.O_RDONLY {
		return os.OpenFile(name, flag, perm)
	}
	const share = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE
	path, err := systemPath(name)
	if err != nil {
		return nil, pathErr("open", name, err)
	}
	h, err := windows.CreateFile(path, windows.GENERIC_READ, share, nil, windows.OPEN_EXISTING, windows.FILE_ATTRIBUTE_NORMAL, 0)
	if err != nil {
		return nil, pathErr("open", name, err)
	}
	return os.NewFile(uintptr(h), name), nil
}

// entryInfo asks the file itself, because a directory has the old size of a file that is open.
func entryInfo(dir string, e fs.DirEntry) (fs.FileInfo, error) {
	st, err := os.Lstat(filepath.Join(dir, e.Name()))
	if errors.Is(err, fs.ErrPermission) { // perhaps it is removed, and still open
		return e.Info()
	}
	return st, err
}

// Rename asks the system to return only when the new name is on the disk.
func (osFS) Rename(oldName, newName string) error {
	from, errFrom := systemPath(oldName)
	to, errTo := systemPath(newName)
	err := cmp.Or(errFrom, errTo)
	if err == nil {
		err = whileInUse(func() error {
			return windows.MoveFileEx(from, to, windows.MOVEFILE_REPLACE_EXISTING|windows.MOVEFILE_WRITE_THROUGH)
		})
	}
	if err != nil {
		return &os.LinkError{Op: "rename", Old: oldName, New: newName, Err: err}
	}
	return nil
}

func (osFS) Remove(name string) error { return whileInUse(func() error { return os.Remove(name) }) }

// whileInUse repeats a change for two seconds while another program, such as a virus scanner, has the file open.
func whileInUse(change func() error) error {
	for pause := time.Millisecond; ; pause *= 2 {
		err := change()
		if pause > 2*time.Second || !errors.Is(err, windows.ERROR_SHARING_VIOLATION) && !errors.Is(err, windows.ERROR_ACCESS_DENIED) {
			return err
		}
		time.Sleep(pause)
	}
}

// SyncDir only checks that the directory exists. Windows has no documented way to sync one. NTFS
// keeps names in its journal, which the sync of a file writes.
func (osFS) SyncDir(name string) error {
	_, err := os.Stat(name)
	return err
}

func (f osFile) Datasync() error { return f.Sync() }

func (osFS) Free(name string) (int64, error) {
	free, _, err := diskSpace(name)
	return free, err
}

func (osFS) Capacity(name string) (int64, error) {
	_, size, err := diskSpace(name)
	return size, err
}

func diskSpace(name string) (_, _ int64, err error) {
	var free, size uint64
	path, err := windows.UTF16PtrFromString(name + `\`)
	if err == nil {
		err = windows.GetDiskFreeSpaceEx(path, &free, &size, nil)
	}
	if err != nil {
		return 0, 0, pathErr("GetDiskFreeSpaceEx", name, err)
	}
	return int64(free), int64(size), nil
}

// systemPath returns name in the form that may exceed 260 characters, if it is on a drive.
func systemPath(name string) (*uint16, error) {
	name, err := filepath.Abs(name)
	if err != nil {
		return nil, err
	}
	if !strings.HasPrefix(name, `\\`) {
		name = `\\?\` + name
	}
	return windows.UTF16PtrFromString(name)
}

// soleName does not count the links of a file on Windows, so Overwrite leaves every file alone.
func soleName(string) bool { return false }

// Place does not count links either, so it cannot tell a moved file from a deleted one.
func (osFile) Place() Place { return Nowhere }
