// SPDX-License-Identifier: Apache-2.0

package dirlock

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

const (
	lockShared    = 0
	lockExclusive = windows.LOCKFILE_EXCLUSIVE_LOCK
	errLocked     = windows.ERROR_LOCK_VIOLATION
)

// tryLock locks f until it is closed, or returns errLocked. Other programs cannot read locked
// bytes, so it locks one far behind the process id.
func tryLock(f *os.File, how int) error {
	at := &windows.Overlapped{Offset: 1 << 30}
	err := windows.LockFileEx(windows.Handle(f.Fd()), uint32(how)|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, at)
	if err == windows.ERROR_INVALID_FUNCTION { // some shared folders
		return errors.ErrUnsupported
	}
	return err
}
