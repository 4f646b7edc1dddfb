// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"
)

// FuzzSplit checks that the frames do not depend on how the bytes arrive.
func FuzzSplit(f *testing.F) {
	const good = "\x00\x00\x00\x02ab\x00\x00\x00\x00\x00\x00\x00\x0812345678"
	for step := range uint8(30) {
		for _, tail := range []string{"", "\x00\x00", "\x00\x00\x00\x03a", "\x00\x00\x00\x09", "\xff\xff\xff\xffa"} {
			f.Add([]byte(good+tail), step)
		}
	}
	f.Fuzz(func(t *testing.T, stream []byte, step uint8) {
		in := input{limit: 8}
		end, ends, bad := 0, map[int]bool{0: true}, false
		for end+4 <= len(stream) {
			n := binary.BigEndian.Uint32(stream[end:])
			if bad = n > 8; bad || end+4+int(n) > len(stream) {
				break
			}
			end += 4 + int(n)
			ends[end] = true
		}
		var got, frames []byte
		var err error
		for chunk := range slices.Chunk(bytes.Clone(stream), 1+int(step)) {
			for data := chunk; len(data) > 0 && err == nil; {
				frames, data, err = in.split(data)
				if got = append(got, frames...); !ends[len(got)] {
					t.Fatalf("%x does not end with a frame", got)
				}
			}
			clear(chunk) // the buffer is reused
		}
		if !bytes.Equal(got, stream[:end]) || (err != nil) != bad || !bad && !bytes.Equal(in.partial, stream[end:]) {
			t.Errorf("%x gave the frames %x, the partial frame %x and %v", stream, got, in.partial, err)
		}
	})
}
