// SPDX-License-Identifier: Apache-2.0

package terminal

import "testing"

func TestWrap(t *testing.T) {
	for _, tt := range []struct {
		name, text string
		width      int
		want       string
	}{
		{"no terminal", "one two", 0, "one two"},
		{"exact fit", "één two three", 7, "één two\nthree"},
		{"long word", "/a/long/path is gone", 7, "/a/long/path\nis gone"},
		{"backquotes", "run `ls -R /`.", 7, "run\n`ls -R /`."},
		{"quotes", `run "ls -R /".`, 7, "run\n\"ls -R /\"."},
		{"unmatched quote", `a "b c`, 4, "a \"b\nc"},
		{"existing layout", "a  b\n\n  c", 7, "a  b\n\n  c"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := Wrap(tt.text, tt.width); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
