// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"context"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"paddock/internal/request/pipeline"
)

// logger writes the port's log lines, and keeps peers from flooding the log.
type logger struct {
	to *slog.Logger

	mu     sync.Mutex
	window time.Time // the start of the current second
	count  int       // lines in it, dropped ones included
}

const linesPerSecond = 20

// limited logs a line unless this second has had too many.
func (l *logger) limited(level slog.Level, msg string, args ...any) {
	l.mu.Lock()
	if now := time.Now(); now.Sub(l.window) > time.Second {
		if l.count > linesPerSecond {
			args = append(args, "similar_lines_left_out", l.count-linesPerSecond)
		}
		l.window, l.count = now, 0
	}
	l.count++
	ok := l.count <= linesPerSecond
	l.mu.Unlock()
	if ok {
		l.to.Log(context.Background(), level, msg, args...)
	}
}

// closed logs why a connection was closed.
func (l *logger) closed(c *pipeline.Client, why string) {
	args := []any{"peer", c.Peer, "why", why}
	if c.Session() != nil {
		args = append(args, "session", sessionID(c))
	}
	l.limited(slog.LevelWarn, "connection closed", args...)
}

// session logs a debug line about a connection that has a session.
func (l *logger) session(c *pipeline.Client, msg string) {
	if c.Session() != nil && l.to.Enabled(context.Background(), slog.LevelDebug) {
		l.to.Debug(msg, "peer", c.Peer, "session", sessionID(c),
			"timeout", time.Duration(c.TimeoutMs())*time.Millisecond, "requests", c.Stats().Received-1)
	}
}

func sessionID(c *pipeline.Client) string {
	return "0x" + strconv.FormatUint(uint64(c.Session().ID()), 16)
}
