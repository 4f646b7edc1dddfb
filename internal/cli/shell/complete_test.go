// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"strings"
	"testing"

	"paddock/zk"
)

// serverWith returns the address of a new server on which the commands have run.
func serverWith(t *testing.T, commands string) string {
	t.Helper()
	addr := serverAddr(t)
	if _, stderr, status := lines(t, commands, "-server", addr, "-stop-on-error"); status != exitOK {
		t.Fatal(stderr)
	}
	return addr
}

func TestComplete(t *testing.T) {
	c, err := zk.Connect(t.Context(), serverWith(t, "create '/sp ace'\ncreate /b\\\\c"))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for text, want := range map[string]string{
		"get": " |Acl |AllChildrenNumber |Ephemerals ", " who": "ami ", "help who": "ami ", "nosuch -": "",
		"ls / -": "-json |R |s |w ", "reconfig -me": "mbers ", "printwatches o": "ff |n ", "addWatch -m PERSISTENT_": "RECURSIVE ",
		"ls /zoo": "keeper", "ls /zookeeper": "/", "ls /zookeeper/": "config|quota", "ls -s /zookeeper/q": "uota ",
		"ls /none/": "", "ls /a//": "", "ls /b": `\\c `, `ls /b\\`: "c ",
		"ls /sp": "", `ls "/sp`: ` ace" `, "ls '/sp a": "ce' ", "set /a 'text /zoo": "",
		"mu": "lti ", "multi --f": "ile ", "multi 'c": "heck |reate ", `multi 'check /a 1' "set /zoo`: "keeper",
	} {
		if _, endings := complete(t.Context(), c, text); strings.Join(endings, "|") != want {
			t.Errorf("%q: %q, want %q", text, endings, want)
		}
	}
}

// No text makes the completion panic, and none passes a control character to a terminal.
func FuzzTypedText(f *testing.F) {
	f.Add("ls '/a b\x1b[2J\xff\u009b")
	f.Fuzz(func(t *testing.T, text string) {
		complete(t.Context(), nil, text)
		if safe := (&output{terminal: true}).safe(text); strings.ContainsAny(safe, "\x00\a\r\x1b\x7f\u009b\u202e") {
			t.Errorf("%q", safe)
		}
	})
}
