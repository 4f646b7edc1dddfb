// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"github.com/klauspost/compress/snappy"
)

const (
	extGzip   = ".gz"
	extSnappy = ".snappy"
)

var (
	gzipMagic   = []byte{0x1f, 0x8b}
	snappyMagic = []byte("\x82SNAPPY\x00")
)

// extension returns the file name extension for a compression method.
func extension(method string) string {
	if method == "" {
		return ""
	}
	return "." + method
}

// decompress returns a reader that decompresses r according to the extension of name. It
// does not buffer the output.
func decompress(r io.Reader, name string) (io.Reader, error) {
	switch filepath.Ext(name) {
	case extGzip:
		return gzip.NewReader(bufio.NewReaderSize(r, scanBuffer))
	case extSnappy:
		return newSnappyReader(bufio.NewReaderSize(r, scanBuffer))
	}
	return r, nil
}

// compress returns a writer of the method's container around w; closing it
// does not close w.
func compress(w io.Writer, method string) (io.WriteCloser, error) {
	switch method {
	case "gz":
		return gzip.NewWriterLevel(w, gzip.BestSpeed)
	case "snappy":
		return newSnappyWriter(w)
	}
	return nopCloser{w}, nil
}

type nopCloser struct{ io.Writer }

func (nopCloser) Close() error { return nil }

// The container of snappy-java: 8 bytes of magic, version 1, compatible
// version 1, then blocks, each preceded by its compressed length
// (docs/protocol/storage-format.md#compression). It is not the official framing format.
const (
	snappyHeaderSize = 16
	snappyBlock      = 32 << 10 // plain bytes of a block, as snappy-java writes them
	snappyBlockMax   = 64 << 20 // largest block accepted when reading
)

type snappyReader struct {
	r          io.Reader
	compressed bytes.Buffer
	plain      []byte // the rest of the current block
	block      []byte // its memory
}

func newSnappyReader(r io.Reader) (io.Reader, error) {
	head := make([]byte, snappyHeaderSize)
	if _, err := io.ReadFull(r, head); err != nil {
		return nil, err
	}
	if string(head[:len(snappyMagic)]) != string(snappyMagic) {
		return nil, fmt.Errorf("no snappy header: %x", head[:len(snappyMagic)])
	}
	return &snappyReader{r: r}, nil
}

func (s *snappyReader) Read(p []byte) (int, error) {
	for len(s.plain) == 0 {
		if err := s.next(); err != nil {
			return 0, err
		}
	}
	n := copy(p, s.plain)
	s.plain = s.plain[n:]
	return n, nil
}

func (s *snappyReader) next() error {
	var head [4]byte
	if _, err := io.ReadFull(s.r, head[:]); err != nil {
		return err // io.EOF between blocks is the end
	}
	n := int(int32(binary.BigEndian.Uint32(head[:])))
	if n <= 0 || n > snappyBlockMax {
		return fmt.Errorf("unreasonable snappy block of %d bytes", n)
	}
	s.compressed.Reset() // it grows only as data arrives
	if k, err := s.compressed.ReadFrom(io.LimitReader(s.r, int64(n))); err != nil || k < int64(n) {
		return cmp.Or(err, io.ErrUnexpectedEOF)
	}
	size, err := snappy.DecodedLen(s.compressed.Bytes())
	if err != nil {
		return err
	}
	// Snappy expands a block by a factor of about 22 at most.
	if size > snappyBlockMax || size > 64*n+64 {
		return fmt.Errorf("snappy block claims %d bytes", size)
	}
	s.block, err = snappy.Decode(s.block[:cap(s.block)], s.compressed.Bytes())
	s.plain = s.block
	return err
}

// snappyWriter gathers small writes into blocks.
type snappyWriter struct{ *bufio.Writer }

func (s snappyWriter) Close() error { return s.Flush() }

func newSnappyWriter(w io.Writer) (io.WriteCloser, error) {
	_, err := w.Write(slices.Concat(snappyMagic, []byte{0, 0, 0, 1, 0, 0, 0, 1}))
	return snappyWriter{bufio.NewWriterSize(snappyBlocks{w, make([]byte, 4+snappy.MaxEncodedLen(snappyBlock))}, snappyBlock)}, err
}

// snappyBlocks compresses each write at once.
type snappyBlocks struct {
	w   io.Writer
	out []byte
}

func (s snappyBlocks) Write(p []byte) (int, error) {
	for plain := range slices.Chunk(p, snappyBlock) {
		n := len(snappy.Encode(s.out[4:], plain))
		binary.BigEndian.PutUint32(s.out, uint32(n))
		if _, err := s.w.Write(s.out[:4+n]); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}
