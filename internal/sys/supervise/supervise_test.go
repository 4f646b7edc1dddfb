// SPDX-License-Identifier: Apache-2.0

package supervise

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

// The first variable gives the test binary a role. The second has the test's address.
// The third has words that change how the roles behave.
const roleVariable, addressVariable, traitsVariable = "GUARD_TEST_ROLE", "GUARD_TEST_ADDRESS", "GUARD_TEST_TRAITS"

func has(trait string) bool { return slices.Contains(strings.Fields(os.Getenv(traitsVariable)), trait) }

// prepareChild may change how the parent starts its child.
var prepareChild = func(*exec.Cmd) {}

// A caller runs a parent, which starts a child. Those two live as long as their connections to the test.
// They ignore SIGTERM, unless the child is willing.
func TestMain(m *testing.M) {
	if has("hasty") {
		stopWait = time.Millisecond
	}
	Main()
	role := os.Getenv(roleVariable)
	switch role {
	case "":
		os.Exit(m.Run())
	case "caller":
		lease := time.Hour
		if has("short") {
			lease = 6 * time.Second
		}
		c := command(os.Environ(), func() time.Duration { return lease })
		fmt.Print(c.Run(context.Background()))
		os.Exit(0)
	case "echo":
		input, _ := io.ReadAll(os.Stdin)
		fmt.Printf("%s %q", input, os.Args[1:])
		os.Exit(3)
	}
	if role == "parent" || !has("willing") {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM)
	}
	conn, err := net.Dial("tcp", os.Getenv(addressVariable))
	if err == nil {
		_, err = fmt.Fprintln(conn, os.Getpid(), os.Getppid())
	}
	if err == nil && role == "parent" {
		child := exec.Command(os.Args[0])
		child.Env = append(os.Environ(), roleVariable+"=child")
		child.Stdout = os.Stdout
		prepareChild(child)
		err = child.Start()
	}
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	conn.Read(make([]byte, 1))
	os.Exit(7)
}

var self, _ = os.Executable()

func command(env []string, left func() time.Duration) Command {
	return Command{Path: self, Args: []string{self}, Env: append(env, roleVariable+"=parent"), Left: left, Notice: time.Second}
}

// A scene is the test's side of a parent and its child.
type scene struct {
	t             *testing.T
	listener      *net.TCPListener
	env           []string
	left          atomic.Int64
	parent, child testProcess
	guard         *os.Process
}

// A testProcess is the parent or its child, with its connection to the test.
type testProcess struct {
	net.Conn
	handle *os.Process
}

func newScene(t *testing.T, traits string) *scene {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	s := &scene{t: t, listener: l}
	s.env = append(os.Environ(), addressVariable+"="+l.Addr().String(), traitsVariable+"="+traits, "GORACE=atexit_sleep_ms=0")
	s.left.Store(int64(time.Hour))
	return s
}

func (s *scene) command() Command {
	return command(s.env, func() time.Duration { return time.Duration(s.left.Load()) })
}

// run starts c, and returns a function that checks its result.
func (s *scene) run(c Command) (ends func(status int, err error)) {
	result := make(chan string, 1)
	go func() { result <- fmt.Sprint(c.Run(s.t.Context())) }()
	s.meet()
	return func(status int, err error) {
		s.t.Helper()
		select {
		case got := <-result:
			if want := fmt.Sprint(status, err); got != want {
				s.t.Errorf("got %s, want %s", got, want)
			}
		case <-time.After(time.Minute):
			s.t.Error("Run does not return")
		}
	}
}

// meet waits until both processes run.
func (s *scene) meet() {
	deadline := time.Now().Add(time.Minute)
	s.listener.SetDeadline(deadline)
	accept := func() (_ testProcess, parent int) {
		conn, err := s.listener.Accept()
		s.must(err)
		s.t.Cleanup(func() { conn.Close() })
		conn.SetDeadline(deadline)
		line, err := bufio.NewReader(conn).ReadString('\n')
		s.must(err)
		var pid int
		_, err = fmt.Sscan(line, &pid, &parent)
		s.must(err)
		found, err := os.FindProcess(pid)
		s.must(err)
		return testProcess{conn, found}, parent
	}
	var guard int
	var err error
	s.parent, guard = accept()
	s.child, _ = accept()
	s.guard, err = os.FindProcess(guard)
	s.must(err)
}

func (s *scene) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *scene) endLease()  { s.left.Store(0) }
func (s *scene) endParent() { s.parent.Write([]byte{0}) }

// awaitEnd waits until both processes are gone.
func (s *scene) awaitEnd() {
	s.t.Helper()
	for i, p := range []testProcess{s.parent, s.child} {
		if !p.ends() {
			s.t.Fatalf("process %d runs on", i)
		}
	}
}

func TestRun(t *testing.T) {
	for _, tc := range []struct {
		name, traits string
		end          func(*scene)
		status       int
		err          error
	}{
		{"the lease ends", "", (*scene).endLease, 137, ErrExpired},
		{"the parent ends", "willing", (*scene).endParent, 7, nil},
		{"the parent ends, and its child ignores SIGTERM", "hasty", (*scene).endParent, 7, nil},
		{"the guard is killed", "", func(s *scene) { s.must(s.guard.Kill()) }, 0, errGuardDied},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := newScene(t, tc.traits)
			ends := s.run(s.command())
			tc.end(s)
			s.awaitEnd()
			ends(tc.status, tc.err)
		})
	}
}

func TestTimedGuardIsPaused(t *testing.T) {
	testutil.Timed(t)
	s := newScene(t, "")
	ends := s.run(s.command())
	s.must(pause(s.guard))
	s.endLease()
	s.awaitEnd()
	ends(137, ErrExpired)
}

// failCaller checks that the processes end after a mishap of their caller, whose lease would never end.
func failCaller(t *testing.T, traits string, mishap func(*os.Process) error, want string) {
	s, caller, out := newScene(t, traits), exec.CommandContext(t.Context(), self), new(strings.Builder)
	caller.Env, caller.Stdout = append(s.env, roleVariable+"=caller"), out
	s.must(caller.Start())
	s.meet()
	s.must(mishap(caller.Process))
	s.awaitEnd()
	resume(caller.Process)
	caller.Wait()
	if out.String() != want {
		t.Errorf("got %q, want %q", out, want)
	}
}

func TestCallerIsKilled(t *testing.T) { failCaller(t, "hasty", (*os.Process).Kill, "") }

func TestTimedCallerIsPaused(t *testing.T) {
	testutil.Timed(t)
	failCaller(t, "short", pause, fmt.Sprint(137, ErrExpired))
}

func TestArgumentsAndStreamsPassTheGuard(t *testing.T) {
	c, out, args := newScene(t, "").command(), new(strings.Builder), []string{"", "a b", `"c" d\`, "好"}
	c.Args, c.Env, c.Stdin, c.Stdout = append(c.Args, args...), append(c.Env, roleVariable+"=echo"), strings.NewReader("input"), out
	if status, err := c.Run(t.Context()); status != 3 || err != nil || out.String() != fmt.Sprintf("input %q", args) {
		t.Error(status, err, out)
	}
}

func TestNoStartWithoutTime(t *testing.T) {
	c := Command{Path: "none", Args: []string{"none"}, Left: func() time.Duration { return time.Second }, Notice: time.Second}
	if _, err := c.Run(t.Context()); err != ErrExpired {
		t.Error(err)
	}
}
