// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package sock

import (
	"errors"
	"net"
)

// NewReader returns nil on this system.
func NewReader(net.Conn) *Reader { return nil }

// NewWriter returns nil on this system.
func NewWriter(net.Conn) *Writer { return nil }

// Alive returns true: on this system only a read finds that the peer has closed.
func Alive(*net.TCPConn) bool { return true }

// OpenFiles returns false: this system has no such limit.
func OpenFiles(net.Conn) (open, limit uint64, ok bool) { return 0, 0, false }

// SetBacklog is not supported on this system.
func SetBacklog(*net.TCPListener, int) error { return errors.ErrUnsupported }
