// SPDX-License-Identifier: Apache-2.0

//go:build unix

package userdir

import (
	"os"

	"golang.org/x/sys/unix"
)

// A User is an account whose permissions another process wants to know. The zero value is root.
type User struct{ UID, GID int }

// Owner returns the owner of a file, or root if that is unknown.
func Owner(path string) User {
	var stat unix.Stat_t
	if unix.Stat(path, &stat) != nil {
		return User{}
	}
	return User{int(stat.Uid), int(stat.Gid)}
}

// CannotWrite reports whether u is known to lack write access to a file or directory.
func (u User) CannotWrite(path string) bool { return u.lacks(path, write, write|search) }

// CannotRead reports whether u is known to be unable to read a file or enter a directory.
func (u User) CannotRead(path string) bool { return u.lacks(path, read, search) }

func (u User) lacks(path string, fileRights, dirRights uint32) bool {
	var stat unix.Stat_t
	if u.UID == 0 || unix.Stat(path, &stat) != nil {
		return false
	}
	rights := fileRights
	if stat.Mode&unix.S_IFMT == unix.S_IFDIR {
		rights = dirRights
	}
	if (account{uint32(u.UID), uint32(u.GID)}).may(&stat, rights) {
		return false
	}
	// An ACL, or the extra groups of a container, may grant more than the mode does.
	if u.UID == os.Getuid() {
		return unix.Access(path, rights) != nil
	}
	_, err := unix.Getxattr(path, "system.posix_acl_access", nil)
	mask := uint32(stat.Mode) >> 3 // with an ACL, the group's bits limit every entry
	return err != nil || mask&rights != rights
}
