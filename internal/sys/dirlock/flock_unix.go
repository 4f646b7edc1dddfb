// SPDX-License-Identifier: Apache-2.0

//go:build unix

package dirlock

import (
	"os"
	"syscall"
)

const (
	lockShared    = syscall.LOCK_SH
	lockExclusive = syscall.LOCK_EX
	errLocked     = syscall.EWOULDBLOCK
)

// tryLock locks f until it is closed, or returns errLocked.
func tryLock(f *os.File, how int) error { return syscall.Flock(int(f.Fd()), how|syscall.LOCK_NB) }
