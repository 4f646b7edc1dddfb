// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// control calls f with the descriptor of a socket, unless that is closed.
func control(c syscall.Conn, f func(fd int)) {
	raw, err := c.SyscallConn()
	if err == nil {
		raw.Control(func(fd uintptr) { f(int(fd)) })
	}
}

// tcpInfo returns the zero value on an error.
func tcpInfo(c *net.TCPConn) (info unix.TCPInfo) {
	control(c, func(fd int) {
		got, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		if err == nil {
			info = *got
		}
	})
	return info
}

// tcpSilence returns for how long neither data nor an acknowledgement has arrived on c, whether or not the
// data has been read. It returns 0 if that is unknown.
func tcpSilence(c *net.TCPConn) time.Duration {
	info := tcpInfo(c)
	return time.Duration(min(info.Last_data_recv, info.Last_ack_recv)) * time.Millisecond
}

// tcpWindowOpen reports whether the peer's receive window exceeds one segment. Linux reports it from 5.4 on.
func tcpWindowOpen(c *net.TCPConn) bool {
	info := tcpInfo(c)
	return info.Snd_wnd > info.Snd_mss
}

// tcpContact returns the age of c's last input, and whether a probe or a retransmission awaits its acknowledgement.
func tcpContact(c *net.TCPConn) (sinceInput time.Duration, unanswered bool) {
	info := tcpInfo(c)
	return time.Duration(info.Last_data_recv) * time.Millisecond, info.Probes > 0 || info.Retransmits > 0
}

// tcpUnread returns how many bytes have arrived on c and are not read yet, or 0 if that is unknown.
func tcpUnread(c *net.TCPConn) (n int) {
	control(c, func(fd int) { n, _ = unix.IoctlGetInt(fd, unix.SIOCINQ) })
	return n
}

// tcpLimitUnsent bounds the unsent bytes of a socket; 0 restores the system's default. Accepted connections inherit
// the value of their listener. A sandbox may lack the option, which is no reason not to serve.
func tcpLimitUnsent(c syscall.Conn, bytes int) {
	control(c, func(fd int) { unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, bytes) })
}
