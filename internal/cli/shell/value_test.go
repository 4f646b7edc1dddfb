// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCreateWithParents(t *testing.T) {
	stdout, stderr, _ := lines(t, `create /a/b
create -p /a/b/c one world:anyone:r
getAcl /a/b
getAcl /a/b/c
create -p /a/b/c two
create --parents -s -e /a/q/
stat --json /a/q/0000000000/none
create -pc /d/e
create -p /a/b/c/x/y
create -p /f/g//h
ls /`, "-server", serverAddr(t))
	diff(t, stdout, "'world,'anyone\n: cdrwa\n'world,'anyone\n: r\n[a, d, zookeeper]\n")
	for _, want := range []string{"Node does not exist: /a/b\nCreated /a/b/c\nNode already exists: /a/b/c\nCreated /a/q/0000000000\n",
		"Created /d/e\nInsufficient permission : /a/b/c/x\n", "empty node name"} {
		if !strings.Contains(stderr, want) {
			t.Errorf("stderr lacks %q:\n%s", want, stderr)
		}
	}
}

func TestValueFromInputOrFile(t *testing.T) {
	addr, file := serverWith(t, "create /a"), filepath.Join(t.TempDir(), "value")
	const binary = "'\x00\xff\\n\r\n"
	if err := os.WriteFile(file, []byte(binary), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct{ args, stdin, path, want, stderr string }{
		{"set /a -i", binary, "/a", binary, ""},
		{"set /a -", "input", "/a", "-", ""},
		{"set /a -- --stdin", "input", "/a", "--stdin", ""},
		{"set --file FILE /a", "", "/a", binary, ""},
		{"set -b --stdin /a", "aGVs\nbG8=\n", "/a", "hello", ""},
		{"set /a -i", "", "/a", "", ""},
		{"set /a -f -", "kept", "/a", "kept", ""},
		{"create -p /b/c -f FILE world:anyone:r", "", "/b/c", binary, "Created"},
		{"create -i /c", "new", "/c", "new", "Created"},

		{"set /b/c -i", "x", "/b/c", binary, "Insufficient permission"},
		{"set /a x -i", "y", "/a", "kept", "set path data"},
		{"set -i", "y", "/a", "kept", "set path data"},
		{"set /a -i -f FILE", "y", "/a", "kept", "cannot be combined"},
		{"set /a -f FILE.none", "", "/a", "kept", "value.none"},
		{"set /a -i", strings.Repeat("x", 2<<20), "/a", "kept", "jute.maxbuffer"},
	} {
		_, stderr, status := lines(t, tc.stdin, split("-server "+addr+" "+strings.ReplaceAll(tc.args, "FILE", file))...)
		if works := tc.stderr == "" || tc.stderr == "Created"; works != (status == exitOK) || !strings.Contains(stderr, tc.stderr) {
			t.Errorf("%s: status %d, %q", tc.args, status, stderr)
		}
		if got, _, _ := paddock(t, "-server", addr, "get", tc.path); got != tc.want+"\n" {
			t.Errorf("%s: the znode has %q, want %q", tc.args, got, tc.want)
		}
	}
	if stdout, stderr, _ := lines(t, "set /a -i\nget /a", "-server", addr); stdout != "kept\n" ||
		!strings.Contains(stderr, "Specify a file") {
		t.Errorf("among commands: %q, %q", stdout, stderr)
	}
}

func TestUsageNamesTheOptionsForValues(t *testing.T) {
	for _, command := range []string{"create", "set"} {
		if stdout, _, _ := paddock(t, command, "-?"); !strings.Contains(stdout, "-i|-f file") {
			t.Errorf("%s -? prints %q", command, stdout)
		}
	}
}
