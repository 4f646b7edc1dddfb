// SPDX-License-Identifier: Apache-2.0

package owner

import (
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/windows"
)

// trustedUsers includes the group Administrators, which owns the files of an elevated program.
func trustedUsers() []string {
	const localSystem, administrators = "S-1-5-18", "S-1-5-32-544"
	users := []string{localSystem, administrators}
	if own, err := windows.GetCurrentProcessToken().GetTokenUser(); err == nil {
		users = append(users, own.User.Sid.String())
	}
	return users
}

// ownerAndTime returns the SID of a file's owner, and the time of its modification.
func ownerAndTime(path string) (user string, modified time.Time, err error) {
	f, err := os.Open(path) // it takes long paths
	if err != nil {
		return "", time.Time{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", time.Time{}, err
	}
	user, err = ownerOf(f)
	return user, info.ModTime(), err
}

// ownerOf returns the SID of a file's owner. The right to create the file would prove too little:
// by default, every user has that right below C:\ProgramData.
func ownerOf(f *os.File) (string, error) {
	handle := windows.Handle(f.Fd())
	descriptor, err := windows.GetSecurityInfo(handle, windows.SE_FILE_OBJECT, windows.OWNER_SECURITY_INFORMATION)
	if err != nil {
		return "", err
	}
	sid, _, err := descriptor.Owner()
	if err != nil {
		return "", err
	}
	if sid == nil {
		return "", fs.ErrInvalid
	}
	return sid.String(), nil
}
