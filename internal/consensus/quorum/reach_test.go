// SPDX-License-Identifier: Apache-2.0

package quorum

import "testing"

// A member is known by the address that leads furthest, if the ports are its own.
func TestKnown(t *testing.T) {
	member := func(text string) Member {
		m, err := ParseServer(1, text, true)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	for _, tt := range []struct{ own, by, want string }{
		{"0.0.0.0:1:2", "a:1:2", "a:1:2"},
		{"[::]:1:2", "10.0.0.1:1:2", "10.0.0.1:1:2"},
		{"[::ffff:0.0.0.0]:1:2", "a:1:2", "a:1:2"},
		{"0.0.0.0:1:2;3", "127.0.0.1:1:2;4", "127.0.0.1:1:2;3"},
		{"0.0.0.0:1:2", "a:1:2|b:1:2", "a:1:2|b:1:2"},
		{"localhost:1:2", "a:1:2", "a:1:2"},
		{"127.0.0.1:1:2", "localhost:1:2", "127.0.0.1:1:2"},
		{"a:1:2", "b:1:2", "a:1:2"},
		{"a:1:2", "0.0.0.0:1:2", "a:1:2"},
		{"0.0.0.0:1:2", "[::]:1:2", "0.0.0.0:1:2"},
		{"0.0.0.0:1:2", "a:31001:31002", "0.0.0.0:1:2"}, // ports that are forwarded
	} {
		if got := member(tt.own).Known(member(tt.by).Addrs); got.String() != member(tt.want).String() {
			t.Errorf("%s, known as %s: %s", tt.own, tt.by, got)
		}
	}
}
