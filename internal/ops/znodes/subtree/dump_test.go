// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bytes"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"paddock/zk"
)

func document(znodes string) string { return `{"format":1,"root":"/a","znodes":[` + znodes + `]}` }

// encoding/json reports "unexpected EOF" or "unexpected end of JSON input", depending on the Go version.
const truncated = "unexpected "

var badFiles = []struct{ name, text, want string }{
	{"empty", " \n", "empty"},
	{"truncated", `{"format":1,"root":"/a","znodes":[{"path":"/a"}`, truncated},
	{"two documents", document("") + document(""), "text follows"},
	{"later format", `{"format":2}`, "must be 1"},
	{"no root", `{"format":1}`, "not a valid root"},
	{"misspelled field", document(`{"path":"/a","acls":[]}`), "unknown field"},
	{"number as data", document(`{"path":"/a"},{"path":"/a/b","data":5432}`), "entry 2 of"},
	{"missing comma", document(`{"path":"/a"}{"path":"/a/b"}`), "entry 2 of"},
	{"empty ACL", document(`{"path":"/a","acl":[]}`), "ACL is empty"},
	{"permission", document(`{"path":"/a","acl":[{"perms":"rx"}]}`), "permission 'x'"},
	{"both kinds of data", document(`{"path":"/a","data":"","dataBase64":"AA=="}`), "exclude"},
	{"Latin-1", document("{\"path\":\"/a\",\"data\":\"\xe4\"}"), "not UTF-8"},
	{"cut after a znode", `{"format":1,"root":"/a","znodes":[{"path":"/a"},`, truncated},
	{"cut before the last brace", `{"format":1,"root":"/a","znodes":[{"path":"/a"}]`, truncated},
	{"another tool's object", `{"/z":{"data":"x"}}`, "not a paddock export"},
	{"another tool's root", `{"root":{"children":[]}}`, "not a paddock export"},
	{"another tool's array", ` [{"path":"/z"}]`, "/parent=name=value"},
	{"JSON after a comment", "# exported\n" + document(`{"path":"/a"}`), "a JSON export must begin with"},
	{"JSON in a Markdown fence", "```json\n" + document(`{"path":"/a"}`), "a JSON export must begin with"},
	{"empty object", `{}`, "not a paddock export"},
	{"negative counter", document(`{"path":"/a","counter":-1}`), "negative"},
	{"counter too high", document(`{"path":"/a","counter":2147483648}`), "int32"},
	{"twice, far apart", document(`{"path":"/a/b"},{"path":"/a/c"},{"path":"/a/b"}`), "twice"},
	{"line after CR", "\r\n#\r/a=b", "line 3: expected"},
	{"outside", document(`{"path":"/ab"}`), "outside"},
	{"relative", "/a=..=x", "not a valid path"},
	{"two values", document(`{"path":"/a","data":"1","data":"2"}`), "key appears twice"},
	{"two ACLs", document(`{"path":"/a","acl":[{"perms":"r"}],"acl":[{"perms":"r"}]}`), "key appears twice"},
	{"misspelled field in an ACL", document(`{"path":"/a","acl":[{"perm":"r"}]}`), "unknown field"},
	{"listed without an ACL", document(`{"path":"/a","listed":true}`), "needs an ACL"},
	{"gzip", "\x1f\x8b\x08\x00", "compressed with gzip"},
	{"no value", "#\n/a=b", "line 2: expected"},
	{"root deleted", "-/", "cannot delete"},
	{"written and deleted", "/a=b=1\n-/a/b", "after writing it"},
}

func TestParseRefuses(t *testing.T) {
	for _, tc := range badFiles {
		if _, err := Parse(t.Context(), strings.NewReader(tc.text), 1<<20); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: got %v, want %q", tc.name, err, tc.want)
		}
	}
}

const zkuiFile = "\ufeff# a comment\r\n\r\n-/a/old\r\n/a=url=x?y=1\\nz \r\n/=top="

func znodesOf(t *testing.T, d *Dump) (all []Znode) {
	must(t, d.znodes.Each(func(z *Znode) error {
		all = append(all, *z)
		return nil
	}))
	return all
}

func TestParseZkui(t *testing.T) {
	want := []Znode{{Path: "/a/old", Line: 3, Delete: true}, {Path: "/a/url", Line: 4, Data: []byte("x?y=1\nz ")}, {Path: "/top", Line: 5, Data: []byte{}}}
	for _, end := range []string{"\r\n", "\n", "\r"} {
		d, err := Parse(t.Context(), iotest.OneByteReader(strings.NewReader(strings.ReplaceAll(zkuiFile, "\r\n", end))), 1<<20)
		if must(t, err); d.Root != "/" || !reflect.DeepEqual(znodesOf(t, d), want) {
			t.Errorf("%q: got %+v", end, znodesOf(t, d))
		}
	}
}

