// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"log/slog"
	"testing"
	"time"

	"paddock/internal/server"
	"paddock/internal/test/servertest"
)

// TestVerbose: verbose logging reports each client.
func TestVerbose(t *testing.T) {
	for _, level := range []slog.Level{slog.LevelInfo, slog.LevelDebug} {
		log := new(servertest.Log)
		logger := slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: level}))
		servertest.Bubble(t, func(t *testing.T) {
			srv := servertest.Start(t, servertest.Options{Hooks: server.Options{Logger: logger}})
			servertest.Connect(t, srv.Addr()).Close()
		})
		want := 0
		if level == slog.LevelDebug {
			want = 1
		}
		for _, line := range []string{"session attached", "connection ends"} {
			if n := len(log.Lines(line, "session=0x", "timeout=")); n != want {
				t.Errorf("at %v %q was logged %d times, want %d", level, line, n, want)
			}
		}
	}
}

// TestLinesAreLimited: a flood of wrong peers costs 20 lines a second, and a later line counts the rest.
func TestLinesAreLimited(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		addr, log := plainLoop.start(t, nil)
		refused := func() {
			nc := connect(t, addr)
			nc.Write(length(0))
			ended(t, nc)
			nc.Close()
		}
		for range 25 {
			refused()
		}
		time.Sleep(2 * time.Second)
		refused()
		log.Await(t, "similar_lines_left_out=5")
		if n := len(log.Lines("connection closed")); n != 21 {
			t.Errorf("%d lines, want 21", n)
		}
	})
}
