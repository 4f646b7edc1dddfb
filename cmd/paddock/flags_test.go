// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"paddock/internal/test/servertest"
)

// eachFlag calls f for every flag of every command.
func eachFlag(f func(*cobra.Command, *pflag.Flag)) {
	for cmd := range below(root()) {
		cmd.Flags().VisitAll(func(flag *pflag.Flag) { f(cmd, flag) })
	}
}

// The type of a flag is the word for its value in the help, since Go's type is often just a func.
// Flags that check their value at once must also agree on samples.
func TestAFlagIsTheSameEverywhere(t *testing.T) {
	type use struct{ command, value string }
	first := map[string]use{}
	eachFlag(func(cmd *cobra.Command, f *pflag.Flag) {
		if cmd.Name() == "handover" && f.Name == "to" { // a server, where others take a directory
			return
		}
		if cmd.Name() == "keep-members" && f.Name == "wait" { // released as a switch, unlike status --wait TIME
			return
		}
		if f.Name == "address" && (cmd.Name() == "history" || cmd.Name() == "undo") { // a client's, not one to listen on
			return
		}
		same := func(what, value string) {
			here := use{cmd.CommandPath(), value}
			if there, ok := first[f.Name+what]; !ok {
				first[f.Name+what] = here
			} else if here.value != there.value {
				t.Errorf("--%s, %s: %q and %q", f.Name, what, there, here)
			}
		}
		kind, _ := pflag.UnquoteUsage(f)
		same("type", strings.TrimSuffix(kind, ",...")) // backup asks only one server
		// Apache's zkCleanup.sh has given -n another meaning.
		if other := cmd.Flags().ShorthandLookup(first[f.Name+"letter"].value); other == nil || other == f {
			same("letter", f.Shorthand)
		}
		if strings.HasPrefix(f.Value.Type(), "string") {
			return
		}
		for _, sample := range strings.Fields("x true /a a:b 0x2 0x2^ 0x1..0x2 now 0 90m 2026-01-31") {
			same("takes "+sample, fmt.Sprint(f.Value.Set(sample) == nil))
		}
	})
}

func TestEveryTimeoutTakesBothForms(t *testing.T) {
	var commands []string
	eachFlag(func(cmd *cobra.Command, f *pflag.Flag) {
		if f.Name != "timeout" {
			return
		}
		commands = append(commands, cmd.Name())
		for text, want := range map[string]string{"7000": "7s", "8s": "8s", "0": "", "-1s": "", "soon": ""} {
			if err := f.Value.Set(text); (err != nil) != (want == "") || err == nil && f.Value.String() != want {
				t.Errorf("%s --timeout %s: %v, %v", cmd.Name(), text, f.Value, err)
			}
		}
	})
	for _, name := range strings.Fields("doctor handover restore status top undo") {
		if !slices.Contains(commands, name) {
			t.Errorf("%s has no --timeout", name)
		}
	}
}

func TestLongFlagWithOneDash(t *testing.T) {
	t.Parallel()
	eachFlag(func(cmd *cobra.Command, f *pflag.Flag) {
		for _, arg := range []string{"-" + f.Name, "-" + f.Name + "=x"} {
			if hint := dashHint(cmd, []string{"--json", arg}); hint != "; write --"+f.Name+" with two dashes" {
				t.Errorf("%s %s: %q", cmd.CommandPath(), arg, hint)
			}
		}
	})
	for line, want := range map[string]string{
		"undo /a --since 1h -server zk1":    "--server",
		"undo /a --since 1h -no-versions":   "--no-versions", // it begins like -n
		"log chop log.1 --at 0x1 -output x": "--output",      // pflag reads -o utput
		"log repair log.1 -output=x":        "--output",      // and -o utput=x
		"snapshot repair data -out=x":       "--output",
		"log repair -o x -output=y log.1":   "--output",
		"server -verbose":                   "--verbose",
		"status -help":                      "--help",
		"-version":                          "--version",
		"status -nothing":                   "",
	} {
		cmd := paddock(strings.Fields(line)...)
		out, _ := cmd.CombinedOutput()
		_, hint, _ := strings.Cut(strings.TrimSuffix(string(out), " with two dashes\n"), "; write ")
		if code := cmd.ProcessState.ExitCode(); code != 2 || hint != want {
			t.Errorf("%s: status %d and %q", line, code, out)
		}
	}
}

