// SPDX-License-Identifier: Apache-2.0

package display

import (
	"path/filepath"
	"testing"
)

func TestEscape(t *testing.T) {
	for _, row := range []struct{ name, text, escaped, line string }{
		{"plain", `ä 中 "\`, `ä 中 "\`, `ä 中 "\`},
		{"layout", "a\tb\n", "a\tb\n", `a\tb\n`},
		{"terminal controls", "\x1b[2J\r\u009b", `\x1b[2J\r\u009b`, `\x1b[2J\r\u009b`},
		{"writing direction", "a\u202e", `a\u202e`, `a\u202e`},
		{"invalid UTF-8", "\xe4", `\xe4`, `\xe4`},
	} {
		if escaped, line := Escape(row.text), EscapeLine(row.text); escaped != row.escaped || line != row.line {
			t.Errorf("%s: got %q and %q", row.name, escaped, line)
		}
	}
}

func TestCount(t *testing.T) {
	for n, want := range []string{"0 znodes", "1 znode", "2 znodes"} {
		if got := Count(n, "znode"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestShellQuote(t *testing.T) {
	native := filepath.Join("data", "version-2")
	for arg, want := range map[string]string{
		native:   native,
		"/a,/b":  "/a,/b",
		"":       "''",
		"/a b":   "'/a b'",
		"/{a,b}": "'/{a,b}'",
		"/a\nb":  "'/a\nb'",
		"it's":   `'it'\''s'`,
	} {
		if got := ShellQuote(arg); got != want {
			t.Errorf("ShellQuote(%q) = %q, want %q", arg, got, want)
		}
	}
}
