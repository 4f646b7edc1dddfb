// SPDX-License-Identifier: Apache-2.0

package target

import "testing"

func TestExampleCommand(t *testing.T) {
	for _, tt := range []struct {
		name string
		args []string
		want string
	}{
		{"dry run", []string{"undo", "/a", "-n"}, "undo /a -n --from zoo.cfg"},
		{"quoting", []string{"history", "/it's $x"}, `history '/it'\''s $x' --from zoo.cfg`},
		{"end of flags", []string{"backup", "--", "-dir"}, "backup --from zoo.cfg -- -dir"},
		{"password", []string{"undo", "--auth", "digest:a:b"}, "undo --auth SCHEME:DATA --from zoo.cfg"},
		{"joined password", []string{"undo", "--auth=digest:a:b"}, "undo --auth=SCHEME:DATA --from zoo.cfg"},
		{"password in a URL", []string{"console", "--admin=http://a:b@localhost"},
			"console --admin=http://USER:PASSWORD@localhost --from zoo.cfg"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := exampleCommand(tt.args, "--from", "zoo.cfg")
			if want := "paddock " + tt.want; got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
