// SPDX-License-Identifier: Apache-2.0

//go:build unix

package shell

import (
	"strings"
	"testing"
)

func TestSubtreesOnTerminal(t *testing.T) {
	t.Parallel()
	addr := serverAddr(t)
	p := sitDown(t, "-server "+addr, `EDITOR=e() { test -t 0 && test -t 1 && echo editing && read text && echo "$text" >"$1"; }; e`)
	p.sees(" 0] ").types("import testdata/app.json\r").sees("comparing [", "writing [", "100% 6/6 changes", "6 created")
	p.sees(" 1] ").types("export /app\r").sees("reading 0 znodes", `"dataBase64"`)
	p.sees(" 2] ").types("edit /app/db\r").sees("editing").types("typed\r")
	p.sees(" 3] ").types("grep typ /app\r").sees("/app/db:typed")
	p.sees(" 4] ").types("watch -fd /app\r").sees("Watching /app")
	succeed(t, addr, "set", "/app", "\x1b[2J")
	p.sees(`NodeDataChanged /app "\x1b[2J"`).types("\x03")
	p.sees(" 5] ").types("tree /app\r").sees("└── key")
	p.sees(" 6] ").types("cp --json /app /copy\r").sees(`"created":6`)
	p.sees(" 7] ").types("deleteall /app\r").sees("listing ", "deleting [", "6/6 znodes")
	p.sees(" 8] ").types("setAcl -R /copy/db world:anyone:r\r").sees("[y/N] ").types("y\r").sees("listing ", "setting [", "3/3 ACLs")
	p.sees(" 9] ").types("deleteall -n /copy/key\r").sees("1 deleted (dry run)", "The dry run read from "+addr,
		" at zxid 0x")
	p.sees(" 10] ").types(ctrlD).exits(exitOK)
	if !strings.Contains(p.screen.String(), "├── \x1b[34mdb\x1b[0m") {
		t.Error("tree has no colours")
	}
	if strings.Count(p.text(), "6/6 changes") != 1 {
		t.Error("cp --json shows progress")
	}
}
