// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"hash"
	"hash/adler32"
	"io"
)

// A scanner reads a stream through one buffer and returns slices of it. The buffer grows
// only as data arrives, so a corrupt length cannot cause a large allocation.
type scanner struct {
	r    io.Reader
	buf  []byte
	pos  int   // next unread byte
	end  int   // bytes of buf that are filled
	base int64 // offset of buf[0] in the stream
	err  error // of the last read; io.EOF at the end

	exact bool // do not read ahead

	sum    hash.Hash32 // running checksum of the bytes consumed; may be nil
	hashed int         // bytes of buf that sum has seen
}

const scanBuffer = 256 << 10

func newScanner(r io.Reader) *scanner { return &scanner{r: r, buf: make([]byte, scanBuffer)} }

// newFileScanner returns a scanner of the bytes of a file from offset up to size. A few bytes get a small buffer.
func newFileScanner(file io.ReaderAt, offset, size int64) *scanner {
	const least = 512 // the buffer grows by doubling, so it must not be empty
	rest := size - offset
	return &scanner{r: io.NewSectionReader(file, offset, rest), buf: make([]byte, min(max(rest, 0)+least, scanBuffer)), base: offset}
}

// newSummingScanner also keeps the Adler-32 of the bytes consumed.
func newSummingScanner(r io.Reader) *scanner {
	s := newScanner(r)
	s.sum = adler32.New()
	return s
}

// offset returns the stream position of the next unread byte.
func (s *scanner) offset() int64 { return s.base + int64(s.pos) }

// peek returns the next n bytes without consuming them, or fewer at the end of the stream.
// They are valid until the next call.
func (s *scanner) peek(n int) []byte {
	if s.end-s.pos < n {
		s.fill(n)
		n = min(n, s.end-s.pos)
	}
	return s.buf[s.pos : s.pos+n]
}

// skip consumes n bytes that peek has returned.
func (s *scanner) skip(n int) { s.pos += n }

// pass skips n bytes. It returns false if there are fewer.
func (s *scanner) pass(n int) bool {
	for n > 0 {
		k := len(s.peek(min(n, scanBuffer)))
		if k == 0 {
			return false
		}
		s.skip(k)
		n -= k
	}
	return true
}

// failure returns the read error, if any, other than the end of the stream.
func (s *scanner) failure() error {
	if errors.Is(s.err, io.EOF) || errors.Is(s.err, io.ErrUnexpectedEOF) {
		return nil
	}
	return s.err
}

// checksum returns the Adler-32 of the bytes consumed.
func (s *scanner) checksum() uint32 {
	s.hash()
	return s.sum.Sum32()
}

func (s *scanner) hash() {
	if s.sum != nil && s.pos > s.hashed {
		s.sum.Write(s.buf[s.hashed:s.pos])
		s.hashed = s.pos
	}
}

// fill tries to have n unread bytes in the buffer.
func (s *scanner) fill(n int) {
	if s.err != nil {
		return
	}
	s.hash()
	s.end = copy(s.buf, s.buf[s.pos:s.end])
	s.base += int64(s.pos)
	s.pos, s.hashed = 0, 0
	for s.end < n && s.err == nil {
		if s.end == len(s.buf) {
			s.buf = append(s.buf, make([]byte, len(s.buf))...)
		}
		to := len(s.buf)
		if s.exact {
			to = min(to, n)
		}
		var k int
		k, s.err = s.r.Read(s.buf[s.end:to])
		s.end += k
	}
}
