// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"strings"
	"testing"
)

func TestPatterns(t *testing.T) {
	for _, c := range []struct{ pattern, excluded, others string }{
		{"secrets", "secrets secrets/a/b", "secrets2 a/secrets"},
		{"./secrets/", "secrets secrets/a", "a/secrets"},
		{"queue/*", "queue/a queue/a/b queue/.a", "queue"},
		{"queue/**", "queue/a queue/a/b", "queue"},
		{"*/pass?ord", "db/password db/password/old", "password a/b/password db"},
		{"**/*.key", "a.key a/b/c.key a.key/b", "a a/key a/b.keys"},
		{"a/**/b/c", "a/b/c a/b/b/c a/x/b/x/b/c/d", "a a/b a/b/x/c b/c"},
		{"**/a/**/b", "a/b x/a/x/b", "b/a a/x"},
		{"[#][^a]", "#b", "#a"},
		{"[{]a[,:]b[}]", "{a,b} {a:b}", "a b"},
		{"*", "a a/b", ""},
	} {
		x, err := NewExclusions([]string{c.pattern})
		must(t, err)
		for _, root := range []string{"/", "/secrets"} {
			for want, names := range map[bool]string{true: c.excluded, false: c.others} {
				for name := range strings.FieldsSeq(names) {
					if x.Has(root, Join(root, name)) != want {
						t.Errorf("%s for %s below %s: want %v", c.pattern, name, root, want)
					}
				}
			}
			if x.Has(root, root) {
				t.Errorf("%s excludes the root %s", c.pattern, root)
			}
		}
	}
}

func TestBadPatterns(t *testing.T) {
	for _, pattern := range []string{"", ".", "..", "../a", "/app/secrets", `db\password`, "!a", "[!a]", "#a",
		"a # why", "a ", "a\nb", "a/[", "[a/b]", "caf\xe9", "s\x00e\x00",
		"{a,b}", "a,b", "a|b", "k[[:digit:]]", `"a"`, "a/'b'"} {
		if _, err := NewExclusions([]string{pattern}); err == nil {
			t.Errorf("%q is accepted", pattern)
		}
	}
}

func TestOnlyDotNamesBelowTheRootAreHidden(t *testing.T) {
	for path, want := range map[string]bool{"/.a": false, "/.a/b.c": false, "/.a/.b": true, "/.a/b/.c/d": true} {
		if (Exclusions{dots: true}).Has("/.a", path) != want {
			t.Errorf("%s: want %v", path, want)
		}
	}
}
