// SPDX-License-Identifier: Apache-2.0

package value

import (
	"strings"
	"testing"
)

func TestMergeRepeatsNoKey(t *testing.T) {
	// An underscore stands for a space.
	for _, c := range []struct{ name, base, mine, theirs, want string }{
		{"both add it", "a b", "port=1 a b", "a b port_=_2", "<port=1 a b|a b port_=_2>"},
		{"both move it", "a p=0 b", "p=1 a b", "a b p=2", "<p=1 a b|a b p=2>"},
		{"one changes it and one moves it", "p=0 a b", "p=1 a b", "a b p=2", "<p=1 a b|a b p=2>"},
		{"in two conflicts", "x a y", "p=1 a Y", "X a p=2", "<p=1 a Y|X a p=2>"},
		{"changes in between are kept", "a b c d e", "p=1 a B c d e", "a b c D e p=2", "<p=1 a B c D e|a B c D e p=2>"},
		{"indented properties", "a=1 b=1", "p=1 a=1 b=1", "a=1 b=1 _p=2", "<p=1 a=1 b=1|a=1 b=1 _p=2>"},
		{"one block", "s: _a _b", "s: _p:1 _a _b", "s: _a _b _p:2", "s: <_p:1 _a _b|_a _b _p:2>"},
		{"two blocks", "s: _a t: _b", "s: _a _p:1 t: _b", "s: _a t: _b _p:2", "s: _a _p:1 t: _b _p:2"},
		{"two elements", "-_a -_b", "-_a _p:1 -_b", "-_a -_b _p:2", "-_a _p:1 -_b _p:2"},
		{"two sections", "[s] [t]", "[s] p=1 [t]", "[s] [t] p=2", "[s] p=1 [t] p=2"},
		{"I rename the section", "[s] a b c", "[t] a p=1 b c", "[s] a b c p=2", "[t] a <p=1 b c|b c p=2>"},
		{"they rename the block", "s: _a _b", "s: _a _b _p:1", "t: _p:2 _a _b", "<s: _a _b _p:1|t: _p:2 _a _b>"},
		{"after a byte order mark", "\ufeffa b c", "\ufeffp=1 b c", "\ufeffa b c p=2", "<\ufeffp=1 b c|\ufeffa b c p=2>"},
		{"a rename parts them", "[s] a b", "[s] p=1 a [t] b", "[s] a b p=2", "[s] p=1 a [t] b p=2"},
		{"one side repeats it", "p=1 a b", "p=1 a b p=2", "p=3 a b", "p=3 a b p=2"},
		{"one side moves it", "p=1 a b c", "a b c p=1", "p=1 a B c", "a B c p=1"},
	} {
		lines := strings.NewReplacer(" ", "\n", "_", " ").Replace
		got := brief(Merge(lines(c.base), lines(c.mine), lines(c.theirs)))
		if got != strings.ReplaceAll(c.want, "_", " ") {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
