// SPDX-License-Identifier: Apache-2.0

package quorum

import (
	"fmt"
	"strings"
	"testing"
)

// What makes votes count otherwise is named; other names for the same servers, and
// observers that not all know, are not.
func TestAgainst(t *testing.T) {
	list := func(lines ...string) *Config {
		c, err := Parse(strings.Join(lines, "\n"))
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	line := func(id int, host string) string { return fmt.Sprintf("server.%d=%s:2888:3888", id, host) }
	three := list(line(1, "a"), line(2, "b"), line(3, "c"))
	for _, tt := range []struct {
		name        string
		here, there *Config
		want        string
	}{
		{"the same", three, list(line(3, "C"), line(2, "b"), line(1, "a")), ""},
		{"each by its own names", list(line(1, "0.0.0.0"), line(2, "b"), line(3, "c")), list(line(1, "a"), line(2, "0.0.0.0"), line(3, "10.0.0.3")), ""},
		{"each calls itself localhost", list(line(1, "localhost"), line(2, "b"), line(3, "c")), list(line(1, "a"), line(2, "localhost"), line(3, "c")), ""},
		{"one has an observer", three, list(line(1, "a"), line(2, "b"), line(3, "c"), line(4, "d")+":observer"), ""},
		{"one is missing there", three, list(line(1, "a"), line(3, "c")), "it lacks server.2"},
		{"one is missing here", list(line(1, "a"), line(3, "c")), three, "it has server.2, which this server lacks"},
		{"one observes there", three, list(line(1, "a"), line(2, "b")+":observer", line(3, "c")), "server.2 is an observer there, not here"},
		{"one observes here", list(line(1, "a"), line(2, "b")+":observer", line(3, "c")), three, "server.2 is an observer here, not there"},
		{"two are exchanged", three, list(line(1, "b"), line(2, "a"), line(3, "c")),
			"its server.1 line has the address that this server lists for server.2; " +
				"its server.2 line has the address that this server lists for server.1"},
		{"groups", three, list(line(1, "a"), line(2, "b"), line(3, "c"), "group.1=1:2:3"), "the groups or weights differ"},
		{"weights", list(line(1, "a"), line(2, "b"), line(3, "c"), "group.1=1:2:3"), list(line(1, "a"), line(2, "b"), line(3, "c"), "group.1=1:2:3", "weight.1=2"),
			"the groups or weights differ"},
	} {
		if got := strings.Join(tt.here.Against(tt.there), "; "); got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
}
