// SPDX-License-Identifier: Apache-2.0

//go:build unix

package shell

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/term"

	"paddock/internal/test/testutil"
	"paddock/zktest"
)

// Keys.
const (
	up, left                   = "\x1b[A", "\x1b[D"
	ctrlA, ctrlC, ctrlD, ctrlR = "\x01", "\x03", "\x04", "\x12"
	ctrlZ                      = "\x1a"
)

func TestTerminalEditsAndCompletes(t *testing.T) {
	t.Parallel()
	addr := serverWith(t, "create /alpha one\ncreate /alphabet two\ncreate /alphabet/漢字 three")
	p := sitDown(t, "-server "+addr).sees("Connecting to "+addr, "state:SyncConnected type:None", "[zk: "+addr+"(CONNECTED) 0] ")
	p.types("cre\t/beta v\r").sees("Created /beta\n", " 1] ")
	p.types("get /al\t\t").sees("alphabet").types("b").types("et/\t\r").sees("three\n", " 2] ")
	p.types("et /alpa"+left+"h"+ctrlA+"g\r").sees("one\n", " 3] ")
	p.types(up+up+"\r").sees("three\n", " 4] ")
	p.types(ctrlR+"betx\x7fa\r").sees("Node already exists: /beta\n", " 5] ")
	p.types("delete /beta"+ctrlC).sees("^C", "\n", " 5] ")
	p.types("get --j\t/be\t\r").sees(`{"data":"v","path":"/beta"`, " 6] ")
	p.types("get /alpha\rget /alphabet\rget /none\r").sees("one\n", "two\n", " 9] ") // typed ahead
	p.types(ctrlR+"/alpha"+ctrlR+"\r").sees("one\n", " 10] ")
	long := strings.Repeat("x", 10_000)
	p.types("set /alpha "+long+"y\rget /alpha\r").sees(" 11] ", long+"y\n", " 12] ")
	p.types("get /none\r").sees(" 13] ").types(ctrlD).sees("state:Closed").exits(exitFailed)
}

func TestTerminalPrintsEventsWhileOneTypes(t *testing.T) {
	t.Parallel()
	addr := serverWith(t, "create /watched old")
	p := sitDown(t, "-server "+addr).sees(" 0] ")
	p.types("get -w /watched\r").sees("old\n", " 1] ").types("get /wat").sees("get /wat")
	paddock(t, "-server", addr, "set", "/watched", "new")
	p.sees("WATCHER::", "type:NodeDataChanged path:/watched", " 1] get /wat")
	p.types("ched\r").sees("new\n", " 2] ").types("quit\r").exits(exitOK)
}

func TestTerminalFollowsTheSession(t *testing.T) {
	t.Parallel()
	server := zktest.Start(t)
	p := sitDown(t, "-server "+server.Addr()).sees(" 0] ")
	p.types("addWatch /\r").sees(" 1] ")
	server.Stop()
	p.sees("state:Disconnected", "(CONNECTING) 1] ")
	p.types("ls2 /\r").sees("deprecated").types(ctrlC).sees("interrupted", " 2] ") // the command waits for a connection
	p.types("removewatches / -l\r").sees("PersistentWatchRemoved", " 3] ")
	p.types("removewatches / -l\r").sees("No such watcher", " 4] ")
	late := sitDown(t, "-server "+server.Addr()).sees("(NOT_CONNECTED) 0] ")
	sitDown(t, "-waitforconnection -timeout 200 -server "+server.Addr()).exits(exitFailed)
	server.Restart()
	late.types("ls /\r").sees("[zookeeper]", "(CONNECTED) 1] ")
	p.sees("state:SyncConnected type:None", "(CONNECTED) 4] ")
	p.types("removewatches /\r").sees("No such watcher", " 5] ")
	p.types("addauth nosuch x\r").sees("state:AuthFailed", "(AUTH_FAILED) 6] ")
	p.types("connect\r").sees("state:SyncConnected", "(CONNECTED) 7] ")
	p.types("close\r").sees("state:Closed", "(CLOSED) 8] ")
	if n := strings.Count(p.text(), "state:Disconnected"); n != 1 {
		t.Errorf("the loss of the connection was printed %d times", n)
	}
}

