// SPDX-License-Identifier: Apache-2.0

package sock

import "golang.org/x/sys/windows"

// The system's errors of sockets, for errors.Is. Windows never returns syscall.EADDRINUSE and its like.
const (
	ErrAddrInUse        = windows.WSAEADDRINUSE
	ErrAddrNotAvailable = windows.WSAEADDRNOTAVAIL
	ErrReset            = windows.WSAECONNRESET
	ErrBroken           = windows.WSAECONNABORTED
)
