// SPDX-License-Identifier: Apache-2.0

package proto_test

import (
	"bytes"
	"fmt"
	"hash/adler32"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"paddock/jute"
	"paddock/proto"
)

// An example is a fenced block in docs/protocol that is marked "wire KIND
// RECORD...". Each line has the bytes, the name and the value of one field.
type example struct {
	kind    string // "client" or "server" for a frame, "log" for a log entry, or "packet"
	records []string
	fields  []field
}

var (
	exampleBlock = regexp.MustCompile("```wire (\\w+) (.*)\n([^`]*)```")
	exampleLine  = regexp.MustCompile(`^([0-9a-f ]+)  (\w+) = (.*?) *(#.*)?\n`)
)

// docExamples parses the examples of some pages and checks each line by itself.
func docExamples(t *testing.T, pages string) (examples []example) {
	t.Helper()
	text := readAll(t, pages)
	for _, block := range exampleBlock.FindAllStringSubmatch(text, -1) {
		e := example{kind: block[1], records: strings.Fields(block[2])}
		for line := range strings.Lines(strings.ReplaceAll(block[3], "\n\n", "\n")) {
			m := exampleLine.FindStringSubmatch(line)
			if m == nil || !hasValue(docHex(t, m[1]), m[3]) {
				t.Fatalf("bytes and value do not match: %s", line)
			}
			e.fields = append(e.fields, field{m[2], docHex(t, m[1])})
		}
		examples = append(examples, e)
	}
	if n := strings.Count(text, "```wire"); n == 0 || n != len(examples) {
		t.Fatalf("parsed %d of %d examples", len(examples), n)
	}
	return examples
}

// hasValue reports whether b is the encoding of value.
func hasValue(b []byte, value string) bool {
	if n, err := strconv.ParseInt(value, 0, 8*len(b)); err == nil {
		return bytes.HasSuffix(bigEndian(n), b)
	}
	if s, err := strconv.Unquote(value); err == nil {
		return bytes.Equal(b, withLength([]byte(s)))
	}
	words := map[string]string{"false": "\x00", "true": "\x01", "null": "\xff\xff\xff\xff"}
	return string(b) == words[value] || value == fmt.Sprint(len(b)-4, " bytes")
}

// TestDocExamples decodes each example and compares the result with its lines.
func TestDocExamples(t *testing.T) {
	for _, e := range docExamples(t, docPages) {
		b := join(e.fields)
		var want []field
		switch e.kind {
		case "log":
			b = b[12 : len(b)-1]
			txn, err := proto.DecodeTxn(b)
			if err != nil {
				t.Fatal(err)
			}
			want = slices.Concat(
				[]field{{"checksum", bigEndian(int64(adler32.Checksum(b)))}, {"length", bigEndian(int32(len(b)))}},
				flatten("", reflect.ValueOf(txn)),
				[]field{{"end", []byte("B")}})
		case "packet":
			want = decodeFields(t, b, e.records)
		default:
			want = append([]field{{"length", bigEndian(int32(len(b) - 4))}}, decodeFields(t, b[4:], e.records)...)
		}
		same := func(a, b field) bool { return strings.EqualFold(a.name, b.name) && bytes.Equal(a.bytes, b.bytes) }
		if !slices.EqualFunc(e.fields, want, same) {
			t.Errorf("%s %s:\n got %v\nwant %v", e.kind, e.records, e.fields, want)
		}
	}
}

// decodeFields decodes b, which must hold exactly the named records.
func decodeFields(t *testing.T, b []byte, records []string) (fields []field) {
	t.Helper()
	c := jute.Decoder(b)
	for _, name := range records {
		r := newRecord(t, name).(jute.Record)
		r.Fields(&c)
		fields = append(fields, flatten("", reflect.ValueOf(r))...)
	}
	if c.Err() != nil || len(c.Rest()) > 0 {
		t.Fatalf("%x as %s: error %v, %d bytes left", b, records, c.Err(), len(c.Rest()))
	}
	return fields
}