func TestTerminalKeepsHistory(t *testing.T) {
	t.Parallel()
	args, home := "-server "+serverWith(t, "create /a kept"), t.TempDir()
	p := sitDown(t, args, "HOME="+home).sees(" 0] ")
	p.types("get /a\raddauth digest joe:secret\r create /b hidden\r").sees(" 3] ").types(ctrlD).exits(exitOK)
	sitDown(t, args, "HOME="+home, "PADDOCK_HISTORY=").sees(" 0] ").types("ls /\r").sees(" 1] ")
	file := filepath.Join(home, ".paddock_history")
	if text, err := os.ReadFile(file); string(text) != "get /a\n" {
		t.Fatalf("the history is %q, %v", text, err)
	}
	if info, _ := os.Stat(file); info.Mode().Perm() != 0o600 {
		t.Errorf("the history has the mode %v", info.Mode())
	}
	sitDown(t, args, "PADDOCK_HISTORY="+file).sees(" 0] ").types(up + "\r").sees("kept\n")
	sitDown(t, args, "PADDOCK_HISTORY="+home).sees("the history is not saved", " 0] ").types("get /a\r").sees("kept\n")
}

func TestColoursAndBinaryData(t *testing.T) {
	addr := serverWith(t, "create /bin\nset -b /bin G1sySv8AwpvDqQ==")
	coloured := regexp.MustCompile(`\x1b\[3\dm`)
	for env, want := range map[string]bool{"TERM=xterm": true, "NO_COLOR=1": false, "TERM=dumb": false} {
		p := sitDown(t, "-server "+addr, env).sees(" 0] ")
		p.types("get /bin\r").sees(`\x1b[2J\xff\x00\u009bé`, " 1] ")
		p.types("get /none\r").sees("does not exist", " 2] ").types(ctrlD).exits(exitFailed)
		if coloured.MatchString(p.screen.String()) != want {
			t.Errorf("%s: %q", env, p.screen.String())
		}
	}
	t.Setenv("TERM", "xterm")
	stdout, stderr, _ := lines(t, "get /bin\nget /none", "-server", addr)
	if stdout != "\x1b[2J\xff\x00\u009bé\n" || stderr != "Node does not exist: /none\n" {
		t.Errorf("without a terminal: %q, %q", stdout, stderr)
	}
}

