// SPDX-License-Identifier: Apache-2.0

package servertest

import (
	"bufio"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/server"
)

// serveFlag turns a test binary into a server. A binary without Main rejects it, and
// so does not run its tests again.
const serveFlag = "-servertest.serve"

// Self returns the Command that runs the test binary itself as a server. The package's
// TestMain must call Main.
func Self() []string {
	exe, err := os.Executable()
	if err != nil {
		panic(err)
	}
	return []string{exe, serveFlag}
}

// Main runs the tests, or the server if the binary was started by way of Self.
func Main(m *testing.M) { MainWith(m, server.Options{}) }

// MainWith is like Main, with hooks for the server.
func MainWith(m *testing.M, hooks server.Options) {
	if len(os.Args) != 3 || os.Args[1] != serveFlag {
		os.Exit(m.Run())
	}
	if err := serve(os.Args[2], hooks); err != nil {
		fmt.Fprintln(os.Stderr, "paddock:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func serve(file string, hooks server.Options) error {
	term := make(chan os.Signal, 1)
	signal.Notify(term, syscall.SIGTERM)
	go reportUsage()
	hooks.Logger = slog.New(slog.NewTextHandler(os.Stderr, nil))
	s, err := open(config.Source{File: file, Env: os.Getenv}, hooks)
	if err != nil {
		return err
	}
	select {
	case err := <-s.Fatal():
		s.Close()
		return fmt.Errorf("stopped: %w", err)
	case <-term:
		return s.Close()
	}
}

// reportUsage answers the questions of Usage. At the end of standard input it exits,
// so a test that dies leaves no server behind.
func reportUsage() {
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		debug.FreeOSMemory()
		status, _ := os.ReadFile("/proc/self/status")
		_, rss, _ := strings.Cut(string(status), "VmRSS:")
		rss, _, _ = strings.Cut(rss, "kB")
		fmt.Println(in.Text(), strings.TrimSpace(rss), runtime.NumGoroutine())
	}
	os.Exit(1)
}

// Usage returns the resident memory after a garbage collection and the number of
// goroutines. The server must be running by way of Self, on Linux.
func (s *Server) Usage() (residentKiB, goroutines int) {
	s.t.Helper()
	tag := fmt.Sprint("usage-", time.Now().UnixNano())
	s.mu.Lock()
	fmt.Fprintln(s.stdin, tag)
	s.mu.Unlock()
	_, err := fmt.Sscan(s.Log.Await(s.t, tag), &tag, &residentKiB, &goroutines)
	must(s.t, err)
	return residentKiB, goroutines
}
