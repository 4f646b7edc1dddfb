// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"paddock/internal/server"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// TestVerbose: verbose logging reports each client.
func TestVerbose(t *testing.T) {
	for _, level := range []slog.Level{slog.LevelInfo, slog.LevelDebug} {
		log := new(servertest.Log)
		logger := slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: level}))
		srv := servertest.Start(t, servertest.Options{Settings: settings, Hooks: server.Options{Logger: logger}})
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		c, err := zk.Connect(ctx, srv.Addr())
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
		srv.Kill()
		cancel()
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