func TestBlanksInZkui(t *testing.T) {
	d, err := Parse(t.Context(), strings.NewReader("/a=k 1=v w\n/a=k2 =w\n/a =k3=w\n/a=k4=w\t\n"+strings.Repeat("-/b \n", 9)), 1<<20)
	must(t, err)
	for i, want := range map[int]string{0: `line 2: blanks at the end become part of a name in "/a/k2 "`, 1: "line 3:", 2: `the value of "/a/k4"`, 10: "2 more"} {
		if len(d.Warnings) != 11 || !strings.Contains(d.Warnings[i], want) {
			t.Errorf("warnings %q, want %q", d.Warnings, want)
		}
	}
}

func TestParseOfAStream(t *testing.T) {
	text := `{"znodes":[{"path":"/a/ä","data":"€😀"},{"path":"/a"}],"root":"/a","format":1}`
	d, err := Parse(t.Context(), iotest.OneByteReader(strings.NewReader(text)), 1<<20)
	if must(t, err); string(znodesOf(t, d)[1].Data) != "€😀" {
		t.Errorf("got %+v", znodesOf(t, d))
	}
	for _, text := range []string{text, "/a=b=1\n", "/a=b", "{"} {
		if _, err := Parse(t.Context(), io.MultiReader(strings.NewReader(text), iotest.ErrReader(io.ErrClosedPipe)), 1<<20); err != io.ErrClosedPipe {
			t.Errorf("a failed read after %q: %v", text, err)
		}
	}
}

func TestWriteZkuiRefuses(t *testing.T) {
	for name, z := range map[string]Znode{
		"equals sign": {Path: "/a=b"},
		"root":        {Path: "/", Data: []byte("x")},
		"binary":      {Path: "/a", Data: []byte{0xff}},
		"return":      {Path: "/a", Data: []byte("x\r")},
		"escape":      {Path: "/a", Data: []byte(`C:\new`)},
		"ACL":         {Path: "/a", ACL: zk.ReadACL},
	} {
		if dumpOf(t, []Znode{z}).CheckZkui() == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// JSON keeps every znode that Parse accepts.
func FuzzParse(f *testing.F) {
	f.Add(zkuiFile)
	f.Add(document(`{"path":"/a"},{"path":"/a/b","dataBase64":"/wA=","acl":[{"scheme":"ip","id":"::1","perms":"ar"}]}`))
	for _, tc := range badFiles {
		f.Add(tc.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, err := Parse(t.Context(), strings.NewReader(text), 1<<20)
		isDeletion := func(z Znode) bool { return z.Delete }
		samePath := func(a, b Znode) bool { return a.Path == b.Path }
		if err != nil || slices.ContainsFunc(znodesOf(t, d), isDeletion) ||
			len(slices.CompactFunc(znodesOf(t, d), samePath)) < d.Len() { // only zkui's format has these
			return
		}
		var out bytes.Buffer
		must(t, d.WriteJSON(&out))
		again, err := Parse(t.Context(), &out, 1<<20)
		must(t, err)
		same := func(a, b Znode) bool {
			a.Line, a.Counter = 0, b.Counter // a low counter is left out
			return reflect.DeepEqual(a, b)
		}
		if !slices.EqualFunc(znodesOf(t, d), znodesOf(t, again), same) {
			t.Errorf("%+v became %+v", znodesOf(t, d), znodesOf(t, again))
		}
	})
}

func TestHugeACLIsRefused(t *testing.T) {
	text := document(`{"path":"/a","acl":[` + strings.Repeat("{},", 4*maxACLEntries) + `{}]}`)
	_, err := Parse(t.Context(), strings.NewReader(text), 8<<20)
	if err == nil || !strings.Contains(err.Error(), "more than") {
		t.Errorf("got %v", err)
	}
}

func TestEntriesAreLimited(t *testing.T) {
	const start, tooLong = `{"format":1,"root":"/","znodes":[`, "over 8000 bytes"
	long, escaped := strings.Repeat("x", 100_000), strings.Repeat(`\u0001`, 1000)
	var entries, lines []string
	for _, name := range strings.Fields("a b c d e f") {
		entries = append(entries, `{"path":"/`+name+`","data":"`+escaped+`"}`)
		lines = append(lines, "/="+name+"="+escaped)
	}
	for name, tt := range map[string]struct{ text, want string }{
		"zkui line":      {"/a=b=" + long, tooLong},
		"JSON value":     {start + `{"path":"/a","data":"` + long + `"}]}`, tooLong},
		"JSON key":       {`{"` + long, tooLong},
		"blanks":         {strings.Repeat(" ", len(long)), tooLong},
		"another format": {long, "line 1: expected"},
		"many entries":   {start + strings.Join(entries, ",") + "]}", ""},
		"many lines":     {strings.Join(lines, "\n"), ""},
	} {
		in := strings.NewReader(tt.text)
		d, err := Parse(t.Context(), in, EntrySize(1000))
		switch {
		case err == nil && tt.want == "" && d.Len() == len(lines):
			d.Close()
		case err == nil, tt.want == "", !strings.Contains(err.Error(), tt.want), in.Len() < len(long)/2:
			t.Errorf("%s: error %v with %d bytes unread, want %q", name, err, in.Len(), tt.want)
		}
	}
}
