// SPDX-License-Identifier: Apache-2.0

// Package jute encodes and decodes ZooKeeper's records. The format has big-endian
// integers, length-prefixed strings and buffers, and counted vectors, without
// tags or padding. See docs/protocol/client.md#encoding.
//
// A record lists its fields in one method, which serves to encode it, decode it
// and compute its size:
//
//	func (r *SetData) Fields(c *jute.Coder) {
//		c.String(&r.Path)
//		c.Buffer(&r.Data)
//		c.Int(&r.Version)
//	}
//
// A decoder keeps its first error and reads nothing after it. It checks each
// length against the remaining input before it allocates.
//
// Null (length -1) and empty (length 0) are different values. A nil slice is
// null. For strings, see [Null] and [IsNull].
package jute

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unsafe"
)

// Record is anything that declares its fields to a Coder.
type Record interface {
	Fields(*Coder)
}

// ErrShort means that the input ended before the last field of a record.
var ErrShort = errors.New("jute: record ends early")

// A LengthError describes an invalid length or count: one that is below -1, above
// the limit, or too large for the remaining input.
type LengthError struct {
	What   string // "buffer", "string" or "vector"
	Length int
	Offset int // of the length field, from the start of the input
}

func (e *LengthError) Error() string {
	return fmt.Sprintf("jute: unreasonable %s length %d at offset %d", e.What, e.Length, e.Offset)
}

// nullString represents a null string. IsNull compares the address of its bytes,
// so no text from a client can be mistaken for it. It is built at run time
// because the linker may merge equal literals.
var nullString = string([]byte("\x00null"))

// Null returns the null string, which is encoded as length -1.
func Null() string { return nullString }

// IsNull reports whether s is the null string. Use it instead of ==, since an
// ordinary string can have the same bytes.
func IsNull(s string) bool {
	return len(s) == len(nullString) && unsafe.StringData(s) == unsafe.StringData(nullString)
}

type direction uint8

const (
	decoding direction = iota
	encoding
	sizing
)

// A Coder decodes, encodes or measures the fields of a record. The zero value is
// a decoder with empty input.
type Coder struct {
	buf   []byte // decoding: the whole input; encoding: the output so far
	pos   int    // decoding: next byte to read; sizing: bytes counted
	max   int    // decoding: longest buffer or string accepted; 0 means no limit
	err   error
	dir   direction
	alias bool // decoded strings share the input's memory
	raw   bool // decoded strings are kept byte for byte
}

// Decoder returns a Coder that reads from b. Decoded buffers share b's memory.
// Decoded strings are copies, converted by [Normalize].
func Decoder(b []byte) Coder { return Coder{buf: b} }

// AliasDecoder is like [Decoder], but strings may share b's memory too. The
// caller must not modify b while they are in use.
func AliasDecoder(b []byte) Coder { return Coder{buf: b, alias: true} }

// RawDecoder is like [Decoder], but does not normalise strings. Use it for text
// that a server has already normalised, such as the text in its files.
func RawDecoder(b []byte) Coder { return Coder{buf: b, raw: true} }

// RawAliasDecoder is like [RawDecoder], but strings share b's memory too. The
// caller must not modify b while they are in use.
func RawAliasDecoder(b []byte) Coder { return Coder{buf: b, alias: true, raw: true} }

// Encoder returns a Coder that appends to b.
func Encoder(b []byte) Coder { return Coder{buf: b, dir: encoding} }

// Limit sets the largest length of a buffer or string that a decoder accepts.
func (c *Coder) Limit(bytes int) { c.max = bytes }

// Decoding reports whether c is a decoder.
func (c *Coder) Decoding() bool { return c.dir == decoding }

// Bytes returns an encoder's output, appended to the slice given to [Encoder].
func (c *Coder) Bytes() []byte { return c.buf }

// Rest returns what a decoder has not read yet.
func (c *Coder) Rest() []byte { return c.buf[c.pos:] }

// Pos returns the number of bytes that a decoder has read.
func (c *Coder) Pos() int { return c.pos }

// Err returns the first error.
func (c *Coder) Err() error { return c.err }

// Fail records err as the Coder's error unless it has one.
func (c *Coder) Fail(err error) {
	if c.err == nil {
		c.err = err
	}
}

// Marshal returns the encoding of r.
func Marshal(r Record) []byte { return Append(nil, r) }

// Append appends the encoding of r to b and returns the extended slice.
func Append(b []byte, r Record) []byte {
	c := Encoder(b)
	r.Fields(&c)
	return c.buf
}

// Size returns the length of the encoding of r.
func Size(r Record) int {
	c := Coder{dir: sizing}
	r.Fields(&c)
	return c.pos
}

// Unmarshal decodes b into r. Like Apache's server, it ignores any bytes after
// the record.
func Unmarshal(b []byte, r Record) error {
	c := Decoder(b)
	r.Fields(&c)
	return c.err
}

// take returns the next n bytes of the input, or nil with an error set.
func (c *Coder) take(n int) []byte {
	if c.err != nil {
		return nil
	}
	if len(c.buf)-c.pos < n {
		c.err = ErrShort
		return nil
	}
	b := c.buf[c.pos : c.pos+n : c.pos+n]
	c.pos += n
	return b
}

// Int encodes or decodes a 4-byte integer.
func (c *Coder) Int(v *int32) {
	switch c.dir {
	case encoding:
		c.buf = binary.BigEndian.AppendUint32(c.buf, uint32(*v))
	case sizing:
		c.pos += 4
	default:
		if b := c.take(4); b != nil {
			*v = int32(binary.BigEndian.Uint32(b))
		}
	}
}

