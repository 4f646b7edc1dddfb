// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/sys/buildinfo"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
)

// A command line that cannot be understood has a status of its own.
func TestExitStatusOfACommand(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"sevrer": `unknown command "sevrer"`, "ls /": "paddock cli ls", "create -e /a": "paddock cli create",
		"start": "paddock server [zoo.cfg]", "conf/zoo.cfg": "paddock server conf/zoo.cfg",
	} {
		said, err := paddock(strings.Fields(line)...).CombinedOutput()
		var exit *exec.ExitError
		if !errors.As(err, &exit) || exit.ExitCode() != 2 || !strings.Contains(string(said), want) {
			t.Errorf("%s: %v, %s", line, err, said)
		}
	}
}

// The version is to be had in every form that people try.
func TestVersion(t *testing.T) {
	t.Parallel()
	for _, arg := range []string{"version", "--version", "-v", "--version history", "-v status"} {
		if said, err := paddock(strings.Fields(arg)...).Output(); err != nil || !strings.HasPrefix(string(said), "paddock "+buildinfo.Version+" (revision ") || strings.Count(string(said), "\n") != 1 {
			t.Errorf("%s: %v, %q", arg, err, said)
		}
	}
}

// Scripts tell why a server did not start by its exit status: each is that of
// Apache's, and the last line says what was wrong.
func TestExitStatus(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer taken.Close()
	_, port, _ := net.SplitHostPort(taken.Addr().String())
	for _, tc := range []struct {
		name   string
		config string // DIR is an empty directory
		args   []string
		status int
		says   string
	}{
		{"no such file", "", nil, 2, "none.cfg"},
		{"no such flag", "dataDir=DIR\nclientPort=0\n", []string{"--nothing"}, 2, "--nothing"},
		{"a flag without a value", "dataDir=DIR\nclientPort=0\n", []string{"--port", ""}, 2, "--port"},
		{"too many arguments", "dataDir=DIR\nclientPort=0\n", []string{"a", "b", "c", "d"}, 2, "accepts at most 4 arg"},
		{"a wrong value", "dataDir=DIR\nclientPort=many\n", nil, 2, "clientPort"},
		{"the client port is taken", "dataDir=DIR\nclientPortAddress=127.0.0.1\nclientPort=" + port + "\n", nil, 1, "address already in use. Is a server running already?"},
		{"no directory, and none may be made", "dataDir=DIR/none\nclientPort=0\ndatadir.autocreate=false\n", nil, 3, "DIR/none"},
		{"a file in the place of the directory", "dataDir=DIR/myid/data\nclientPort=0\n", nil, 3, "DIR/myid"},
		{"a log among the snapshots", "dataDir=DIR/mixed\ndataLogDir=DIR/logs\nclientPort=0\n", nil, 3, "mixed"},
		{"the election port is taken", "dataDir=DIR\nclientPort=0\ninitLimit=5\nsyncLimit=5\nelectionPortBindRetry=1\nserver.1=127.0.0.1:1:" + port +
			"\nserver.2=127.0.0.1:2:3\nserver.3=127.0.0.1:4:5\n", nil, 14, "election port 127.0.0.1:" + port},
	} {
		t.Run(tc.name, func(t *testing.T) {
			dir := t.TempDir()
			must(t, os.WriteFile(filepath.Join(dir, "myid"), []byte("1"), 0o644))
			must(t, os.MkdirAll(filepath.Join(dir, "mixed", "version-2"), 0o755))
			must(t, os.WriteFile(filepath.Join(dir, "mixed", "version-2", "log.1"), nil, 0o644))
			file := filepath.Join(dir, "none.cfg")
			if tc.config != "" {
				file = filepath.Join(dir, "zoo.cfg")
				must(t, os.WriteFile(file, []byte(strings.ReplaceAll(tc.config, "DIR", dir)), 0o644))
			}
			said, err := paddock(append([]string{"server", file}, tc.args...)...).CombinedOutput()
			var exit *exec.ExitError
			if !errors.As(err, &exit) || exit.ExitCode() != tc.status {
				t.Errorf("%v, want status %d", err, tc.status)
			}
			lines := strings.Split(strings.TrimSpace(string(said)), "\n")
			if says, last := strings.ReplaceAll(tc.says, "DIR", dir), lines[len(lines)-1]; !strings.Contains(last, says) {
				t.Errorf("the last line is %q, not about %q", last, says)
			}
		})
	}
}

