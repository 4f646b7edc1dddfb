// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/proto"
	"paddock/zk"
	"paddock/zk/recipes"
	"paddock/zktest"
)

// stubborn ignores SIGTERM, and so do its child and its daemon. It prints the ids of all three, and of its guard.
const stubborn = `trap '' TERM; sleep 600 & d=$(setsid sh -c 'sleep 600 >/dev/null 2>&1 & echo $!'); echo "runs $PADDOCK_FENCE $PPID $$ $! $d"; wait`

// willing ends at SIGTERM.
const willing = `trap 'echo cleans up; exit 3' TERM; sleep 600 & echo "runs $PADDOCK_FENCE $PPID $$ $!"; wait`

// longLease gives the shell a session of which no stall of the machine takes the lease. It needs lockServer.
const longLease = "-timeout 10m "

func lockServer(t *testing.T) *zktest.Server {
	return zktest.Start(t, zktest.WithSetting("maxSessionTimeout", "600000"))
}

// A holder is a process of the shell that runs lock or elect.
type holder struct {
	t   *testing.T
	cmd *exec.Cmd
	out servertest.Log
}

func startHolder(t *testing.T, addr, command, script string) *holder {
	file := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(file, []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*servertest.Patience)
	h := &holder{t: t, cmd: exec.CommandContext(ctx, os.Args[0])}
	h.cmd.Env = append(os.Environ(), fmt.Sprintf("%s=-server %s %s /l -- sh %s", beShell, addr, command, file), "GORACE=atexit_sleep_ms=0")
	h.cmd.Stdout, h.cmd.Stderr, h.cmd.SysProcAttr = &h.out, &h.out, &syscall.SysProcAttr{Setsid: true}
	if err := h.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cancel()
		h.cmd.Wait()
		if t.Failed() {
			t.Logf("the holder printed:\n%s", h.out.String())
		}
	})
	return h
}

// A programRun is one run of the script.
type programRun struct {
	fence, guard int
	pids         []int
}

// runs waits for the nth run of the script.
func (h *holder) runs(nth int) (r programRun) {
	h.t.Helper()
	var found [][]string
	servertest.Await(h.t, "the program", func() bool {
		found = regexp.MustCompile(`runs (.*)\n`).FindAllStringSubmatch(h.out.String(), -1)
		return len(found) >= nth
	})
	var numbers []int
	for field := range strings.FieldsSeq(found[nth-1][1]) {
		n, _ := strconv.Atoi(field)
		numbers = append(numbers, n)
	}
	return programRun{numbers[0], numbers[1], numbers[2:]}
}

func (h *holder) exits(status int, text string) {
	h.t.Helper()
	if h.cmd.Wait(); h.cmd.ProcessState.ExitCode() != status || !strings.Contains(h.out.String(), text) {
		h.t.Errorf("exit status %d, want %d and %q", h.cmd.ProcessState.ExitCode(), status, text)
	}
}

// gone reports whether none of the processes can run again.
func (r programRun) gone() bool {
	for _, pid := range r.pids {
		if stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)); err == nil && !strings.Contains(string(stat), ") Z ") {
			return false
		}
	}
	return true
}

