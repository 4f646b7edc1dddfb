// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/proto"
	"paddock/zktest"
)

func TestMultiReadsOperations(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		addr := zktest.Ensemble(t, 3).Addr()
		const operations = "\ufeff# a comment\r\ncreate /a 'two\r\nlines'\r\n\r\ncheck /a 0"
		stdout, stderr, status := lines(t, operations, "-server", addr, "multi", "-i")
		if status != exitOK || stdout != "Created /a\nChecked /a\n" || stderr != "" {
			t.Errorf("status %d, stdout %q, stderr %q", status, stdout, stderr)
		}
		script := "sync /\nget /a\nmulti -f '" + strings.ReplaceAll(privateFile(t, "set /a 2\n"), `\`, "/") + "'\n" +
			"multi 'check /a 1' 'delete /a'\nmulti -i\n"
		stdout, stderr, _ = lines(t, script, "-server", addr)
		if !strings.HasSuffix(stdout, "two\nlines\nSet /a\nChecked /a\nDeleted /a\n") ||
			!strings.Contains(stderr, "Standard input is already being read") {
			t.Errorf("stdout %q, stderr %q", stdout, stderr)
		}
	})
}

// There is no server, so any other error would mean that the shell tried to connect.
func TestMultiRefusesBeforeConnecting(t *testing.T) {
	for name, tc := range map[string]struct{ input, want string }{
		"parents":        {"delete /a\ncreate --parents /a/b", "cannot be atomic"},
		"standard input": {"set /a --stdin", "cannot read standard input"},
		"missing file":   {"set /a -f testdata/none", "testdata/none"},
		"open quote":     {"set /a 'x\ndelete /b\n", "quote is not closed"},
		"broken JSON":    {`set /a '{"k": "\""}'`, "would make this JSON invalid"},
		"too long":       {strings.Repeat("delete /a\n", 1<<18), "transaction has more than 1048575 bytes"},
		"line number":    {"# a comment\n\nset /a 'x\ny'\nls /", "Operation 2 on line 5 is invalid"},
	} {
		_, stderr, status := lines(t, tc.input, "-server", noServer(t), "multi", "-i")
		if status != exitFailed || !strings.Contains(stderr, tc.want) {
			t.Errorf("%s: status %d, stderr %q", name, status, stderr)
		}
	}
}

func TestMultiOnAReadOnlyServer(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		settings := map[string]string{"readonlymode.enabled": "true"}
		e := servertest.NewEnsemble(t, "pp", servertest.Options{Settings: settings})
		e.Start(1)
		_, stderr, status := paddock(t, "-r", "-waitforconnection", "-server", e.Addr(1), "multi", "create /a")
		if status != exitFailed || !strings.HasPrefix(stderr, "Not a read-only call") ||
			!strings.HasSuffix(stderr, "\nNothing was changed.\n") {
			t.Errorf("status %d, stderr %q", status, stderr)
		}
	})
}

func TestMultiPrintsTheStatAsJSON(t *testing.T) {
	stdout := succeed(t, serverAddr(t), "multi", "--json", "create /a", "set /a x")
	if !strings.Contains(stdout, `{"op":"set","path":"/a","stat":{`) || !strings.Contains(stdout, `"dataVersion":1,`) {
		t.Errorf("stdout %q", stdout)
	}
}

func TestMultiIsNotRetried(t *testing.T) {
	for kind, children := range map[string]string{"lost request": "[]\n", "lost reply": "[0000000000]\n"} {
		t.Run(kind, func(t *testing.T) {
			addr := serverWith(t, "create /q")
			output, status := fault{kind, proto.OpMulti, 1}.run(t, addr, `multi "create -s /q/" "set /q x"`)
			if status != exitFailed || !strings.Contains(output, "outcome is unknown") {
				t.Errorf("status %d, output %q", status, output)
			}
			diff(t, succeed(t, addr, "ls", "/q"), children)
		})
	}
}

func TestMultiInAScriptNeedsFourBackslashes(t *testing.T) {
	const script = `multi 'create /a C:\\dir' 'create /b C:\\\\dir'` + "\nget /b\n"
	stdout, stderr, _ := lines(t, script, "-server", serverAddr(t))
	if !strings.Contains(stdout, `C:\dir`) || strings.Count(stderr, "Type four backslashes") != 1 {
		t.Errorf("stdout %q, stderr %q", stdout, stderr)
	}
}
