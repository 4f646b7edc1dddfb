// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"strings"
	"testing"

	"paddock/internal/test/servertest"
)

func TestShellWrapsHelpAndHintsOnATerminal(t *testing.T) {
	t.Parallel()
	addr := servertest.Start(t, servertest.Options{}).Addr()
	run := func(line string) string { return screenOf(t, strings.Fields("cli -server "+addr+" "+line)...) }
	for line, want := range map[string]string{
		"help create":                      "`-f file`",
		"help find":                        "-name",
		"create --help":                    "`-f file`",
		"create /a/missing/parent/child":   "`create -p`",
		"setAcl -R -n / digest:a:pw:cdrwa": "`addauth digest USER:PASSWORD`",
	} {
		out := run(line)
		wantFitsScreen(t, out)
		if !strings.Contains(out, want) {
			t.Errorf("%s: want %q in:\n%s", line, want, out)
		}
	}
	const fromZkCli = "'delete path [version]' has been deprecated. Please use 'delete [-v version] path' instead.\n"
	if out := run("delete /a 1"); !strings.Contains(out, fromZkCli) {
		t.Errorf("want zkCli's line unchanged:\n%s", out)
	}
}
