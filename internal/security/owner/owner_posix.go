// SPDX-License-Identifier: Apache-2.0

//go:build !windows

package owner

import (
	"io/fs"
	"os"
	"strconv"
	"syscall"
)

func trustedUsers() []string { return []string{"0", strconv.Itoa(os.Geteuid())} }

// ownerOf returns the number of a file's user.
func ownerOf(path string) (string, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return "", err
	}
	return strconv.FormatUint(uint64(info.Sys().(*syscall.Stat_t).Uid), 10), nil
}

func hasOtherNames(info fs.FileInfo) bool { return info.Sys().(*syscall.Stat_t).Nlink > 1 }