func mustAcquire(t *testing.T, c *zk.Client) *recipes.Hold {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), servertest.Patience)
	defer cancel()
	h, err := recipes.NewLock(c, "/l").Acquire(ctx)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestLockStatuses(t *testing.T) {
	t.Parallel()
	server, text := lockServer(t), filepath.Join(t.TempDir(), "text")
	if err := os.WriteFile(text, []byte("no program"), 0o700); err != nil {
		t.Fatal(err)
	}
	mustAcquire(t, server.Connect())
	for _, tc := range []struct {
		args           string
		status         int
		stdout, stderr string
	}{
		{"lock /a/b -- cat", 0, "input", ""},
		{"lock -t 0 /a/b -- echo --json -t -?", 0, "--json -t -?\n", ""},
		{`lock /a/b -t 1m -- sh -c "exit 7"`, 7, "", ""},
		{`elect /a/b -- sh -c "exit 125"`, 125, "", ""},
		{`elect /a/b -- sh -c "kill -9 $$"`, 137, "", ""},
		{"lock -t 0 /l -- echo ran", exitBusy, "", "Did not get /l in time"},
		{"lock -t 50ms /l -- echo ran", exitBusy, "", "Did not get /l in time"},
		{"lock /l -- no-such-program", exitUnknown, "", "Program not found: no-such-program"},
		{"elect /l -- /etc/passwd", exitCannotRun, "", "permission denied"},
		{"lock /a -- " + text, exitCannotRun, "", "exec format error"},
		{"lock /l echo ran", exitFailed, "", "path -- program"},
		{"lock /l --", exitFailed, "", "path -- program"},
		{"lock --layout java /l -- true", exitFailed, "", "must be one of curator, curator-latch"},
		{"lock -t 5 /l -- true", exitFailed, "", "such as 30s"},
		{"elect l -- true", exitFailed, "", "must start with /"},
		{"lock /l/ -- true", exitFailed, "", "must not end with /"},
		{"-server " + server.Addr() + "/none lock / -- true", exitFailed, "", "the chroot does not exist"},
		{"-server " + server.Addr() + "/none elect /a/b -- true", exitFailed, "", "the chroot does not exist"},
		{"-server " + noServer(t) + " elect /l -- true", exitFailed, "", "connection refused"},
	} {
		stdout, stderr, status := lines(t, "input", split(longLease+"-server "+server.Addr()+" "+tc.args)...)
		if status != tc.status || stdout != tc.stdout || !strings.Contains(stderr, tc.stderr) || tc.stderr == "" && stderr != "" {
			t.Errorf("%s: status %d, %q, %q", tc.args, status, stdout, stderr)
		}
	}
	// The program does not get the next commands, and the session does not keep the lock.
	if stdout, stderr, _ := lines(t, "lock /a/b -- cat\ngetEphemerals", split(longLease+"-server "+server.Addr())...); stdout != "[]\n" {
		t.Errorf("among commands: %q, %q", stdout, stderr)
	}
}

// A mishap befalls a holder whose program runs.
type mishap struct {
	name, options, script string
	strike                func(*holder, programRun, *zktest.Server)
	status                int
	text                  string
}

func signalHolder(sig os.Signal) func(*holder, programRun, *zktest.Server) {
	return func(h *holder, _ programRun, _ *zktest.Server) { h.cmd.Process.Signal(sig) }
}

// check requires that the holder's processes are gone when the next one holds.
func (m mishap) check(t *testing.T) {
	server := lockServer(t)
	h := startHolder(t, server.Addr(), m.options+" lock", m.script)
	r := h.runs(1)
	m.strike(h, r, server)
	next := mustAcquire(t, server.Connect())
	if !r.gone() || r.fence <= 0 || next.Fence() <= int64(r.fence) {
		t.Errorf("the next holder has the fence %d beside %+v; gone: %t", next.Fence(), r, r.gone())
	}
	h.cmd.Process.Signal(syscall.SIGCONT)
	h.exits(m.status, m.text)
}

func TestLockStopsTheProgramBeforeItsRelease(t *testing.T) {
	t.Parallel()
	for _, m := range []mishap{
		{"guard killed", longLease, stubborn,
			func(_ *holder, r programRun, _ *zktest.Server) { syscall.Kill(r.guard, syscall.SIGKILL) },
			exitFailed, "supervisor process"},
		{"terminated", longLease, willing, signalHolder(syscall.SIGTERM), 3, "cleans up"},
		{"interrupted", longLease, willing, signalHolder(syscall.SIGINT), 3, "cleans up"},
		{"a child is left", longLease, willing, func(_ *holder, r programRun, _ *zktest.Server) { syscall.Kill(r.pids[0], syscall.SIGKILL) }, 137, ""},
	} {
		t.Run(m.name, m.check)
	}
}

