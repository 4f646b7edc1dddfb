// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/internal/test/testport"
	"paddock/internal/test/testutil"
)

// SIGQUIT asks for the stacks, and SIGHUP ends a server as SIGTERM does.
func TestQuitAndHangup(t *testing.T) {
	t.Parallel()
	// A child inherits an ignored signal, as under nohup, but not one that its parent handles.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	s := startServer(t, paddock("server"))
	for i := range 2 {
		s.Process().Signal(syscall.SIGQUIT)
		servertest.Await(t, "the stacks", func() bool {
			return len(s.Log.Lines(`msg="received SIGQUIT; dumping`)) > i && len(s.Log.Lines(".runServer(")) > i
		})
	}
	s.Process().Signal(syscall.SIGHUP)
	awaitShutdown(t, s)
}

// SIGTERM also ends a server that waits for its election port without a limit.
func TestStopDuringTheStart(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer taken.Close()
	dir := t.TempDir()
	file, log := filepath.Join(dir, "zoo.cfg"), filepath.Join(dir, "log")
	must(t, os.WriteFile(filepath.Join(dir, "myid"), []byte("1"), 0o644))
	must(t, os.WriteFile(file, fmt.Appendf(nil, "dataDir=%s\ninitLimit=5\nsyncLimit=5\nstandaloneEnabled=false\nelectionPortBindRetry=0\n"+
		"server.1=127.0.0.1:%d:%d;127.0.0.1:%d\n", dir, testport.Free(t), taken.Addr().(*net.TCPAddr).Port, testport.Free(t)), 0o644))
	p, err := process.StartLogged(paddock("server", file), log)
	must(t, err)
	defer p.Kill()
	logged := func(text string) bool {
		all, _ := os.ReadFile(log)
		return strings.Contains(string(all), text)
	}
	servertest.Await(t, "a failed attempt", func() bool { return logged("the election port could not be opened") })
	if status := p.Stop(t, syscall.SIGTERM); status != 0 || !logged(errStopped.Error()) {
		t.Errorf("exit status %d, reason logged: %t", status, logged(errStopped.Error()))
	}
}

// Under nohup a server ignores SIGHUP.
func TestNohup(t *testing.T) {
	t.Parallel()
	s := startServer(t, afterShell(`trap "" HUP`, paddock("server")))
	s.Process().Signal(syscall.SIGHUP)
	s.Process().Signal(syscall.SIGQUIT) // arrives after the other
	s.Log.Await(t, ".runServer(")
	if s.Mode() == "" {
		t.Error("the server no longer serves")
	}
	s.Process().Signal(syscall.SIGTERM)
	awaitShutdown(t, s)
}

// With PADDOCK_TEST_PANIC the program panics when its standard input ends.
func init() {
	if os.Getenv("PADDOCK_TEST_PANIC") != "" {
		go func() {
			os.Stdin.Read(make([]byte, 1))
			panic("a defect")
		}()
	}
}

// A crash ends the server with all stacks, and not with the status of a wrong configuration.
func TestCrashAborts(t *testing.T) {
	t.Parallel()
	crashServers(t)
}

func TestTimedCrashEndsAtOnce(t *testing.T) {
	testutil.Timed(t)
	if took := crashServers(t); took > 8*time.Second { // the runtime's own way takes at least 10
		t.Errorf("a server ended after %v", took)
	}
}

// crashServers crashes a server in each way, and returns the longest time that one took to end.
func crashServers(t *testing.T) (longest time.Duration) {
	for _, sig := range []syscall.Signal{0, syscall.SIGABRT, syscall.SIGSEGV, syscall.SIGILL} {
		want := "panic: signal: " + sig.String()
		if sig == 0 {
			want = "panic: a defect"
		}
		t.Run(want, func(t *testing.T) {
			if runtime.GOOS != "linux" && sig != 0 && sig != syscall.SIGABRT {
				t.Skip("the system may not tell this signal from a real fault")
			}
			server := paddock("server", "--data-dir", t.TempDir(), "--port", "0")
			server.Env = append(os.Environ(), "PADDOCK_TEST_PANIC=1", "GOTRACEBACK=")
			stdin, err := server.StdinPipe()
			must(t, err)
			var log servertest.Log
			server.Stderr = &log
			p, err := process.Start(server)
			must(t, err)
			defer p.Kill()
			log.Await(t, "msg=serving address=")
			began := time.Now()
			if p.Signal(sig); sig == 0 {
				stdin.Close()
			}
			p.Wait(t)
			longest = max(longest, time.Since(began))
			if server.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGABRT {
				t.Errorf("the server ended with %v, want SIGABRT", server.ProcessState)
			}
			log.Await(t, want)
			// The main goroutine may still be running on another thread, and Go then lists it without its frames.
			log.Await(t, "goroutine 1 ")
		})
	}
	return longest
}
