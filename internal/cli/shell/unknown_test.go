// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"strings"
	"testing"
)

func TestEveryCommandHasHelp(t *testing.T) {
	none := noServer(t)
	for _, cmd := range commands {
		for _, option := range []string{"--help", "-h"} {
			stdout, stderr, status := paddock(t, "-server", none, cmd.name, option)
			whole := strings.HasPrefix(stdout, cmd.synopsis()+"\n") && strings.Contains(stdout, Description(cmd.name))
			if !whole || stderr != "" || status != exitOK {
				t.Errorf("%s %s: status %d, %q and %q", cmd.name, option, status, stdout, stderr)
			}
		}
	}
}

func TestSlipsGetTheNearestWord(t *testing.T) {
	none := noServer(t)
	for _, row := range []struct {
		line   string
		status int
		ends   string
	}{
		{"lss /", 127, "Did you mean `ls`?\n"},
		{"undo /a", 127, "outside the shell.\n"},
		{"nosuch", 127, "Command not found: nosuch\n"},
		{"help craete", 1, "Did you mean `create`?\n"},
		{"create --paretns /a", 1, "Did you mean --parents?\n"},
		{"ls -r /", 1, "Did you mean -R?\n"},
		{"ls --recursive /", 1, "`ls --help` explains the command.\n"},
		{"ls / -server x", 1, "Write -server before the command.\n"},
		{"set --file=x /a", 1, "Write --file without the equals sign.\n"},
		{"-sever x ls /", 2, "Did you mean -server?\n"},
		{"-timeout 5000 --sever=x ls /", 2, "Did you mean -server?\n"},
		{"--endpoints=x ls /", 2, "Did you mean -server?\n"},
		{"deleteall /a --help", 0, ""},
		// These words may be data, so the status must not say that the command has worked.
		{"set /a --help", 1, "begins with a hyphen.\n"},
		{"lock /a program --help", 1, "as in /locks/a -- echo hi.\n"},
		{"set /a -h", 1, "Unrecognized option: -h\n"},
	} {
		_, stderr, status := paddock(t, split("-server "+none+" "+row.line)...)
		if status != row.status || !strings.HasSuffix(stderr, row.ends) || strings.Count(stderr, "\n") > 2 {
			t.Errorf("%s: status %d and %q", row.line, status, stderr)
		}
	}
}

func TestAWatchOnNothingGetsAWarning(t *testing.T) {
	addr := serverWith(t, "create /config")
	_, stderr, status := lines(t, "addWatch /config\naddWatch /confg", "-server", addr)
	if stderr != "warning: /confg does not exist; the watch waits for its creation\n" || status != exitOK {
		t.Errorf("status %d and %q", status, stderr)
	}
}
