// SPDX-License-Identifier: Apache-2.0

package logging

import (
	"fmt"
	"os"
	"syscall"
)

// isJournal compares the device and inode, because a child with redirected output also inherits the variable.
func isJournal(f *os.File) bool {
	info, err := f.Stat()
	if err != nil {
		return false
	}
	st := info.Sys().(*syscall.Stat_t)
	return os.Getenv("JOURNAL_STREAM") == fmt.Sprintf("%d:%d", st.Dev, st.Ino)
}
