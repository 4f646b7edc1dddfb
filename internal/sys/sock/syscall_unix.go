// SPDX-License-Identifier: Apache-2.0

//go:build unix && !linux

package sock

import "syscall"

var read, write = syscall.Read, syscall.Write

// transfer calls read or write on a socket that does not block.
func transfer(call func(int, []byte) (int, error), fd uintptr, b []byte) (int, error) {
	n, err := call(int(fd), b)
	return max(n, 0), err
}

// peerClosed reports whether the peer has closed its end or the socket has
// failed. It cannot see that behind unread data.
func peerClosed(fd uintptr) bool {
	var b [1]byte
	n, _, err := syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK|syscall.MSG_DONTWAIT)
	return n <= 0 && err != syscall.EAGAIN && err != syscall.EINTR
}
