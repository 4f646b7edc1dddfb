// SPDX-License-Identifier: Apache-2.0

//go:build !windows

package sock

import "syscall"

// The system's errors of sockets, for errors.Is.
const (
	ErrAddrInUse        = syscall.EADDRINUSE
	ErrAddrNotAvailable = syscall.EADDRNOTAVAIL
	ErrReset            = syscall.ECONNRESET
	ErrBroken           = syscall.EPIPE
)
