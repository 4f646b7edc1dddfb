// SPDX-License-Identifier: Apache-2.0

package value

import "testing"

func TestTakeBackRepeatsNoKey(t *testing.T) {
	const conflict = ""
	for _, c := range []struct{ before, after, present, want string }{
		{"port=1\na=1\nb=1\n", "a=1\nb=1\n", "a=1\nb=1\nport = 2\n", conflict},
		{"port=1\na=1\nb=1\n", "a=1\nb=1\n", "a=1\nb=1\nc=2\n", "port=1\na=1\nb=1\nc=2\n"},
		{"[s]\na=1\nport=1\nb=1\n", "[s]\na=1\nb=1\n", "[t]\na=1\nb=1\nport=2\n", conflict},
		{"\xb6\xcb=1\na=1\nb=1\n", "a=1\nb=1\n", "a=1\nb=1\n\xb6\xcb=2\n", conflict}, // a key in GBK
		{"zk://a\nx\ny\n", "x\ny\n", "x\ny\nzk://b\n", "zk://a\nx\ny\nzk://b\n"},
	} {
		got, _ := TakeBack("app", []byte(c.before), []byte(c.after), []byte(c.present))
		if string(got) != c.want {
			t.Errorf("%q: got %q, want %q", c.present, got, c.want)
		}
	}
}

func TestTakeBackKeepsTheCharacterSet(t *testing.T) {
	const conflict = ""
	for _, c := range []struct{ name, before, after, present, want string }{
		{"Latin-1", "n=M\xfcller\na=1\nb=1", "a=1\nb=1", "a=1\nb=2", "n=M\xfcller\na=1\nb=2"},
		{"GBK", "n=" + gbkHello + "\na=1\nb=1", "a=1\nb=1", "a=1\nb=2", "n=" + gbkHello + "\na=1\nb=2"},
		{"UTF-8", "n=Müller\na=1\nb=1", "a=1\nb=1", "a=1\nb=2", "n=Müller\na=1\nb=2"},
		{"a mixture", "n=M\xfcller\na=1\nb=1", "a=1\nb=1", "a=1\nb=Köln", conflict},
	} {
		got, _ := TakeBack("app", []byte(c.before), []byte(c.after), []byte(c.present))
		if string(got) != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
