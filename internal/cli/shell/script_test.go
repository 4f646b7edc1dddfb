// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"paddock/internal/test/testutil"
)

func TestAScriptStoresAWholeValueOrNothing(t *testing.T) {
	addr := serverWith(t, "create /a\ncreate /b")
	const json = "{\n  \"it\": \"中😀\"\n\n# no comment\n}"
	const open = "A quote is not closed"
	for _, row := range []struct {
		name, script, a, b, stderr string
		status                     int
	}{
		{"several lines", "set /a '" + json + "'\nset /b x", json, "x", "", 0},
		{"CRLF", "set /a 'x\r\ny' -v -1\r\nset /b x\r\n", "x\ny", "x", "", 0},
		{"CR", "# two\rset /a x\rset /b 'y\r", "x", "old", "line 3: " + open, 1},
		{"CR in a value", "set /a 'x\ry'\rset /b x\r", "x\ny", "x", "", 0},
		{"a CR that is data", "set /a 'x\ry'\nset /b 'x\ry'", "x\ry", "x\ry", "", 0},
		{"Latin-1", "# caf\xe9\nset /a caf\xe9\nset /b x\n", "old", "old", "line 2: The line is not UTF-8", 1},
		{"UTF-16 without a mark", testutil.UTF16("set /a x\n")[2:], "old", "old", "without a byte order mark", 1},
		{"UTF-16", testutil.UTF16("set /a '" + json + "'\nset /b x\n"), json, "x", "", 0},
		{"apostrophes", "# don't 'quote\\\nset /a it's\nset /b \"it's\nhere\"", "it's", "it's\nhere", "", 0},
		{"JSON", `set /a {"k":"v"}` + "\n" + `set /b {\"k\":\"\\\"}`, `{"k":"v"}`, `{"k":"\"}`, "", 0},
		{"JSON that needs its backslashes", `set /a '{"k": "\\d \"x\""}'`, "old", "old", "set -f", 1},
		{"the same unquoted", `create /a/c ["\\d"]` + "\nset /b y", "old", "y", "line 1: The value is not stored", 0},
		{"the same by redo", `set /a ["\\d"]` + "\nredo 0", "old", "old", "set -f", 1},
		{"JSON with doubled backslashes", `set /a '["\\\\d"]'` + "\n" + `set /b '["\\""]'`, `["\\d"]`, `["\""]`, "", 0},
		{"a JSON string", `set /a '"\\d"'`, `"\d"`, "old", "", 0},
		{"a final pair of backslashes", "set /a x\\\\\nset /b y", `x\`, "y", "", 0},
		{"a lost backslash", `set /a x\ty`, "xty", "old", "line 1: as in zkCli, a backslash is dropped", 0},
		{"never closed", "set /b 'x\ny'\n\nset /a '{\nset /b z\n", "old", "x\ny", "line 4: " + open, 1},
		{"only a quote", "'\nset /a x\n", "old", "old", "line 1: " + open, 1},
		{"closed by the next value", "create /a/c 'x\nset /b 'y'\nset /a z\n", "old", "old", "line 1: " + open, 1},
		{"closed by an apostrophe", "set /a 'x\nit's\nset /b y\n'\n", "old", "old", "line 1: " + open, 1},
		{"two missing quotes", "set /a 'x\nset /b y'\n", "x\nset /b y", "old", "looks like the command set", 0},
		{"a quoted connect", "set /a 'x\nconnect b:1\n#'\n", "x\nconnect b:1\n#", "old", "like the command connect", 0},
		{"a quoted reconfig", "set /a 'x\nreconfig -remove 3'\n", "x\nreconfig -remove 3", "old", "like the command reconfig", 0},
		{"prose", "set /a 'x\nversion 2\nset it up'\n", "x\nversion 2\nset it up", "old", "", 0},
		{"a comment after a value", "set /a x # comment\n", "old", "old", "too many arguments", 1},
		{"a comment after an ACL", "setAcl /a world:anyone:r # comment\n", "old", "old", "too many arguments", 1},
		{"a final backslash", "set /a x\\\r\nset /b y\n", "old", "old", "line 1: A backslash does not continue", 1},
		{"UTF-16 that is cut off", testutil.UTF16("set /b x\nset /a who") + "l", "old", "x", "UTF-16", 1},
	} {
		lines(t, "set /a old\nset /b old", "-server", addr)
		_, stderr, status := lines(t, row.script, "-server", addr)
		if status != row.status || !strings.Contains(stderr, row.stderr) || row.stderr == "" && stderr != "" {
			t.Errorf("%s: status %d and %q", row.name, status, stderr)
		}
		if got, _, _ := lines(t, "get /a\nget /b\nls /a", "-server", addr); got != row.a+"\n"+row.b+"\n[]\n" {
			t.Errorf("%s: the znodes hold %q", row.name, got)
		}
	}
}

func TestALineThatAnErrorCutsDoesNotRun(t *testing.T) {
	addr := serverWith(t, "create /a old")
	in := io.MultiReader(strings.NewReader("set /a who"), iotest.ErrReader(errors.New("broken")))
	status := RunWith(t.Context(), dialerOf(t), []string{"-server", addr}, in, io.Discard, io.Discard)
	if got := succeed(t, addr, "get", "/a"); got != "old\n" || status != exitFailed {
		t.Errorf("status %d, and /a holds %q", status, got)
	}
}

func TestSetTakesBackWhatRawPrints(t *testing.T) {
	addr := serverWith(t, "create /a")
	if got := succeed(t, addr, "get", "--raw", "/a"); got != "" {
		t.Errorf("no data is printed as %q", got)
	}
	for _, value := range []string{"", "x", "x\r\n", "\x0a\x03abc\x10\xff\x01", testutil.UTF16("x"), "\ufeffx"} {
		succeed(t, addr, "set", "/a", "-f", privateFile(t, value))
		if got := succeed(t, addr, "get", "--raw", "/a"); got != value {
			t.Errorf("%q comes back as %q", value, got)
		}
	}
	for _, option := range strings.Fields("-s -b -x -w --json") {
		if stdout, _, status := paddock(t, "-server", addr, "get", "--raw", option, "/a"); stdout != "" || status != exitFailed {
			t.Errorf("with %s: status %d and %q", option, status, stdout)
		}
	}
}

func TestFilesInUTF16(t *testing.T) {
	addr := serverWith(t, "create /a 中😀")
	succeed(t, addr, "import", privateFile(t, testutil.UTF16(succeed(t, addr, "export", "/a"))), "/json")
	succeed(t, addr, "import", privateFile(t, testutil.UTF16("/=zkui=中😀\n")))
	succeed(t, addr, "set", "-b", "/a", "-f", privateFile(t, testutil.UTF16("5Lit8J+YgA==\n")))
	for _, path := range []string{"/json", "/zkui", "/a"} {
		if got := succeed(t, addr, "get", path); got != "中😀\n" {
			t.Errorf("%s holds %q", path, got)
		}
	}
	for _, option := range []string{"-jaas", "-client-configuration", "-tls-truststore"} {
		_, stderr, status := paddock(t, "-server", addr, option, privateFile(t, testutil.UTF16("Client {};\n")), "ls", "/")
		if status != exitUsage || !strings.Contains(stderr, "is in UTF-16") {
			t.Errorf("%s: status %d and %q", option, status, stderr)
		}
	}
}

func TestSetWithATrailingVersion(t *testing.T) {
	const value = `["\\d"]` // arguments have no escape characters
	addr := serverWith(t, "create /a old")
	succeed(t, addr, "set", "/a", value, "0")
	for _, line := range []string{"set /a stale 0", "set /a two words", "set -v 1 /a x 1", "set /a x 1 1"} {
		_, _, status := lines(t, line, "-server", addr)
		if got := succeed(t, addr, "get", "--raw", "/a"); status != exitFailed || got != value {
			t.Errorf("%s: status %d, and /a holds %q", line, status, got)
		}
	}
}