// In these cases a timer stops the program, and must come before the end of the session.
func TestTimedLockStopsTheProgramInTime(t *testing.T) {
	testutil.Timed(t)
	const shortLease = "-timeout 12s"
	var cases sync.WaitGroup // they only wait, so they need not take turns as parallel tests do
	defer cases.Wait()
	for _, m := range []mishap{
		{"killed", shortLease, stubborn, signalHolder(syscall.SIGKILL), -1, ""},
		{"paused", shortLease, stubborn, signalHolder(syscall.SIGSTOP), exitLost, "not renewed in time"},
		{"guard paused without a server", shortLease, stubborn, func(h *holder, r programRun, s *zktest.Server) {
			syscall.Kill(r.guard, syscall.SIGSTOP)
			s.Kill()
			servertest.Await(h.t, "the end of the program", r.gone)
			s.Restart()
		}, exitLost, "not renewed in time"},
		{"terminated in vain", "", stubborn, signalHolder(syscall.SIGTERM), 137, ""},
	} {
		cases.Go(func() { t.Run(m.name, m.check) })
	}
}

func TestLockIsBroken(t *testing.T) {
	t.Parallel()
	addr := lockServer(t).Addr()
	h := startHolder(t, addr, longLease+"lock", stubborn)
	r := h.runs(1)
	succeed(t, addr, "deleteall", "/l")
	if h.exits(exitLost, "deleted the holder's znode"); !r.gone() {
		t.Error("the program runs on")
	}
}

func TestElectStandsAgain(t *testing.T) {
	t.Parallel()
	server := lockServer(t)
	c := server.Connect()
	first := mustAcquire(t, c)
	h := startHolder(t, server.Addr(), longLease+"elect", willing)
	servertest.Await(t, "the candidate", func() bool {
		ids, _ := recipes.Contenders(t.Context(), c, "/l")
		return len(ids) == 2 && strings.HasSuffix(ids[1], fmt.Sprint(":", h.cmd.Process.Pid))
	})
	if h.out.String() != "" {
		t.Fatal("the program runs before its turn")
	}
	first.Release(t.Context())
	before := h.runs(1)
	for i, lose := range []func(znode string){
		func(znode string) { c.Delete(t.Context(), znode, zk.AnyVersion) },
		func(znode string) {
			stat, _, _ := c.Exists(t.Context(), znode)
			server.Expire(proto.SessionID(stat.EphemeralOwner))
		},
	} {
		names, err := c.Children(t.Context(), "/l")
		if err != nil || len(names) != 1 {
			t.Fatal(names, err)
		}
		lose("/l/" + names[0])
		now := h.runs(i + 2)
		if !before.gone() || now.fence <= before.fence {
			t.Errorf("%+v runs after %+v; gone: %t", now, before, before.gone())
		}
		before = now
	}
	h.cmd.Process.Signal(syscall.SIGTERM)
	h.exits(3, "Standing for election again")
}

