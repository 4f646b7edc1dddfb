// SPDX-License-Identifier: Apache-2.0

//go:build unix

package secret

import (
	"io/fs"
	"os"
	"slices"
	"syscall"
)

// throughGroup reports whether this process is in a file's group, and is not its owner.
func throughGroup(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	groups, _ := os.Getgroups() // without them, the caller warns
	return ok && int(stat.Uid) != os.Geteuid() && slices.Contains(append(groups, os.Getegid()), int(stat.Gid))
}
