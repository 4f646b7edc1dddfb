// SPDX-License-Identifier: Apache-2.0

package owner

import (
	"io/fs"
	"os"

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

// ownerOf returns the SID of a file's owner. The right to create the file would prove too little:
// by default, every user has that right below C:\ProgramData.
func ownerOf(path string) (string, error) {
	f, err := os.Open(path) // it takes long paths
	if err != nil {
		return "", err
	}
	defer f.Close()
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

// hasOtherNames is false, because Windows lets a user link only to a file that this user may change.
func hasOtherNames(fs.FileInfo) bool { return false }
