// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/creack/pty"

	"paddock/internal/sys/buildinfo"
	"paddock/internal/test/servertest"
)

// screenOf returns what a command prints on a terminal of 80 columns, whatever its exit status.
func screenOf(t *testing.T, args ...string) string {
	t.Helper()
	cmd := paddock(args...)
	cmd.Env = append(cmd.Environ(), "NO_COLOR=1")
	screen, err := pty.StartWithSize(cmd, &pty.Winsize{Rows: 24, Cols: 80})
	must(t, err)
	defer screen.Close()
	out, _ := io.ReadAll(screen) // Linux reports the end as EIO
	cmd.Wait()
	return strings.ReplaceAll(string(out), "\r", "")
}

func wantFitsScreen(t *testing.T, out string) {
	t.Helper()
	for line := range strings.SplitSeq(out, "\n") {
		if len(line) > 80 {
			t.Errorf("line is not wrapped: %s", line)
		}
	}
}

func TestStatusOfAnOutageFitsATerminal(t *testing.T) {
	t.Parallel()
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{})
	e.Start(1)
	var out string
	servertest.Await(t, "a reason that names the peers", func() bool {
		out = screenOf(t, "status", e.Addr())
		return strings.Contains(out, "server 3:")
	})
	wantFitsScreen(t, out)
	_, notes, _ := strings.Cut(out, "\n\n")
	if !strings.Contains(notes, "\n  - server 3: ") {
		t.Errorf("want the peers below the table:\n%s", out)
	}
	if out := screenOf(t, "status", "--json", e.Addr(1)); !json.Valid([]byte(out)) {
		t.Errorf("want JSON:\n%s", out)
	}
}

func TestStatusOfAnEnsembleEndsWithASummary(t *testing.T) {
	t.Parallel()
	settings := steady(map[string]string{"4lw.commands.whitelist": "*"})
	e := servertest.NewEnsemble(t, "pppo", servertest.Options{Settings: settings})
	e.Start()
	for id, summary := range []string{
		"3 of 3 voters are ready; the ensemble can lose 1",
		"2 of 3 voters are ready; the ensemble can lose 0",
	} {
		if id > 0 {
			e.Stop(id)
		}
		servertest.Await(t, summary, func() bool {
			return strings.HasSuffix(screenOf(t, "status", "--ensemble", e.Addr()), "\n\n"+summary+"\n")
		})
	}
}

func TestOnlyTerminalsGetVersionsAndIncompleteChecks(t *testing.T) {
	t.Parallel()
	s := servertest.Start(t, servertest.Options{})
	for command, text := range map[string]string{"status": "paddock  " + buildinfo.Version, "doctor": "checks incomplete"} {
		if out := screenOf(t, command, s.Addr()); !strings.Contains(out, text) {
			t.Errorf("%s on a terminal lacks %q:\n%s", command, text, out)
		}
		out, err := paddock(command, s.Addr()).Output()
		if err != nil || strings.Contains(string(out), text) {
			t.Errorf("%s in a pipe: %v:\n%s", command, err, out)
		}
	}
}
