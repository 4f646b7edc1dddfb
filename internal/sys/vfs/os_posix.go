// SPDX-License-Identifier: Apache-2.0

//go:build !windows

package vfs

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// ForSync is the least access with which an open file can be synced.
const ForSync = os.O_RDONLY

// NoRoom reports whether err means a full disk or an exceeded disk quota.
func NoRoom(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// ChownLike gives a tree the owner of the file model, if that exists and is another user's. A user who
// is not root may have taken the file over from that one, so nothing changes if this user can write it.
func ChownLike(root, model string) error {
	info, err := os.Stat(model)
	if err != nil {
		return nil
	}
	owner := info.Sys().(*syscall.Stat_t)
	if int(owner.Uid) == os.Geteuid() || os.Geteuid() != 0 && unix.Access(model, unix.W_OK) == nil {
		return nil
	}
	return filepath.WalkDir(root, func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(name, int(owner.Uid), int(owner.Gid))
	})
}

func openFile(name string, flag int, perm fs.FileMode) (*os.File, error) {
	return os.OpenFile(name, flag, perm)
}

// soleName reports whether name is a regular file without another hard link.
func soleName(name string) bool {
	st, err := os.Lstat(name)
	return err == nil && st.Mode().IsRegular() && st.Sys().(*syscall.Stat_t).Nlink == 1
}

func entryInfo(_ string, e fs.DirEntry) (fs.FileInfo, error) { return e.Info() }

func (osFS) Rename(oldName, newName string) error { return os.Rename(oldName, newName) }
func (osFS) Remove(name string) error             { return os.Remove(name) }

func (osFS) SyncDir(name string) error {
	d, err := os.Open(name)
	if err != nil {
		return err
	}
	return cmp.Or(d.Sync(), d.Close())
}
