// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testport"
	"paddock/zktest"
)

// testdata/zkcli has sessions of zkCli 3.9.5: ">>> " is a typed line, "out| " and "err| " are
// the answers. deviations.txt has the shell's answers where they differ on purpose.
func TestRecordings(t *testing.T) {
	t.Parallel()
	addr := serverAddr(t, zktest.WithSetting("reconfigEnabled", "true"), zktest.WithSetting("enforceQuota", "true"))
	replay(t, "session-1-znodes.txt", addr)
	replay(t, "session-2-everything-else.txt", addr)
	replaySingle(t, addr)
	withoutTTL := zktest.Start(t, zktest.WithSetting("extendedTypesEnabled", "false"))
	replay(t, "session-3-quoting-watches-disconnect.txt", withoutTTL.Addr())
}

func TestRecordingsReadOnly(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e := zktest.Ensemble(t, 3, zktest.WithSetting("readonlymode.enabled", "true"))
		e.Server(2).Kill()
		e.Server(3).Kill()
		servertest.Await(t, "a read-only server", func() bool { return strings.Contains(e.Server(1).Log(), "serving read-only clients") })
		replay(t, "readonly-r.txt", e.Server(1).Addr(), "-r")
		replay(t, "readonly-without-r.txt", e.Server(1).Addr())
	})
}

func TestRecordingsReconfig(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e := zktest.Ensemble(t, 3, zktest.WithSetting("reconfigEnabled", "true"), zktest.WithSetting("skipACL", "yes"))
		e.Server(3).Kill() // it must not lead, or its removal may break the connection
		addr := e.Leader().Addr()
		e.Server(3).Restart()
		e.Followers()
		var ports []string
		members := strings.Fields(succeed(t, addr, "config"))[:3]
		for i, s := range e.Servers() {
			members[i] += ";" + s.Addr()
			own := strings.Split(members[i], ":")
			ports = append(ports, fmt.Sprint(24021+i), own[1], fmt.Sprint(24031+i), own[2], fmt.Sprint(24011+i), own[4])
		}
		succeed(t, addr, "reconfig", "-members", strings.Join(members, ","))
		longer := len(strings.TrimSpace(succeed(t, addr, "config"))) - 194 // than in the recording, by the digits of the ports
		ports = append(ports, "= 194", fmt.Sprint("= ", 194+longer), "= 250", fmt.Sprint("= ", 250+longer))
		// The recording adds servers that do not run, so server 3 must have joined again by then.
		settle := func(typed string) {
			if strings.HasPrefix(typed, "reconfig -members") || strings.Contains(typed, "-add server.9") {
				e.Followers()
			}
		}
		replayWith(t, "session-4-config-reconfig.txt", strings.NewReplacer(ports...), settle, "-server", addr)
	})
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