// SIGTERM ends the session and restores the terminal. A half-typed line does not run.
func TestTerminalAfterSIGTERM(t *testing.T) {
	t.Parallel()
	addr := serverWith(t, "create /a")
	p := sitDown(t, "-server "+addr).sees(" 0] ")
	p.types("create -e /e\r").sees(" 1] ").types("delete /a").sees("delete /a")
	raw, err := term.GetState(int(p.tty.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	p.cmd.Process.Signal(syscall.SIGTERM)
	p.exits(exitFailed)
	if now, err := term.GetState(int(p.tty.Fd())); err != nil || *now == *raw {
		t.Errorf("the terminal is still raw (%v)", err)
	}
	if stdout, _, _ := paddock(t, "-server", addr, "ls", "/"); stdout != "[a, zookeeper]\n" {
		t.Errorf("ls: %q", stdout)
	}
}

func TestTimedTerminalSuspends(t *testing.T) {
	testutil.Timed(t) // sh would take a stop from outside for that of Ctrl-Z
	args := "-server " + serverWith(t, "create /alpha one")
	p := sitDownAt(t, []string{"sh", "-mc", `"$@"; echo suspended; read word; echo "read $word"; fg`, "sh"}, args)
	p.sees(" 0] ").types("get /al" + ctrlZ).sees("suspended")
	p.types("this\r").sees("read this", " 0] get /al") // a raw terminal would not end the line at \r
	p.types("\t").sees("pha").types("\r").sees("one\n", " 1] ").types(ctrlD).exits(exitOK)
}

// Without job control, as in a container, the shell continues after Ctrl-Z.
func TestTerminalWithoutJobControl(t *testing.T) {
	t.Parallel()
	args := "-server " + serverWith(t, "create /alpha one")
	sitDown(t, args).sees(" 0] ").types("get /al" + ctrlZ + "pha\r").sees("one\n")
}

// The keys of a recording of zkCli. There a second Tab opens a menu that takes the next Enter, and
// Up arrived as text. Here each Enter runs a line.
func TestTerminalRecording(t *testing.T) {
	t.Parallel()
	answers := [][]string{
		{"Created /alpha\n", " 1] "}, {"Created /alphabet\n", " 2] "}, {"ls /alpha"}, {"alpha  alphabet"}, {"[]\n", " 3] "},
		{"get  getAcl  getAllChildrenNumber  getEphemerals"}, {"getEphemerals"}, {"/zookeeper"}, {" 4] "},
		{"get /zookeeper"}, {" 5] "}, {"Created /beta\n", " 6] "}, {"(search: alpha) "}, {"[]\n", " 7] "}, {"^C", " 7] "},
		{"[alpha, alphabet, beta, zookeeper]\n", " 8] "},
		{"0 - create /alpha 1\n", "5 - create /beta v\n6 - ls /alpha\n7 - ls /\n8 - history\n", " 9] "}, {"state:Closed"},
	}
	p := sitDown(t, "-server "+serverAddr(t)).sees(" 0] ")
	for i, sent := range regexp.MustCompile(`<<sent b'(.*?)'>>`).FindAllStringSubmatch(recorded(t, "pty-interactive-tab-history.txt"), -1) {
		keys, _ := strconv.Unquote(`"` + sent[1] + `"`)
		p.types(keys).sees(answers[i]...)
	}
	p.exits(exitOK)
}

func pasted(text string) string { return "\x1b[200~" + text + "\x1b[201~" }

func TestTerminalRunsAPasteAfterEnter(t *testing.T) {
	t.Parallel()
	addr, history := serverWith(t, "create /a old"), "PADDOCK_HISTORY="+filepath.Join(t.TempDir(), "history")
	p := sitDown(t, "-server "+addr, history).sees(" 0] ")
	p.types(pasted("delete /a\rls /\r")).sees("> ls /").types(ctrlC).sees("^C", " 0] ")
	p.types(pasted("get /a\r# it's\rset /a '{\r\t1\r}'\r")+"\r").sees("old\n", " 2] ").types(ctrlD).exits(exitOK)

	p = sitDown(t, "-server "+addr, history).sees(" 0] ")
	p.types("get /a\r").sees("{\n\t1\n}\n", " 1] ").types("set /a x\r").sees(" 2] ")
	p.types(up+up+up+"\r").sees(" 3] ").types("get /a\r").sees("{\n\t1\n}\n", " 4] ")
	p.types(pasted("watch -f /a\rdelete /a") + "\r").sees("Watching").types(ctrlC).sees(" 5] ")
	p.types("ls /\r").sees("[a, zookeeper]")
}

func TestOpenQuote(t *testing.T) {
	t.Parallel()
	addr := serverWith(t, "create /a old")
	p := sitDown(t, "-server "+addr).sees(" 0] ")
	p.types("set /a '{\r").sees("\n> ").types(ctrlC).sees(" 0] ").types("get /a\r").sees("old\n")
	p = sitDown(t, "-server "+addr, "TERM=dumb").sees(" 0] ")
	p.types("set /a '{\r").sees("A quote is not closed", " 0] ").types("get /a\r").sees("old\n")
}
