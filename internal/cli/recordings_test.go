// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paddock/internal/servertest"
	"paddock/zk"
	"paddock/zktest"
)

// testdata/zkcli has sessions of zkCli 3.9.5: ">>> " is a typed line, "out| " and "err| " are
// the answers. deviations.txt has the shell's answers where they differ on purpose.
func TestRecordings(t *testing.T) {
	server := zktest.Start(t, zktest.WithSetting("reconfigEnabled", "true"), zktest.WithSetting("enforceQuota", "true"))
	replay(t, "session-1-znodes.txt", server.Addr())
	replay(t, "session-2-everything-else.txt", server.Addr())
	withoutTTL := zktest.Start(t, zktest.WithSetting("extendedTypesEnabled", "false"))
	replay(t, "session-3-quoting-watches-disconnect.txt", withoutTTL.Addr())
	e := zktest.Ensemble(t, 3, zktest.WithSetting("readonlymode.enabled", "true"))
	e.Server(2).Kill()
	e.Server(3).Kill()
	servertest.Await(t, "a read-only server", func() bool { return strings.Contains(e.Server(1).Log(), "are served reads") })
	replay(t, "readonly-r.txt", e.Server(1).Addr(), "-r")
}

// guesses are lines that zkCli does not run as they are typed, and what it runs instead. The
// shell does not guess, so the replay types the second form to stay in step.
var guesses = map[string]string{
	"create /a/badperm v world:anyone:rq": "create /a/badperm v world:anyone:r",
	"set -b /a !!!":                       "set -b /a set=", // "!!" became the line before
	"delete /a/c 3":                       "delete /a/c 0",
	"addWatch /y":                         "addWatch -m PERSISTENT /y",
	`"`:                                   "create /q1 unclosed",
	"set /x a b c":                        "set /x a",
	"ls /x /y":                            "ls /x watch",
}

type exchange struct{ typed, answer string }

func readRecording(t *testing.T, name string) (all []exchange) {
	text, err := os.ReadFile("testdata/zkcli/" + name)
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range strings.Split("\n"+string(text), "\n>>> ")[1:] {
		typed, answer, _ := strings.Cut(part, "\n")
		all = append(all, exchange{typed, answer})
	}
	return all
}

// replay types the lines of a recording.
func replay(t *testing.T, name, addr string, options ...string) {
	deviations := readRecording(t, "deviations.txt")
	var s *shell
	var stdout, stderr strings.Builder
	for _, x := range readRecording(t, name) {
		switch {
		case strings.HasPrefix(x.typed, "<start"):
			s = &shell{out: newOutput(&stdout), err: newOutput(&stderr), timeout: zk.DefaultSessionTimeout}
			s.fromStdin, s.interactive = true, true
			if _, err := s.options(append(options, "-server", addr)); err != nil {
				t.Fatal(err)
			}
			defer s.close() // not sooner: zkCli crashed, and left its session open
			continue
		case x.typed == "<end of input>", x.typed == "help": // zkCli has no command help
			continue
		case x.typed == "## server stopped": // see TestTerminalFollowsTheSession
			return
		}
		stdout.Reset()
		stderr.Reset()
		typed := strings.ReplaceAll(cmp.Or(guesses[x.typed], x.typed), "127.0.0.1:24070", addr)
		if words := splitLine(typed); len(words) > 0 {
			s.remember(x.typed)
			s.do(t.Context(), words)
			s.printEvents(&eventBatch{})
		}
		got := essence(lineStart.ReplaceAllString(stdout.String(), "out| ") + "\n" + lineStart.ReplaceAllString(stderr.String(), "err| "))
		deviates := func(d exchange) bool { return d.typed == x.typed && essence(d.answer) == got }
		if want := essence(x.answer); got != want && !slices.ContainsFunc(deviations, deviates) {
			t.Errorf("%s\n>>> %s\n%s\nwant:\n%s", name, x.typed, got, want)
		}
	}
}

var (
	lineStart = regexp.MustCompile(`(?m)^`)
	// The prompt, the greeting and the session's events come at any time in zkCli.
	untimely = regexp.MustCompile(`\[zk: .*?\] |Welcome to .*|JLine .*|WATCHER::|WatchedEvent .* type:None .*`)
	// These name the program, the run or a Java class.
	particular = regexp.MustCompile(`(?s:(ZooKeeper -server|usage: paddock).*Command not found:?)|\w+ CLI version.*|` +
		`0x[1-9a-f]\w*|zxid: \d+|org\.apache\.commons\S+ |` + date.String())
	answerLine = regexp.MustCompile(`(?m)^(out|err)\| .*\S`)
)

// essence returns the lines of an answer that can be compared.
func essence(answer string) string {
	answer = particular.ReplaceAllString(untimely.ReplaceAllString(answer, ""), "")
	return strings.Join(answerLine.FindAllString(answer, -1), "\n")
}
