// SPDX-License-Identifier: Apache-2.0

package main

import (
	"regexp"
	"strings"
	"testing"
)

func TestUsualWaysToHelp(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		line, says string
	}{
		{"help cli", "  deleteall path"},
		{"help cli create", "ephemeral"},
		{"help create", "ephemeral"},
		{"help get", "paddock get [--at POINT] PATH"},
		{"help admin set", "paddock admin set KEY=VALUE"},
		{"help", "Run a server:"},
	} {
		if out, err := paddock(strings.Fields(row.line)...).Output(); err != nil || !strings.Contains(string(out), row.says) {
			t.Errorf("%s: %v and %q", row.line, err, out)
		}
	}
}

func TestHelpGroupsAndWrapsFlags(t *testing.T) {
	t.Parallel()
	out, err := paddock("undo", "--help").Output()
	must(t, err)
	_, flags, _ := strings.Cut(string(out), "\n\nFlags:\n")
	general, rest, _ := strings.Cut(flags, "\nTLS Flags:\n")
	tls, login, _ := strings.Cut(rest, "\nLogin Flags:\n")
	for option, group := range map[string]string{
		"-n, --dry-run  ": general, "--from SOURCE  ": general,
		"--tls  ": tls, "--tls-keystore FILE  ": tls,
		"--auth SCHEME:DATA  ": login, "--kerberos  ": login,
	} {
		if !strings.Contains(group, option) || strings.Count(flags, option) != 1 {
			t.Errorf("want %q once, in its group:\n%s", option, out)
		}
	}
	if stray := regexp.MustCompile(`(?m)^ {6}--(tls|sasl).*`).FindString(general); stray != "" {
		t.Errorf("flag is not in its group: %s", stray)
	}
	for line := range strings.SplitSeq(flags, "\n") {
		if len(line) > 100 {
			t.Errorf("line is not wrapped: %s", line)
		}
	}
}

func TestAnUnknownWordGetsTwoLines(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		line   string
		status int
		ends   string
	}{
		{"sevrer", 2, "Did you mean paddock server?"},
		{"craete /a", 2, "Did you mean paddock cli create?"},
		{"shell", 2, "write: paddock cli"},
		{"put /a b", 2, "paddock cli create or paddock cli set."},
		{"member list", 2, "paddock cli config."},
		{"members", 2, "paddock cli config."},
		{"recover", 2, "paddock container recover."},
		{"sessions", 2, "use paddock top."},
		{"snapshot save x.db", 2, "paddock backup."},
		{"nosuch", 2, "paddock --help lists the commands."},
		{"admin end-sesion 0x1 --admin x", 2, "Did you mean paddock admin end-session?"},
		{"server statsu", 2, "Did you mean paddock server status?"},
		{"backup verfy x", 2, "Did you mean paddock backup verify?"},
		{"server --datadir x", 2, "Did you mean --data-dir?"},
		{"server --nosuch", 2, "paddock server --help lists the flags"},
		{"help sevrer", 0, "Did you mean paddock server?"},
		{"get /colour --server x", 2, "paddock cli get PATH"},
	} {
		dir := t.TempDir()
		cmd := paddock(strings.Fields(row.line)...)
		cmd.Dir, cmd.Env = dir, append(cmd.Environ(), "HOME="+dir, "XDG_DATA_HOME="+dir)
		out, _ := cmd.CombinedOutput()
		fits := strings.Count(string(out), "\n") <= 2 && strings.HasSuffix(string(out), row.ends+"\n")
		if status := cmd.ProcessState.ExitCode(); status != row.status || !fits {
			t.Errorf("%s: status %d and %q", row.line, status, out)
		}
	}
}

func TestAPathThatNamesNothingGetsAWarning(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"history PATH --from DIR", "history PATH --since 0s --from DIR", "diff now now PATH --from DIR",
		"log print DIR --path PATH", "snapshot print DIR --path PATH",
		"log compare DIR DIR --path PATH", "snapshot compare DIR DIR --path PATH"} {
		for path, warns := range map[string]bool{"/p1": false, "/pl": true} {
			var stderr strings.Builder
			cmd := paddock(strings.Fields(strings.NewReplacer("PATH", path, "DIR", allTypes).Replace(line))...)
			cmd.Stderr = &stderr
			if err := cmd.Run(); err != nil || strings.Contains(stderr.String(), path) != warns {
				t.Errorf("%s with %s: %v and %q", line, path, err, &stderr)
			}
		}
	}
}
