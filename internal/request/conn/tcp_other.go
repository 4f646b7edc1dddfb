// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package conn

import (
	"net"
	"syscall"
	"time"
)

// tcpSilence returns 0: this system does not say when an acknowledgement has arrived.
func tcpSilence(*net.TCPConn) time.Duration { return 0 }

// tcpContact knows nothing, so a cut network looks like a paused peer.
func tcpContact(*net.TCPConn) (sinceInput time.Duration, unanswered bool) { return 0, false }

// tcpUnread returns 0, so only what is read ahead shows that a frame has arrived.
func tcpUnread(*net.TCPConn) int { return 0 }

// tcpWindowOpen returns false, so only the progress of writes shows that a peer reads.
func tcpWindowOpen(*net.TCPConn) bool { return false }

// tcpLimitUnsent does nothing: only Linux charges socket buffers to a container.
func tcpLimitUnsent(syscall.Conn, int) {}
