// SPDX-License-Identifier: Apache-2.0

// Package sock has the operations on TCP sockets that package net lacks: reads
// and writes that do not block, and a read that waits without a buffer. They
// need a Unix system. Elsewhere NewReader and NewWriter return nil.
package sock

import (
	"io"
	"net"
	"syscall"
)

// maxRaw bounds the bytes of a system call that bypasses the scheduler, because a
// garbage collection has to wait for its end.
const maxRaw = 64 << 10

// Buffer supplies the memory for Reader.Fill.
type Buffer interface {
	// Acquire returns the memory to read into.
	Acquire() []byte
	// Release is called before Fill waits. The memory holds no data.
	Release()
}

// Reader reads from a socket, for one goroutine at a time.
type Reader struct {
	raw syscall.RawConn
	// The callbacks for raw are made once, so that a read does not allocate.
	// The fields below them are their arguments and results.
	try  func(fd uintptr)
	wait func(fd uintptr) bool
	buf  Buffer
	b    []byte
	n    int
	err  error
}

// Try reads what has arrived into b, which must not be empty. It returns 0, nil
// if nothing has arrived. It does not block, and it ignores the read deadline.
func (r *Reader) Try(b []byte) (int, error) {
	r.b = b
	if err := r.raw.Control(r.try); err != nil {
		return 0, err
	}
	return r.n, r.err
}

// Fill reads at least one byte into buf. It waits until the read deadline.
func (r *Reader) Fill(buf Buffer) (int, error) {
	r.buf = buf
	if err := r.raw.Read(r.wait); err != nil {
		return 0, err
	}
	return r.n, r.err
}

// Control calls f with the socket's descriptor, which stays open during the
// call. Any goroutine may call it.
func (r *Reader) Control(f func(fd uintptr)) error { return r.raw.Control(f) }

// Stream returns a reader that behaves like c, with cheaper system calls if c is a
// *net.TCPConn.
func Stream(c net.Conn) io.Reader {
	if r := NewReader(c); r != nil {
		return &stream{r: r}
	}
	return c
}

// stream is the Buffer of its own reads.
type stream struct {
	r *Reader
	b []byte
}

func (s *stream) Acquire() []byte { return s.b }
func (s *stream) Release()        {}

func (s *stream) Read(b []byte) (n int, err error) {
	if s.b = b[:min(len(b), maxRaw)]; len(b) > 0 {
		n, err = s.r.Fill(s)
	}
	s.b = nil
	return n, err
}

// Writer writes to a socket, for one goroutine at a time.
type Writer struct {
	raw syscall.RawConn
	try func(fd uintptr) bool // as in Reader
	b   []byte
	n   int
	err error
}

// Try writes as much of b as the socket has room for. It does not block.
func (w *Writer) Try(b []byte) (int, error) {
	w.b = b
	err := w.raw.Write(w.try)
	w.b = nil
	if err != nil {
		return 0, err
	}
	return w.n, w.err
}