// Of arguments that are no configuration file the message says what is wanted, and
// it does not repeat what may be a password.
func TestArgumentsOfServer(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		args []string
		says string
	}{
		{[]string{""}, `"" is not a configuration file`},
		{[]string{"start"}, "usage: paddock server start zoo.cfg"},
		{[]string{"strat", "zoo.cfg"}, `"strat" is neither a subcommand nor a port`},
		{[]string{"start-foreground", "zoo.cfg"}, "Invalid config, exiting abnormally"},
		{[]string{"2181", ""}, `"" is not a configuration file`},
		{[]string{"--set", "ssl.keyStore.password:open-sesame"}, "--set: want key=value"},
	} {
		said, err := paddock(append([]string{"server"}, tc.args...)...).CombinedOutput()
		var exit *exec.ExitError
		if !errors.As(err, &exit) || exit.ExitCode() != 2 || !strings.Contains(string(said), tc.says) || strings.Contains(string(said), "sesame") {
			t.Errorf("%q: %v, %s", tc.args, err, said)
		}
	}
}

// Of a file that is refused the warnings are shown too: here they say why dataDir is
// missing.
func TestWarningsBesideAnError(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "zoo.cfg")
	must(t, os.WriteFile(file, []byte("datadir=/data\n"), 0o644))
	said, _ := paddock("server", file).CombinedOutput()
	if !strings.Contains(string(said), "did you mean dataDir?") || !strings.Contains(string(said), "dataDir: is not set") {
		t.Errorf("%s", said)
	}
}

// What sends two signals at once, as a supervisor to the process and to its group, is
// not impatient.
func TestTimedTwoSignalsAtOnce(t *testing.T) {
	testutil.Timed(t)                       // the second signal must come within a second
	t.Setenv("GORACE", "atexit_sleep_ms=0") // a late second signal would kill the process in that sleep
	s := startServer(t, paddock("server"))
	slow, err := net.Dial("tcp", s.Addr()) // stays open, which delays the shutdown
	must(t, err)
	defer slow.Close()
	fmt.Fprint(slow, "ruok")
	io.ReadAll(slow)
	s.Process().Signal(syscall.SIGTERM)
	s.Log.Await(t, `in flight" cause="terminated signal received"`)
	s.Process().Signal(syscall.SIGTERM)
	awaitShutdown(t, s)
}

// A whitelist of "*" does not allow a hand-over, and the error names the setting that does.
func TestHandOverIsNotNamed(t *testing.T) {
	t.Parallel()
	s := startServer(t, paddock("server", "--set", "4lw.commands.whitelist=*"))
	if out, err := paddock("handover", s.Addr()).CombinedOutput(); err == nil || !strings.Contains(string(out), "Append hand to 4lw.commands.whitelist") {
		t.Errorf("%v, %s", err, out)
	}
}

// The servers of a hand-over may be written as in the connect string of a client.
func TestHandOverTakesConnectStrings(t *testing.T) {
	t.Parallel()
	leader, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer leader.Close()
	go func() {
		for {
			c, err := leader.Accept()
			if err != nil {
				return
			}
			word := make([]byte, len("hand"))
			io.ReadFull(c, word)
			io.WriteString(c, map[string]string{"srvr": "Zxid: 0x1\nMode: leader\n", "hand": "handed over: server 2"}[string(word)])
			c.Close()
		}
	}()
	addr := leader.Addr().String()
	for _, tc := range []struct {
		args []string
		says string
	}{
		{[]string{addr}, "handed over: server 2\n"},
		{[]string{" " + addr + ", " + addr + ",/app"}, "handed over: server 2\n"},
		{[]string{"", addr}, "handed over: server 2\n"},
		{[]string{""}, "names no host"},
		{[]string{"zk://" + addr}, `without "zk://"`},
	} {
		if said, _ := paddock(append([]string{"handover"}, tc.args...)...).CombinedOutput(); !strings.Contains(string(said), tc.says) {
			t.Errorf("handover %q: %s", tc.args, said)
		}
	}
}

// A server whose members change opens its election port anew. Where it cannot, it
// stops as it would have at the start, and its log blames nothing else.
func TestExitStatusWhenTheElectionPortIsLost(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer taken.Close()
	e := servertest.NewEnsemble(t, "p", servertest.Options{Command: paddock("server").Args, Settings: steady(nil)})
	e.Extra = "skipACL=yes\nreconfigEnabled=true\nstandaloneEnabled=false\nelectionPortBindRetry=1"
	e.Start()
	s := e.Server(e.Leader())
	line := e.Members[0]
	line = fmt.Sprintf("%s:%d;%s", line[:strings.LastIndex(line, ":")], taken.Addr().(*net.TCPAddr).Port, s.Addr())
	paddock("cli", "-server", s.Addr(), "reconfig", "-add", line).Run() // the reply may be lost with the server
	if status := s.Process().Wait(t); status != 14 || len(s.Log.Lines("transaction log")) > 0 {
		t.Errorf("status %d, want 14 and no word of the transaction log", status)
	}
}

func TestFileToolsShowTheirUsage(t *testing.T) {
	t.Parallel()
	cmd := paddock("log", "compare", "one")
	said, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != 2 || !strings.Contains(string(said), "usage: paddock log compare SOURCE SOURCE") {
		t.Errorf("%v, %s", err, said)
	}
}
