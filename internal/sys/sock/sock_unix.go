// SPDX-License-Identifier: Apache-2.0

//go:build unix

package sock

import (
	"io"
	"net"
	"syscall"
)

// rawConn returns nil unless c is a TCP connection with no layer above it.
func rawConn(c net.Conn) syscall.RawConn {
	if tcp, ok := c.(*net.TCPConn); ok {
		if raw, err := tcp.SyscallConn(); err == nil {
			return raw
		}
	}
	return nil
}

// NewReader returns a Reader, or nil if c is not a *net.TCPConn.
func NewReader(c net.Conn) *Reader {
	r := &Reader{raw: rawConn(c)}
	if r.raw == nil {
		return nil
	}
	r.try = func(fd uintptr) {
		n, err := transfer(read, fd, r.b)
		for err == syscall.EINTR {
			n, err = transfer(read, fd, r.b)
		}
		if err == syscall.EAGAIN {
			err = nil
		} else if err == nil && n == 0 {
			err = io.EOF
		}
		r.b, r.n, r.err = nil, n, err
	}
	r.wait = func(fd uintptr) bool {
		r.b = r.buf.Acquire()
		if r.try(fd); r.n > 0 || r.err != nil {
			return true
		}
		r.buf.Release()
		return false
	}
	return r
}

// NewWriter returns a Writer, or nil if c is not a *net.TCPConn.
func NewWriter(c net.Conn) *Writer {
	w := &Writer{raw: rawConn(c)}
	if w.raw == nil {
		return nil
	}
	w.try = func(fd uintptr) bool {
		n, err := transfer(write, fd, w.b)
		for err == syscall.EINTR {
			n, err = transfer(write, fd, w.b)
		}
		if err == syscall.EAGAIN {
			err = nil
		}
		w.n, w.err = n, err
		return true
	}
	return w
}

// Alive reports whether c is open at both ends. It consumes no data.
func Alive(c *net.TCPConn) bool {
	alive := false
	if raw := rawConn(c); raw != nil {
		raw.Control(func(fd uintptr) { alive = !peerClosed(fd) })
	}
	return alive
}

// OpenFiles returns how many files, at least, were open before c was, and how
// many the process may open. The system gave c the lowest free descriptor.
func OpenFiles(c net.Conn) (open, limit uint64, ok bool) {
	var r syscall.Rlimit
	raw := rawConn(c)
	if raw == nil || syscall.Getrlimit(syscall.RLIMIT_NOFILE, &r) != nil {
		return 0, 0, false
	}
	err := raw.Control(func(fd uintptr) { open = uint64(fd) })
	return open, uint64(r.Cur), err == nil
}

// SetBacklog sets how many connections may wait for ln to accept them.
func SetBacklog(ln *net.TCPListener, n int) error {
	raw, err := ln.SyscallConn()
	if err != nil {
		return err
	}
	var failed error
	if err := raw.Control(func(fd uintptr) { failed = syscall.Listen(int(fd), n) }); err != nil {
		return err
	}
	return failed
}