func recorded(t *testing.T, name string) string {
	text, err := os.ReadFile("testdata/zkcli/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func exchanges(text string) (all []exchange) {
	for _, part := range strings.Split("\n"+text, "\n>>> ")[1:] {
		typed, answer, _ := strings.Cut(part, "\n")
		all = append(all, exchange{typed, answer})
	}
	return all
}

// quotaNote always appears with Apache ZooKeeper, which does not reveal whether it enforces quotas.
var quotaNote = regexp.MustCompile(`note: a hard quota refuses writes only with enforceQuota=true.*\n`)

// comparer returns a function that compares answers with the recording name. Each of its
// deviations must occur exactly once.
func comparer(t *testing.T, name string, ports *strings.Replacer) func(x exchange, stdout, stderr string) {
	_, section, _ := strings.Cut(ports.Replace(recorded(t, "deviations.txt")), "\n== "+name)
	section, _, _ = strings.Cut(section, "\n== ")
	deviations := exchanges(section)
	t.Cleanup(func() {
		if len(deviations) > 0 {
			t.Errorf("%s: these deviations did not occur: %q", name, deviations)
		}
	})
	return func(x exchange, stdout, stderr string) {
		if os.Getenv("ZK_TEST_SERVER") != "" {
			stderr = quotaNote.ReplaceAllString(stderr, "")
		}
		got, want := essence(transcript(stdout, stderr)), essence(x.answer)
		switch i := slices.IndexFunc(deviations, func(d exchange) bool { return d.typed == x.typed && essence(d.answer) == got }); {
		case got == want:
		case i >= 0:
			deviations = slices.Delete(deviations, i, i+1)
		default:
			t.Errorf("%s\n>>> %s\n%s\nwant:\n%s", name, x.typed, got, want)
		}
	}
}

func transcript(stdout, stderr string) string {
	return lineStart.ReplaceAllString(stdout, "out| ") + "\n" + lineStart.ReplaceAllString(stderr, "err| ")
}

var singleRun = regexp.MustCompile(`(?s)\$ zkCli.sh (.*?)\n--stdout--\n(.*?)--stderr--\n(.*?exit status: \d+)`)

// replaySingle runs the commands that zkCli got as arguments. The status counts as a line of stderr.
func replaySingle(t *testing.T, addr string) {
	ports := strings.NewReplacer("127.0.0.1:24070", addr, "24199", fmt.Sprint(testport.Free(t)))
	compare := comparer(t, "one-shot.txt", ports)
	quoted := strings.NewReplacer("x y", `"x y"`, "client.cfg", `"`+privateFile(t, "")+`"`)
	for _, run := range singleRun.FindAllStringSubmatch(ports.Replace(recorded(t, "one-shot.txt")), -1) {
		if strings.Contains(run[1], "get -w") { // it waits for the event: see TestWatching
			continue
		}
		stdout, stderr, status := paddock(t, split(quoted.Replace(run[1]))...)
		compare(exchange{run[1], transcript(run[2], run[3])}, stdout, fmt.Sprint(stderr, "exit status: ", status))
	}
}

func replay(t *testing.T, name, addr string, options ...string) {
	ports := strings.NewReplacer("127.0.0.1:24070", addr, "127.0.0.1:24011", addr)
	replayWith(t, name, ports, func(string) {}, append(options, "-server", addr)...)
}

// replayWith types the lines of a recording, and calls settle before each.
func replayWith(t *testing.T, name string, ports *strings.Replacer, settle func(typed string), options ...string) {
	compare := comparer(t, name, ports)
	var s *shell
	var stdout, stderr strings.Builder
	for _, x := range exchanges(ports.Replace(recorded(t, name))) {
		switch {
		case strings.HasPrefix(x.typed, "<start"):
			s = &shell{out: newOutput(&stdout), err: newOutput(&stderr)}
			s.fromStdin, s.interactive, s.login.Dialer = true, true, dialerOf(t)
			if _, err := s.options(options); err != nil {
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
		settle(x.typed)
		if words := splitLine(cmp.Or(guesses[x.typed], x.typed)); len(words) > 0 {
			s.remember(x.typed)
			s.do(t.Context(), words)
			s.printEvents(&eventBatch{})
		}
		compare(x, stdout.String(), stderr.String())
	}
}

var (
	lineStart = regexp.MustCompile(`(?m)^`)
	// The prompt, the greeting and the session's events come at any time in zkCli.
	untimely = regexp.MustCompile(`\[zk: .*?\] |Connecting to .*|Welcome to .*|JLine .*|WATCHER::|WatchedEvent .* type:None .*`)
	// These name the program, the run or a Java class.
	particular = regexp.MustCompile(`(?s:(ZooKeeper -server|usage: paddock).*Command not found:?)|\w+ CLI version.*|` +
		`0x[1-9a-f]\w*|zxid: \d+|\b[1-9]000000[0-9a-f]{2}\b|org\.apache\.commons\S+ |` + date.String())
	systemWords = regexp.MustCompile(`(zk: connect to|/nonexistent:).*`) // they depend on the system
	answerLine  = regexp.MustCompile(`(?m)^(out|err)\| .*\S`)
)

// essence returns the lines of an answer that can be compared.
func essence(answer string) string {
	answer = particular.ReplaceAllString(untimely.ReplaceAllString(answer, ""), "")
	answer = systemWords.ReplaceAllString(answer, "$1")
	return strings.Join(answerLine.FindAllString(answer, -1), "\n")
}
