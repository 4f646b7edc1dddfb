// SPDX-License-Identifier: Apache-2.0

package sock

import (
	"syscall"
	"unsafe"
)

const read, write = syscall.SYS_READ, syscall.SYS_WRITE

// transfer calls read or write on a socket that does not block. A short call
// bypasses the scheduler, which would wake its monitor thread and often hand the
// processor to another thread. Never use it for files: they can block.
func transfer(call, fd uintptr, b []byte) (int, error) {
	var n uintptr
	var errno syscall.Errno
	if p := unsafe.Pointer(unsafe.SliceData(b)); len(b) <= maxRaw {
		n, _, errno = syscall.RawSyscall(call, fd, uintptr(p), uintptr(len(b)))
	} else {
		n, _, errno = syscall.Syscall(call, fd, uintptr(p), uintptr(len(b)))
	}
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}

// peerClosed reports whether the peer has closed its end or the socket has
// failed, even if unread data comes first.
func peerClosed(fd uintptr) bool {
	const POLLRDHUP = 0x2000
	p := struct {
		fd              int32
		events, revents int16
	}{fd: int32(fd), events: POLLRDHUP}
	var timeout syscall.Timespec
	n, _, errno := syscall.RawSyscall6(syscall.SYS_PPOLL, uintptr(unsafe.Pointer(&p)), 1, uintptr(unsafe.Pointer(&timeout)), 0, 0, 0)
	return errno == 0 && n > 0
}
