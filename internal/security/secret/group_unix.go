// SPDX-License-Identifier: Apache-2.0

//go:build unix

package secret

import (
	"io/fs"
	"syscall"
)

// throughGroup reports whether a process of uid may depend on the group's bits of a file's mode, which are also the
// mask of its ACL. Root and the owner never do.
func throughGroup(info fs.FileInfo, uid int) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && uid != 0 && int(stat.Uid) != uid
}
