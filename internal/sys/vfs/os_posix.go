// SPDX-License-Identifier: Apache-2.0

//go:build !windows

package vfs

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// ForSync is the least access with which an open file can be synced.
const ForSync = os.O_RDONLY

// NoRoom reports whether err means a full disk or an exceeded disk quota.
func NoRoom(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

func (o osFS) openFile(name string, flag int, perm fs.FileMode) (*os.File, error) {
	return o.writer.OpenFile(name, flag, perm)
}

// soleName reports whether name is a regular file without another hard link.
func soleName(name string) bool {
	st, err := os.Lstat(name)
	return err == nil && st.Mode().IsRegular() && st.Sys().(*syscall.Stat_t).Nlink == 1
}

func (f osFile) Place() Place {
	open, err := f.Stat()
	if err != nil || open.Sys().(*syscall.Stat_t).Nlink == 0 {
		return Nowhere
	}
	if named, err := os.Stat(f.Name()); err == nil && os.SameFile(open, named) {
		return AtItsPath
	}
	return Elsewhere
}

func entryInfo(_ string, e fs.DirEntry) (fs.FileInfo, error) { return e.Info() }

func (o osFS) Rename(oldName, newName string) error { return o.writer.Rename(oldName, newName) }
func (o osFS) Remove(name string) error             { return o.writer.Remove(name) }

func (osFS) SyncDir(name string) error {
	d, err := os.Open(name)
	if err != nil {
		return err
	}
	return cmp.Or(d.Sync(), d.Close())
}
