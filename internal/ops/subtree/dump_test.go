// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"paddock/zk"
)

func document(znodes string) string { return `{"format":1,"root":"/a","znodes":[` + znodes + `]}` }

var badFiles = []struct{ name, text, want string }{
	{"empty", " \n", "empty"},
	{"truncated", `{"format":1,"root":"/a","znodes":[{"path":"/a"}`, "unexpected EOF"},
	{"two documents", document("") + document(""), "text follows"},
	{"later format", `{"format":2}`, "must be 1"},
	{"no root", `{"format":1}`, "not a valid root"},
	{"misspelled field", document(`{"path":"/a","acls":[]}`), "unknown field"},
	{"empty ACL", document(`{"path":"/a","acl":[]}`), "ACL is empty"},
	{"permission", document(`{"path":"/a","acl":[{"perms":"rx"}]}`), "permission 'x'"},
	{"both kinds of data", document(`{"path":"/a","data":"","dataBase64":"AA=="}`), "exclude"},
	{"Latin-1", document("{\"path\":\"/a\",\"data\":\"\xe4\"}"), "not UTF-8"},
	{"outside", document(`{"path":"/ab"}`), "outside"},
	{"relative", "/a=..=x", "not a valid path"},
	{"twice", "/a=b=1\n/a=b=2", "twice"},
	{"no value", "#\n/a=b", "line 2: expected"},
	{"root deleted", "-/", "cannot delete"},
	{"written and deleted", "/a=b=1\n-/a/b", "after it is written"},
}

func TestParseRefuses(t *testing.T) {
	for _, tc := range badFiles {
		if _, err := Parse([]byte(tc.text)); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: got %v, want %q", tc.name, err, tc.want)
		}
	}
}

const zkuiFile = "\ufeff# a comment\r\n\r\n-/a/old\r\n/a=url=x?y=1\\nz \r\n/=top="

func TestParseZkui(t *testing.T) {
	want := &Dump{Root: "/", Deletes: []string{"/a/old"},
		Znodes: []Znode{{Path: "/a/url", Data: []byte("x?y=1\nz ")}, {Path: "/top", Data: []byte{}}}}
	if got, err := Parse([]byte(zkuiFile)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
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
		var out bytes.Buffer
		if err := (&Dump{Root: "/", Znodes: []Znode{z}}).WriteZkui(&out); err == nil || out.Len() > 0 {
			t.Errorf("%s: wrote %q, %v", name, &out, err)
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
		d, err := Parse([]byte(text))
		if err != nil {
			return
		}
		var out bytes.Buffer
		must(t, d.WriteJSON(&out))
		if again, err := Parse(out.Bytes()); err != nil || !reflect.DeepEqual(again.Znodes, d.Znodes) {
			t.Errorf("%+v became %+v, %v", d, again, err)
		}
	})
}
