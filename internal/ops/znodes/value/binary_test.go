// SPDX-License-Identifier: Apache-2.0

package value

import "testing"

var binaries = map[string]struct{ data, want string }{
	"a Java string":          {"\xac\xed\x00\x05t\x00\x0ea\xc3\xbc\xe4\xb8\xad\xed\xa0\xbd\xed\xb8\x80\xc0\x80", "a serialized Java string: aü中😀\x00"},
	"a long Java string":     {"\xac\xed\x00\x05|\x00\x00\x00\x00\x00\x00\x00\x02on", "a serialized Java string: on"},
	"a cut Java string":      {"\xac\xed\x00\x05t\x00\x03on", ""},
	"half a Java character":  {"\xac\xed\x00\x05t\x00\x02\xe4\xb8", ""},
	"another Java object":    {"\xac\xed\x00\x05sr\x00\x01A", ""},
	"HBase's master":         {"\xff\x00\x00\x00\x02idPBUF\x0a\x08\x0a\x03hb1\x10\x80\x7d\x10\x00", "HBase's Protocol Buffers: 1: {\n  1: \"hb1\"\n  2: 16000\n}\n2: 0\n"},
	"HBase without a header": {"PBUF\x08\x01", "HBase's Protocol Buffers: 1: 1\n"},
	"a header too long":      {"\xff\xff\xff\xff\xffPBUF\x08\x01", ""},
	"fixed numbers, bytes":   {"\x0d\x01\x00\x00\x00\x12\x02\x00\xff", "Protocol Buffers: 1: 0x00000001\n2: \"\\x00\\xff\"\n"},
	"a cut message":          {"\x0a\x08\x00", ""},
	"a counter":              {"\x00\x00\x00\x2a", ""},
}

func TestBinaryValuesAreDecoded(t *testing.T) {
	for name, tt := range binaries {
		got := ""
		if d := Open([]byte(tt.data), View{}).Show().Decoded; d != nil {
			got = d.Encoding + ": "
			for _, token := range d.Tokens {
				got += token.Text
			}
		}
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func FuzzDecodeBinary(f *testing.F) {
	for _, tt := range binaries {
		f.Add([]byte(tt.data))
	}
	f.Fuzz(func(t *testing.T, data []byte) { decodeBinary(data) })
}
