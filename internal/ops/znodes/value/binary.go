// SPDX-License-Identifier: Apache-2.0

package value

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"

	"paddock/internal/ops/znodes/subtree"
)

// Decoded is a reading of binary data. It cannot be edited.
type Decoded struct {
	Encoding string  `json:"encoding"` // in words
	Tokens   []Token `json:"tokens"`
}

// decodeBinary returns nil unless data is in an encoding that applications commonly store in znodes.
func decodeBinary(data []byte) *Decoded {
	if text, ok := javaString(data); ok {
		return &Decoded{"a serialized Java string", []Token{{"string", text}}}
	}
	encoding := "Protocol Buffers"
	if message, ok := bytes.CutPrefix(withoutHBaseHeader(data), []byte("PBUF")); ok {
		data, encoding = message, "HBase's Protocol Buffers"
	}
	if tokens, ok := protobufFields(nil, data, 0); ok && len(tokens) > 0 {
		return &Decoded{encoding, tokens}
	}
	return nil
}

// javaString reads a stream of ObjectOutputStream that has one string. That is what zkclient writes by default.
func javaString(data []byte) (string, bool) {
	const magic = "\xac\xed\x00\x05"
	var size uint64
	switch {
	case len(data) >= 7 && bytes.HasPrefix(data, []byte(magic+"t")):
		size, data = uint64(binary.BigEndian.Uint16(data[5:])), data[7:]
	case len(data) >= 13 && bytes.HasPrefix(data, []byte(magic+"|")):
		size, data = binary.BigEndian.Uint64(data[5:]), data[13:]
	default:
		return "", false
	}
	if size != uint64(len(data)) {
		return "", false
	}
	// Java's modified UTF-8 encodes each unit of UTF-16 by itself, and the unit 0 in two bytes.
	var units []uint16
	for len(data) > 0 {
		switch first := uint16(data[0]); {
		case first < 0x80:
			units, data = append(units, first), data[1:]
		case first&0xe0 == 0xc0 && len(data) >= 2:
			units, data = append(units, first&0x1f<<6|uint16(data[1]&0x3f)), data[2:]
		case first&0xf0 == 0xe0 && len(data) >= 3:
			units, data = append(units, first<<12|uint16(data[1]&0x3f)<<6|uint16(data[2]&0x3f)), data[3:]
		default:
			return "", false
		}
	}
	return string(utf16.Decode(units)), true
}

// withoutHBaseHeader takes off what HBase may write before a value: the byte 0xff, a length, and an id of the writer.
func withoutHBaseHeader(data []byte) []byte {
	if len(data) < 5 || data[0] != 0xff {
		return data
	}
	size := binary.BigEndian.Uint32(data[1:])
	if uint64(size) > uint64(len(data)-5) {
		return data
	}
	return data[5+size:]
}

// protobufFields appends a line for each field of a message, and reports whether all of it is valid. The encoding has
// no names and no types: a field has its number, and bytes count as text, else as a message, else stay bytes.
func protobufFields(tokens []Token, message []byte, depth int) ([]Token, bool) {
	indent := strings.Repeat("  ", depth)
	for len(message) > 0 {
		number, kind, size := protowire.ConsumeField(message)
		if size < 0 || depth > maxDepth {
			return nil, false
		}
		_, _, tagSize := protowire.ConsumeTag(message)
		field := message[tagSize:size]
		message = message[size:]
		tokens = append(add(tokens, "plain", indent), Token{"key", fmt.Sprint(number)}, Token{"plain", ": "})
		switch kind {
		case protowire.VarintType:
			n, _ := protowire.ConsumeVarint(field)
			tokens = add(tokens, "number", fmt.Sprint(int64(n)))
		case protowire.Fixed32Type:
			tokens = add(tokens, "number", fmt.Sprintf("%#08x", binary.LittleEndian.Uint32(field)))
		case protowire.Fixed64Type:
			tokens = add(tokens, "number", fmt.Sprintf("%#016x", binary.LittleEndian.Uint64(field)))
		case protowire.BytesType:
			content, _ := protowire.ConsumeBytes(field)
			tokens = protobufBytes(tokens, content, depth)
		default: // groups are obsolete, so this is other data
			return nil, false
		}
		tokens = add(tokens, "plain", "\n")
	}
	return tokens, true
}

func protobufBytes(tokens []Token, content []byte, depth int) []Token {
	// A message whose field 1 has bytes begins with a line feed, and the rest of it may look like text.
	isText := utf8.Valid(content) && subtree.IsText(content) && !bytes.HasPrefix(content, []byte("\n"))
	if !isText {
		if inner, ok := protobufFields(nil, content, depth+1); ok {
			tokens = append(add(tokens, "plain", "{\n"), inner...)
			return add(tokens, "plain", strings.Repeat("  ", depth)+"}")
		}
	}
	return add(tokens, "string", strconv.Quote(string(content)))
}
