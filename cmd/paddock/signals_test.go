// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"bufio"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// logged is a server whose log is read line by line.
type logged struct {
	t     *testing.T
	cmd   *exec.Cmd
	lines *bufio.Scanner
}

// startLogged runs a server and waits until it serves at address.
func startLogged(t *testing.T, server *exec.Cmd) (l *logged, address string) {
	t.Helper()
	stderr, err := server.StderrPipe()
	must(t, err)
	must(t, server.Start())
	late := time.AfterFunc(patience, func() { server.Process.Kill() })
	t.Cleanup(func() { late.Stop(); server.Process.Kill(); server.Wait() })
	l = &logged{t, server, bufio.NewScanner(stderr)}
	_, address, _ = strings.Cut(l.until("msg=serving address="), "address=")
	address, _, _ = strings.Cut(address, " ")
	return l, address
}

// until reads the log up to a line with text, and returns that line.
func (l *logged) until(text string) string {
	l.t.Helper()
	for l.lines.Scan() {
		if strings.Contains(l.lines.Text(), text) {
			return l.lines.Text()
		}
	}
	l.t.Fatalf("the log ended without %q", text)
	return ""
}

func (l *logged) signal(s syscall.Signal) {
	l.t.Helper()
	must(l.t, l.cmd.Process.Signal(s))
}

// ends waits for an orderly shutdown.
func (l *logged) ends() {
	l.t.Helper()
	l.until("msg=stopped")
	if err := l.cmd.Wait(); err != nil {
		l.t.Error(err)
	}
}

// SIGQUIT asks for the stacks, and SIGHUP ends a server as SIGTERM does.
func TestQuitAndHangup(t *testing.T) {
	l, _ := startLogged(t, paddock("server", "--data-dir", t.TempDir(), "--port", "0"))
	for range 2 {
		l.signal(syscall.SIGQUIT)
		l.until("msg=\"the stacks of all goroutines")
		l.until(".runServer(")
	}
	l.signal(syscall.SIGHUP)
	l.ends()
}

// Under nohup a server ignores SIGHUP.
func TestNohup(t *testing.T) {
	server := paddock("server", "--data-dir", t.TempDir(), "--port", "0")
	server.Args = append([]string{"sh", "-c", `trap "" HUP; exec "$0" "$@"`}, server.Args...)
	sh, err := exec.LookPath("sh")
	must(t, err)
	server.Path = sh
	l, addr := startLogged(t, server)
	l.signal(syscall.SIGHUP)
	l.signal(syscall.SIGQUIT) // comes after the other
	l.until(".runServer(")
	if _, err := askWord(t.Context(), addr, "ruok"); err != nil {
		t.Errorf("it does not serve any more: %v", err)
	}
	l.signal(syscall.SIGTERM)
	l.ends()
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

// A panic does not end with the status of a wrong configuration.
func TestPanicAborts(t *testing.T) {
	server := paddock("server", "--data-dir", t.TempDir(), "--port", "0")
	server.Env = append(server.Env, "PADDOCK_TEST_PANIC=1", "GOTRACEBACK=")
	stdin, err := server.StdinPipe()
	must(t, err)
	l, _ := startLogged(t, server)
	stdin.Close()
	l.until("panic: a defect")
	for l.lines.Scan() {
	}
	err = server.Wait()
	if server.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGABRT {
		t.Errorf("the server ended with %v, want SIGABRT", err)
	}
}

func TestDeepStacksAreComplete(t *testing.T) {
	const goroutines = 300
	var parked sync.WaitGroup
	var descend func(int)
	descend = func(depth int) {
		if depth > 0 {
			descend(depth - 1)
			return
		}
		parked.Done()
		<-t.Context().Done()
	}
	parked.Add(goroutines)
	for range goroutines {
		go descend(60)
	}
	parked.Wait()
	if n := strings.Count(string(stacks()), t.Name()+" in goroutine"); n < goroutines {
		t.Errorf("%d stacks, want %d", n, goroutines)
	}
}
