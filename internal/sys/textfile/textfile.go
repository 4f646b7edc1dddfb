// SPDX-License-Identifier: Apache-2.0

// Package textfile knows the encodings in which people save text. Windows PowerShell writes UTF-16, and
// Windows's editors put a byte order mark before UTF-8.
//
// A file that only paddock reads is decoded, by NewReader or Read. A file that Apache's programs read too
// is refused by Check, because they would not understand it. No other bytes are changed or refused.
package textfile

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"unicode/utf16"
	"unicode/utf8"
)

// BOM is the byte order mark of UTF-8.
const BOM = "\ufeff"

// Each error continues a sentence that begins with the file's name.
var (
	errUTF16   = errors.New("is in UTF-16: save it as ASCII or UTF-8")
	errUTF32   = errors.New("is in UTF-32: save it as ASCII or UTF-8")
	errDamaged = errors.New("begins as UTF-16, but is cut off or continues in another encoding: save it as UTF-8")
)

// Check returns an error that names the encoding if data is in UTF-16 or UTF-32.
func Check(data []byte) error {
	switch {
	case isUTF32(data):
		return errUTF32
	case utf16Order(data) != nil:
		return errUTF16
	}
	return nil
}

// Read returns the text of a file, as NewReader decodes it. It has the size limit of ReadRaw.
func Read(name string) ([]byte, error) {
	data, err := ReadRaw(name)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(NewReader(bytes.NewReader(data)))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}

// NewReader returns the text of r without a byte order mark, and turns UTF-16 into UTF-8.
// It hands over the characters that have arrived, so r may be a pipe whose writer waits for an answer.
func NewReader(r io.Reader) io.Reader { return &reader{in: bufio.NewReader(r)} }

type reader struct {
	in      *bufio.Reader
	begun   bool
	order   binary.ByteOrder // nil unless the text is in UTF-16
	decoded bytes.Buffer
	err     error // follows what is decoded
}

func (r *reader) Read(p []byte) (int, error) {
	if !r.begun {
		r.begun = true
		r.err = r.begin()
	}
	if r.order == nil && r.err == nil {
		return r.in.Read(p)
	}
	for r.err == nil && r.decoded.Len() < len(p) {
		if r.decoded.Len() > 0 && r.in.Buffered() < 2 {
			break
		}
		r.err = r.decodeRune()
	}
	if r.decoded.Len() == 0 {
		return 0, r.err
	}
	return r.decoded.Read(p)
}

// begin finds the encoding, and skips its mark.
func (r *reader) begin() error {
	head, err := r.in.Peek(2)
	if err == nil && (head[0] >= utf8.RuneSelf || bytes.IndexByte(head, 0) >= 0) {
		head, err = r.in.Peek(4)
	}
	if err != nil && err != io.EOF {
		return err
	}
	r.order = utf16Order(head)
	switch {
	case isUTF32(head):
		return errUTF32
	case r.order != nil && r.order.Uint16(head) == '\ufeff':
		r.in.Discard(2)
	case bytes.HasPrefix(head, []byte(BOM)):
		r.in.Discard(len(BOM))
	}
	return nil
}

// decodeRune fails where other decoders put U+FFFD, which would be stored in place of the user's text.
func (r *reader) decodeRune() error {
	char, err := r.unit()
	if err != nil {
		return err
	}
	if utf16.IsSurrogate(char) {
		second, err := r.unit()
		if err != nil && err != io.EOF {
			return err
		}
		char = utf16.DecodeRune(char, second)
		if char == utf8.RuneError {
			return errDamaged
		}
	}
	r.decoded.WriteRune(char)
	return nil
}

func (r *reader) unit() (rune, error) {
	pair, err := r.in.Peek(2)
	if err == io.EOF && len(pair) == 1 {
		return 0, errDamaged
	}
	if err != nil {
		return 0, err
	}
	unit := r.order.Uint16(pair)
	r.in.Discard(2)
	return rune(unit), nil
}

// utf16Order returns nil unless data begins with a byte order mark or an ASCII character in UTF-16.
func utf16Order(data []byte) binary.ByteOrder {
	switch {
	case len(data) < 2:
		return nil
	case data[0] == 0xff && data[1] == 0xfe, data[0] != 0 && data[1] == 0:
		return binary.LittleEndian
	case data[0] == 0xfe && data[1] == 0xff, data[0] == 0 && data[1] != 0:
		return binary.BigEndian
	}
	return nil
}

func isUTF32(data []byte) bool {
	return bytes.HasPrefix(data, []byte("\xff\xfe\x00\x00")) || bytes.HasPrefix(data, []byte("\x00\x00\xfe\xff"))
}
