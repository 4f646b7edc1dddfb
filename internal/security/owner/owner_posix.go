// SPDX-License-Identifier: Apache-2.0

//go:build !windows

package owner

import (
	"os"
	"strconv"
	"syscall"
	"time"
)

func trustedUsers() []string { return []string{"0", strconv.Itoa(os.Geteuid())} }

// ownerAndTime returns the number of a file's user, and the time of its modification. Both come from
// one call, because another user could exchange the file between two.
func ownerAndTime(path string) (user string, modified time.Time, err error) {
	info, err := os.Lstat(path)
	if err != nil {
		return "", time.Time{}, err
	}
	return strconv.FormatUint(uint64(info.Sys().(*syscall.Stat_t).Uid), 10), info.ModTime(), nil
}
