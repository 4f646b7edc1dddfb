// SPDX-License-Identifier: Apache-2.0

package sock

import "syscall"

// The system's errors of sockets, for errors.Is. Windows never returns syscall.EADDRINUSE and its like.
const (
	ErrAddrInUse        = syscall.Errno(10048) // WSAEADDRINUSE
	ErrAddrNotAvailable = syscall.Errno(10049) // WSAEADDRNOTAVAIL
	ErrReset            = syscall.WSAECONNRESET
	ErrBroken           = syscall.WSAECONNABORTED
)