func TestShortFlagsAndValuesAreNoLongFlags(t *testing.T) {
	cmd, _, err := root().Find([]string{"log", "repair"})
	must(t, err)
	for _, line := range []string{"-o x", "-o=x", "-ofile", "-oout", "-ok=v", "-o -json", "--output -output=x", "-o x -- -json"} {
		if hint := dashHint(cmd, strings.Fields(line)); hint != "" {
			t.Errorf("%s%s", line, hint)
		}
	}
}

func TestZeroIsAnAgeInEveryCommand(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"history /", "log print"} {
		out, _ := paddock(append(strings.Fields(command), "--from", t.TempDir(), "--since", "0")...).CombinedOutput()
		if !strings.HasPrefix(string(out), "paddock: warning: --since 0 means") ||
			strings.Contains(string(out), "invalid") {
			t.Errorf("%s: %q", command, out)
		}
	}
}

func TestHelpGroupsTheCommands(t *testing.T) {
	t.Parallel()
	out, err := paddock("--help").Output()
	must(t, err)
	want := `(?s)running servers:\n  4lw .*files:\n  diff .*\nAdditional Commands:\n  completion [^\n]*\n  help [^\n]*\n  version [^\n]*\n\n`
	if !regexp.MustCompile(want).Match(out) {
		t.Errorf("%s", out)
	}
}

func TestServerFlagIsLikeAnArgument(t *testing.T) {
	t.Parallel()
	addr := servertest.Start(t, servertest.Options{Settings: map[string]string{"4lw.commands.whitelist": "*,hand"}}).Addr()
	for _, tt := range []struct {
		line, want string
		code       int
	}{
		{"status --server ADDR", "^ADDR  ready .*\n$", 0},
		{"status --server ADDR/app --server ADDR ADDR", "^(ADDR  ready .*\n){3}$", 0},
		{"status --server ADDR --json", `^{"address":"ADDR","state":"ready","mode":"standalone","zxid":"0x0",` +
			`"product":"paddock","version":"[0-9.]+"}\n$`, 0},
		{"top --server ADDR --interval 100ms", "ADDR standalone\n", 0},
		{"doctor --server ADDR --skip disk", "^examined ADDR: standalone\n[^e]", 0},
		{"handover --server ADDR --json", "^paddock: ADDR: refused: this server is alone\n$", 1},
		{"status --server=", "names no host", 2}, // an unset variable must not mean the default server
		{"top --server=", "names no host", 2},
		{"doctor --server=", "names no host", 2},
		{"handover --server=", "names no host", 1},
	} {
		cmd := paddock(strings.Fields(strings.ReplaceAll(tt.line, "ADDR", addr) + " --timeout 60000")...)
		out, _ := cmd.CombinedOutput()
		if code := cmd.ProcessState.ExitCode(); code != tt.code || !regexp.MustCompile(strings.ReplaceAll(tt.want, "ADDR", addr)).Match(out) {
			t.Errorf("%s: status %d and %q", tt.line, code, out)
		}
	}
}

func TestCompletionOffersShellCommands(t *testing.T) {
	t.Parallel()
	const files, noFiles = ":0\n", ":4\n" // cobra's directives
	for _, tt := range []struct{ name, line, want string }{
		{"first word", "cli dele", "delete\ndeleteall\n" + noFiles},
		{"after options", "cli -server localhost:2181 -r who", "whoami\n" + noFiles},
		{"after help", "cli help who", "whoami\n" + noFiles},
		{"no match", "cli nosuch", noFiles},
		{"value of an option", "cli -jaas c", files},
		{"argument of a command", "cli import c", files},
	} {
		t.Run(tt.name, func(t *testing.T) {
			out, err := paddock(strings.Fields("__completeNoDesc " + tt.line)...).Output()
			must(t, err)
			if string(out) != tt.want {
				t.Errorf("got %q, want %q", out, tt.want)
			}
		})
	}
}

func TestRequiredFlagsOfChopAndRepair(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"log chop log.1 --output x":  "--at is required",
		"snapshot chop d --output x": "--at is required",
		"snapshot repair d":          "--output is required",
	} {
		out, _ := paddock(strings.Fields(line)...).CombinedOutput()
		if !strings.Contains(string(out), want) {
			t.Errorf("%s: %q", line, out)
		}
	}
}

func TestTimeWithoutQuotes(t *testing.T) {
	for _, command := range []string{"history", "history /a", "undo /a"} {
		cmd := paddock(strings.Fields(command + " --since 2026-01-31 12:00:00+01:00")...)
		out, _ := cmd.CombinedOutput()
		if code := cmd.ProcessState.ExitCode(); code != 2 || !strings.Contains(string(out), "in quotes") {
			t.Errorf("%s: status %d and %q", command, code, out)
		}
	}
}
