// SPDX-License-Identifier: Apache-2.0

//go:build unix

package shell

import (
	"strings"
	"testing"
)

const (
	question = "anyway? [y/N] "
	joe      = "digest:joe:oesAybBun9icKJjQSTRN8OBueSc=" // with the password secret
)

func TestLockOutAsksFirst(t *testing.T) {
	t.Parallel()
	addr := serverWith(t, "create /a open")
	file := privateFile(t, `{"format":1,"root":"/c","znodes":[{"path":"/c","acl":[{"scheme":"ip","id":"10.0.0.1","perms":"cdrwa"}]}]}`)
	p := sitDown(t, "-server "+addr).sees(" 0] ")
	p.types("setAcl /a digest:bob:hunter2:cdrwa\r").sees("no login can match", "locks you out of /a", question).types("\r").sees("Nothing was written", " 1] ")
	p.types("setAcl -R /a "+joe+":cdrwa\r").sees(question).types(ctrlC).sees("Nothing was written", " 2] ")
	p.types("create /b x ip:10.0.0.1:cdrwa\r").sees(question).types(ctrlD).sees("Nothing was written", " 3] ")
	p.types("import "+file+"\r").sees("locks you out of /c", question).types("n\r").sees("Nothing was written", " 4] ")
	p.types(pasted("setAcl /a world:anyone:r\rdelete /a") + "\r").sees(question).types("no\r").sees(" 5] ")
	p.types("ls /\r").sees("[a, zookeeper]", " 6] ").types("set /a still\r").sees(" 7] ").types("get /a\r").sees("still\n", " 8] ")
	p.types("addauth digest joe:wrong\r").sees(" 9] ")
	p.types("history\r").sees("0 - setAcl /a digest:bob:x:cdrwa\n", "1 - setAcl -R /a "+joe+":cdrwa\n", "8 - addauth digest joe:x\n", " 10] ")
	p.types("setAcl /a " + joe + ":cdrwa\r").sees(question).types("y\r").sees(" 11] ")
	p.types(up + "\r").sees(question).types("n\r").sees(" 12] ") // the answer is not in the history
	p.types("get /a\r").sees("Insufficient permission", "Log in with")
}

// A single command asks if a person has typed it, and not if it is a line of a script on the same terminal.
func TestSingleCommandAsksOnlyAPerson(t *testing.T) {
	t.Parallel()
	const jobControl = "-mc" // as in an interactive shell
	for name, row := range map[string]struct {
		parent []string
		answer string
		status int
	}{
		"typed, and declined":     {[]string{"sh", jobControl, `"$0"; exit $?`}, "n", exitFailed},
		"typed, and confirmed":    {[]string{"sh", jobControl, `"$0"; exit $?`}, "y", exitOK},
		"typed, with other input": {[]string{"sh", jobControl, `"$0" </dev/null; exit $?`}, "", exitOK},
		"a line of a script":      {[]string{"sh", "-c", `"$0"; exit $?`}, "", exitOK},
		"the command of ssh -t":   {nil, "", exitOK},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			addr := serverWith(t, "create /a open")
			p := sitDownAt(t, row.parent, "-server "+addr+" setAcl /a "+joe+":cdrwa")
			if row.answer != "" {
				p.sees("locks you out of /a", question).types(row.answer + "\r")
			}
			p.exits(row.status)
			_, _, status := paddock(t, "-server", addr, "get", "/a")
			if closed := status != exitOK; closed != (row.status == exitOK) {
				t.Errorf("the znode is closed: %t", closed)
			}
		})
	}
}

func TestOrdinaryACLsAskNothing(t *testing.T) {
	t.Parallel()
	p := sitDown(t, "-server "+serverWith(t, "create /a")).sees(" 0] ")
	p.types(pasted(strings.Join([]string{
		"create /readonly x world:anyone:r", "setAcl /a ip:127.0.0.0/8:cdrwa", "setAcl -R -n /a world:anyone:r", "setAcl /a auth::cdrwa",
		"addauth digest joe:secret", "setAcl /a auth::cdrwa", "setAcl /a " + joe + ":cdrwa",
	}, "\r")) + "\r").sees(" 7] ")
	if strings.Contains(p.text(), "warning") {
		t.Error("the shell has warned")
	}
}

// Without the line editor, Ctrl-C leaves the read of the answer behind. The next command must not get lost in it.
func TestQuestionWithoutEditor(t *testing.T) {
	t.Parallel()
	p := sitDown(t, "-server "+serverWith(t, "create /a open"), "TERM=dumb").sees(" 0] ")
	p.types("setAcl /a ip:10.0.0.1:cdrwa\r").sees(question).types(ctrlC).sees("Nothing was written", " 1] ")
	p.types("get /a\r").sees("open\n", " 2] ")
	p.types(`set /a 'a\nb'`+"\r").sees("a backslash is dropped", " 3] ").types("get /a\r").sees("anb\n")
}
