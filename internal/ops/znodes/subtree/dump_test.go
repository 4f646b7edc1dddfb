// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bytes"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"paddock/zk"
)

func document(znodes string) string { return `{"format":1,"root":"/a","znodes":[` + znodes + `]}` }

const truncated = "unexpected EOF"

var badFiles = []struct{ name, text, want string }{
	{"empty", " \n", "empty"},
	{"truncated", `{"format":1,"root":"/a","znodes":[{"path":"/a"}`, truncated},
	{"two documents", document("") + document(""), "text follows"},
	{"later format", `{"format":2}`, "must be 1"},
	{"no root", `{"format":1}`, "not a valid root"},
	{"misspelled field", document(`{"path":"/a","acls":[]}`), "unknown object member"},
	{"number as data", document(`{"path":"/a"},{"path":"/a/b","data":5432}`), `"znodes/1/data"`},
	{"missing comma", document(`{"path":"/a"}{"path":"/a/b"}`), "after array element"},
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
	{"counter too high", document(`{"path":"/a","counter":2147483648}`), "out of range"},
	{"twice, far apart", document(`{"path":"/a/b"},{"path":"/a/c"},{"path":"/a/b"}`), "twice"},
	{"line after CR", "\r\n#\r/a=b", "line 3: expected"},
	{"outside", document(`{"path":"/ab"}`), "outside"},
	{"relative", "/a=..=x", "not a valid path"},
	{"two values", document(`{"path":"/a","data":"1","data":"2"}`), "duplicate object member"},
	{"two ACLs", document(`{"path":"/a","acl":[{"perms":"r"}],"acl":[{"perms":"r"}]}`), "duplicate object member"},
	{"misspelled field in an ACL", document(`{"path":"/a","acl":[{"perm":"r"}]}`), "unknown object member"},
	{"listed without an ACL", document(`{"path":"/a","listed":true}`), "needs an ACL"},
	{"two roots", `{"format":1,"root":"/a","root":"/b"}`, "duplicate object member"},
	{"two spellings", document(`{"path":"/a","data":"1","Data":"2"}`), "duplicate object member"},
	{"two IDs", document(`{"path":"/a","acl":[{"id":"a","id":"b"}]}`), "duplicate object member"},
	{"lone surrogate", document(`{"path":"/a","data":"\ud83d."}`), "surrogate"},
	{"ancestor without an ACL", `{"format":1,"listedAncestor":{"path":"/"}}`, "needs an ACL"},
	{"later format with a new field", `{"format":2,"new":1}`, "must be 1"},
	{"zkui in GBK", "# \xb6\xa9\n/a=b=\xb6\xa9\n", "line 2: the text is not UTF-8"},
	{"zkui in Latin-1 after a mark", "\ufeff/a=b=\xe4", "line 1: the text is not UTF-8"},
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

func TestErrorsNameTheLineAndField(t *testing.T) {
	const padding = 1000 // lines before and after the error, which exceed the decoder's buffer
	filler := strings.Repeat(`{"path":"/a/b"},`+"\n", padding)
	for _, tc := range []struct{ entry, want string }{
		{`{"path":"/a","data":5}`, `line 1001, field "znodes/1000/data": the value has the wrong type`},
		{"{\n\"acls\":\n[]}", `line 1002, field "znodes/1000/acls": unknown`},
		{"{\"data\":\"\",\n\n\"data\":\"\"}", `line 1003, field "znodes/1000/data": duplicate`},
		{"{\"data\":\n\"\xe4b\"}", `line 1002, field "znodes/1000/data": the text is not UTF-8`},
		{`{"data":"\udc00"}`, `line 1001, field "znodes/1000/data": invalid surrogate`},
		{`{"dataBase64":"?"}`, `line 1001, field "znodes/1000/dataBase64": illegal base64`},
		{`{"acl":[{},{"perms":31}]}`, `line 1001, field "znodes/1000/acl/1/perms": the value has the wrong type`},
		{`{"acl":[]}`, `line 1001, field "znodes/1000/acl": the ACL is empty`},
		{`{"acl":"r"}`, `line 1001, field "znodes/1000/acl": expected an array`},
		{`{"path":"/a","counter":-1}`, `line 1001, field "znodes": "/a": the counter is negative`},
		{`{"path":"a"}`, `line 1001, field "znodes": "a" is not a valid path`},
		{"{\"path\":\"/a\"}\n{}", `line 1002, field "znodes": invalid character '{'`},
	} {
		text := document(filler + tc.entry + ",\n" + filler + "{}")
		for _, r := range []io.Reader{strings.NewReader(text), iotest.OneByteReader(strings.NewReader(text))} {
			if _, err := Parse(t.Context(), r, 1<<20); err == nil || !strings.HasPrefix(err.Error(), tc.want) {
				t.Errorf("%q: got %v, want %s", tc.entry, err, tc.want)
			}
		}
	}
}

func TestParseOfAnEditedExport(t *testing.T) {
	text := document(`{"Path":"/a","data":null,"acl":null},{"path":"/a/b","dataBase64":"YW\nJj\n"},` +
		`{"path":"/a/c","dataBase64":""},{"path":"/a/d","data":"\ud83d\ude00"}`)
	want := []Znode{{Path: "/a"}, {Path: "/a/b", Data: []byte("abc")}, {Path: "/a/c", Data: []byte{}},
		{Path: "/a/d", Data: []byte("😀")}}
	d, err := Parse(t.Context(), strings.NewReader(text), 1<<20)
	if must(t, err); !reflect.DeepEqual(znodesOf(t, d), want) {
		t.Errorf("got %+v", znodesOf(t, d))
	}
}

func BenchmarkParseJSON(b *testing.B) {
	var entries []string
	for i := range 10_000 {
		entries = append(entries, fmt.Sprintf(`{"path":"/a/%05d","data":"%0100d",`+
			`"acl":[{"scheme":"world","id":"anyone","perms":"cdrwa"}]}`, i, i))
	}
	text := document(strings.Join(entries, ",\n"))
	for b.Loop() {
		d, err := Parse(b.Context(), strings.NewReader(text), 1<<20)
		if err != nil {
			b.Fatal(err)
		}
		d.Close()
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
