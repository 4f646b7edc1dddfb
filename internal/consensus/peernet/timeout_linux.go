// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"net"
	"syscall"
	"time"
)

const tcpUserTimeout = 0x12 // of linux/tcp.h; package syscall does not name it

// giveUpAfter makes the kernel end a connection whose data stays unacknowledged for d.
// Otherwise TCP backs off during a partition, and delivers many seconds after it has healed.
func giveUpAfter(c net.Conn, d time.Duration) {
	t, ok := c.(*net.TCPConn)
	if !ok {
		return
	}
	if rc, err := t.SyscallConn(); err == nil {
		rc.Control(func(fd uintptr) {
			syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout, int(d.Milliseconds()))
		})
	}
}
