// SPDX-License-Identifier: Apache-2.0

package jaas

import (
	"maps"
	"path/filepath"
	"regexp"
	"testing"
)

// The expected values are those that Java reads from the same file.
func TestFormsThatJavaReads(t *testing.T) {
	f, err := LoadWith("testdata/forms.conf", map[string]string{"keys": "keys"})
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"al@EXAMPLE.COM": "q\"b\\t\toA 0uu0041", "dollar": "$a${{b}}${c", "empty": "",
		"first.last-1": "x_$1", "jürgen": "größe", "open": "to the end of the line", "twice": "2"}
	if got := f.Users("Server"); !maps.Equal(got, want) {
		t.Errorf("users %q, want %q", got, want)
	}
	if user, password, ok := f.Credentials("Server"); !ok || user != "admin" || password != "a//b/*c" {
		t.Errorf("credentials %q, %q, %t", user, password, ok)
	}
	if e, ok := f.Kerberos("Two modules"); !ok || e.Flag != "sufficient" || e.Options["keyTab"] != filepath.Join("keys", "zk.keytab") {
		t.Errorf("Kerberos entry %v, %t", e, ok)
	}
	if _, ok := f.Kerberos("Server"); ok || f["Empty"] != nil {
		t.Errorf("entries that the file does not have: %v", f)
	}
}

// Java refuses these too.
func TestErrors(t *testing.T) {
	for text, want := range map[string]string{
		"S{m required\na='b c';};":       "line 2: expected a value in double quotes",
		`S{m required a="${nope}";};`:    "line 1: a value refers with ${...} to a system property that is not set",
		"S{m required;}":                 `line 1: expected ";"`,
		"S{m required;};S{m required;};": "line 1: an earlier section has the same name",
		"# x\nS{m required;};":           "line 1: expected the name of a section; a comment begins with //, not with #",
		"S{m required a=b\n\n};":         `line 3: expected an option or ";"`,
		"S{m required a=b@c;};":          `line 1: expected an option or ";"`,
		"S{m a=b;};":                     "line 1: expected required, requisite, sufficient or optional",
	} {
		if _, err := parse(text, nil); err == nil || err.Error() != want {
			t.Errorf("%q: error %v, want %s", text, err, want)
		}
	}
}

func TestPath(t *testing.T) {
	for value, want := range map[string]string{
		"/a%20b": "/a%20b", "=/a": "/a", "file:/a%20b": "/a b", "=file:///a": "/a", "file:conf/a": "conf/a", `C:\a`: `C:\a`,
	} {
		if got := Path(value); got != want {
			t.Errorf("Path(%q) = %q, want %q", value, got, want)
		}
	}
}

// FuzzParse checks that the parser ends, and that no error quotes the input. The messages have no capitals.
func FuzzParse(f *testing.F) {
	f.Add(`S { M required /* C */ USER_A="P\101${/}" B=C; }; // D`)
	f.Add(`S { M required USER_A="P"W"; };`)
	f.Add("# X")
	message := regexp.MustCompile(`^line \d+: [a-z ,.;=${}"/#]+$`)
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := parse(text, nil); err != nil && !message.MatchString(err.Error()) {
			t.Error(err)
		}
	})
}