// Long encodes or decodes an 8-byte integer.
func (c *Coder) Long(v *int64) {
	switch c.dir {
	case encoding:
		c.buf = binary.BigEndian.AppendUint64(c.buf, uint64(*v))
	case sizing:
		c.pos += 8
	default:
		if b := c.take(8); b != nil {
			*v = int64(binary.BigEndian.Uint64(b))
		}
	}
}

// Bool encodes or decodes one byte. Any value but 0 decodes as true.
func (c *Coder) Bool(v *bool) {
	switch c.dir {
	case encoding:
		var x byte
		if *v {
			x = 1
		}
		c.buf = append(c.buf, x)
	case sizing:
		c.pos++
	default:
		if b := c.take(1); b != nil {
			*v = b[0] != 0
		}
	}
}

// Byte encodes or decodes one byte.
func (c *Coder) Byte(v *byte) {
	switch c.dir {
	case encoding:
		c.buf = append(c.buf, *v)
	case sizing:
		c.pos++
	default:
		if b := c.take(1); b != nil {
			*v = b[0]
		}
	}
}

// length reads the length of a buffer or string; -1 is null.
func (c *Coder) length(what string) int {
	at := c.pos
	b := c.take(4)
	if b == nil {
		return 0
	}
	n := int(int32(binary.BigEndian.Uint32(b)))
	if n < -1 || c.max > 0 && n > c.max {
		c.err = &LengthError{what, n, at}
		return 0
	}
	if n > len(c.buf)-c.pos {
		c.err = ErrShort
		return 0
	}
	return n
}

// Buffer encodes or decodes a length and that many bytes. A nil slice is null. A
// decoded buffer shares the input's memory.
func (c *Coder) Buffer(v *[]byte) {
	switch c.dir {
	case encoding:
		if *v == nil {
			c.buf = append(c.buf, 0xff, 0xff, 0xff, 0xff)
			return
		}
		c.buf = binary.BigEndian.AppendUint32(c.buf, uint32(len(*v)))
		c.buf = append(c.buf, *v...)
	case sizing:
		c.pos += 4 + len(*v)
	default:
		n := c.length("buffer")
		if c.err != nil {
			return
		}
		if n < 0 {
			*v = nil
			return
		}
		*v = c.take(n)
	}
}

// Nested encodes or decodes r inside a buffer. A decoder ignores any bytes of the
// buffer after the record.
func (c *Coder) Nested(r Record) {
	switch c.dir {
	case encoding:
		at := len(c.buf)
		c.buf = append(c.buf, 0, 0, 0, 0)
		r.Fields(c)
		binary.BigEndian.PutUint32(c.buf[at:], uint32(len(c.buf)-at-4))
	case sizing:
		c.pos += 4
		r.Fields(c)
	default:
		n := max(0, c.length("buffer"))
		if c.err != nil {
			return
		}
		whole, end := c.buf, c.pos+n
		c.buf = whole[:end]
		r.Fields(c)
		c.buf, c.pos = whole, end
	}
}

// String encodes or decodes a length and that many bytes of text. A null string
// decodes to the value of [Null].
func (c *Coder) String(v *string) {
	switch c.dir {
	case encoding:
		s := *v
		if IsNull(s) {
			c.buf = append(c.buf, 0xff, 0xff, 0xff, 0xff)
			return
		}
		c.buf = binary.BigEndian.AppendUint32(c.buf, uint32(len(s)))
		c.buf = append(c.buf, s...)
	case sizing:
		c.pos += 4
		if !IsNull(*v) {
			c.pos += len(*v)
		}
	default:
		n := c.length("string")
		if c.err != nil {
			return
		}
		if n < 0 {
			*v = nullString
			return
		}
		b := c.take(n)
		switch {
		case !c.raw && !isASCII(b):
			*v = Normalize(b)
		case c.alias:
			*v = unsafe.String(unsafe.SliceData(b), len(b))
		default:
			*v = string(b)
		}
	}
}

// Count encodes or decodes the count of a vector whose items take at least
// minItem bytes each. It returns the number of items and whether the vector is
// null. An encoder writes n and null; a decoder ignores them.
func (c *Coder) Count(n int, null bool, minItem int) (int, bool) {
	switch c.dir {
	case encoding:
		x := uint32(n)
		if null {
			x = 0xffffffff
		}
		c.buf = binary.BigEndian.AppendUint32(c.buf, x)
		return n, null
	case sizing:
		c.pos += 4
		return n, null
	}
	at := c.pos
	b := c.take(4)
	if b == nil {
		return 0, true
	}
	k := int(int32(binary.BigEndian.Uint32(b)))
	if k < 0 {
		return 0, k == -1 // any other negative count reads as empty
	}
	if k > (len(c.buf)-c.pos)/minItem {
		c.err = &LengthError{"vector", k, at}
		return 0, true
	}
	return k, false
}

// Vector encodes or decodes a count and that many items. A nil slice is null.
// minItem is the smallest size of an item in bytes, and limits how much memory a
// false count can allocate.
func Vector[T any](c *Coder, v *[]T, minItem int, item func(*Coder, *T)) {
	n, null := c.Count(len(*v), *v == nil, minItem)
	if c.dir == decoding {
		*v = nil
		if c.err != nil || null {
			return
		}
		*v = make([]T, n)
	}
	for i := range *v {
		item(c, &(*v)[i])
		if c.err != nil {
			return
		}
	}
}

// Strings encodes or decodes a vector of strings.
func (c *Coder) Strings(v *[]string) { Vector(c, v, 4, (*Coder).String) }
