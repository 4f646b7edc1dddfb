// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"

	"paddock/internal/servertest"
	"paddock/internal/servertest/process"
)

// SIGQUIT asks for the stacks, and SIGHUP ends a server as SIGTERM does.
func TestQuitAndHangup(t *testing.T) {
	s := startServer(t, paddock("server"))
	for i := range 2 {
		s.Process().Signal(syscall.SIGQUIT)
		servertest.Await(t, "the stacks", func() bool {
			return len(s.Log.Lines(`msg="the stacks of all goroutines`)) > i && len(s.Log.Lines(".runServer(")) > i
		})
	}
	s.Process().Signal(syscall.SIGHUP)
	awaitShutdown(t, s)
}

// Under nohup a server ignores SIGHUP.
func TestNohup(t *testing.T) {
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

// A panic does not end with the status of a wrong configuration.
func TestPanicAborts(t *testing.T) {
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
	stdin.Close()
	log.Await(t, "panic: a defect")
	p.Wait(t)
	if server.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGABRT {
		t.Errorf("the server ended with %v, want SIGABRT", server.ProcessState)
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