func TestLayouts(t *testing.T) {
	t.Parallel()
	server := lockServer(t)
	c, kazoo := server.Connect(), recipes.WithLayout(recipes.Kazoo)
	run := func(args string) (stdout, stderr string, status int) {
		return lines(t, "", split(longLease+"-server "+server.Addr()+" "+args+" -- echo ran")...)
	}
	holders := map[string]exclusiveLock{
		"curator":           recipes.NewLock(c, "/curator"),
		"curator-latch":     recipes.NewLatchLock(c, "/curator-latch"),
		"curator-write":     recipes.NewReadLock(c, "/curator-write"),
		"curator-semaphore": recipes.NewSemaphore(c, "/curator-semaphore", 1),
		"kazoo":             recipes.NewLock(c, "/kazoo", kazoo),
	}
	for name, lock := range holders {
		h, err := lock.Acquire(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for other := range holders {
			args, want, text := "lock -t 0 --layout "+other+" /"+name, exitFailed, "Use --layout "+name+"."
			if other == name {
				want, text = exitBusy, "Did not get"
			}
			if stdout, stderr, status := run(args); status != want || stdout != "" || !strings.Contains(stderr, text) {
				t.Errorf("%s: status %d, %q, %q", args, status, stdout, stderr)
			}
		}
		h.Release(t.Context())
		if stdout, stderr, status := run("elect --layout " + name + " /" + name); status != exitOK || stdout != "ran\n" {
			t.Errorf("elect with %s: status %d, %q, %q", name, status, stdout, stderr)
		}
	}
	if _, err := recipes.NewSemaphore(c, "/s", 2, kazoo).Acquire(t.Context()); err != nil {
		t.Fatal(err)
	}
	stdout, stderr, status := run("elect /s")
	if status != exitFailed || stdout != "" || !strings.Contains(stderr, "Use another path") {
		t.Errorf("beside kazoo's semaphore: status %d, %q, %q", status, stdout, stderr)
	}
}

func TestElectOutlastsANewcomerOfAnotherLayout(t *testing.T) {
	t.Parallel()
	server := lockServer(t)
	c := server.Connect()
	h := startHolder(t, server.Addr(), longLease+"elect", willing)
	h.runs(1)
	names, err := c.Children(t.Context(), "/l")
	if err != nil || len(names) != 1 {
		t.Fatal(names, err)
	}
	newcomer, err := c.Create(t.Context(), "/l/a__lock__", nil, zk.OpenACL, zk.Ephemeral|zk.Sequential)
	if err != nil {
		t.Fatal(err)
	}
	c.Delete(t.Context(), "/l/"+names[0], zk.AnyVersion)
	h.out.Await(t, "still trying")
	c.Delete(t.Context(), newcomer, zk.AnyVersion)
	h.runs(2)
	h.cmd.Process.Signal(syscall.SIGTERM)
	h.exits(3, "Use --layout kazoo")
}

// The first server grants a short session, so that the lease soon ends without it. If a stall
// ends the lease before that, the program only runs once more.
func TestElectOutlastsTheServer(t *testing.T) {
	t.Parallel()
	server := servertest.Start(t, servertest.Options{Settings: map[string]string{"tickTime": "500", "maxSessionTimeout": "2000"}})
	h := startHolder(t, server.Addr(), longLease+"elect", willing)
	h.runs(1)
	server.Kill()
	h.out.Await(t, "still trying")
	before := len(h.out.Lines("runs "))
	if !h.runs(before).gone() {
		t.Error("the program runs without a server")
	}
	server.DataDir, server.Settings = t.TempDir(), map[string]string{"maxSessionTimeout": "600000"}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	h.runs(before + 1)
	h.cmd.Process.Signal(syscall.SIGTERM)
	h.exits(3, "not renewed in time")
}

// The program has the terminal, and Ctrl-C is its own to handle.
func TestLockOnATerminal(t *testing.T) {
	t.Parallel()
	server := lockServer(t)
	other := mustAcquire(t, server.Connect())
	p := sitDown(t, longLease+"-server "+server.Addr()).sees(" 0] ")
	p.types("lock /l -- true\r").sees("Waiting for /l").types(ctrlC).sees("interrupted", " 1] ")
	other.Release(t.Context())
	p.types(`lock /l -- sh -c 'trap "sleep 0.3 && echo clean$?; exit 4" INT; echo "asks$?"; read x; echo "got $x"; while :; do sleep 0.05; done'` + "\r")
	p.sees("asks0").types("this\r").sees("got this").types(ctrlC).sees("clean0", " 2] ")
	p.types("getEphemerals\r").sees("[]", " 3] ")
}

// A program with job control takes the terminal, and cannot give it back when it is killed.
func TestLockGetsTheTerminalBack(t *testing.T) {
	t.Parallel()
	p := sitDown(t, longLease+"-server "+lockServer(t).Addr()).sees(" 0] ")
	p.types(`lock /l -- sh -mc 'kill -9 $$'` + "\r").sees(" 1] ")
	p.types("getEphemerals\r").sees("[]", " 2] ")
}

// On macOS the program always has a process group of its own, and a read of the terminal gives it this signal.
func TestLockEndsAProgramThatWaitsForTheTerminal(t *testing.T) {
	t.Parallel()
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, syscall.SIGTTIN) // if it were ignored, the program would inherit that
	defer signal.Stop(caught)
	const reads = "while :; do kill -TTIN $$; done" // as a read does, it stops again after a SIGCONT
	startHolder(t, lockServer(t).Addr(), longLease+"lock", reads).exits(exitCannotRun, "tried to use the terminal")
}
