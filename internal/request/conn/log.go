// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"context"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"paddock/internal/observe/logging"
	"paddock/internal/request/pipeline"
)

// logger writes the port's log lines, and keeps peers from flooding the log.
type logger struct {
	to    *slog.Logger
	lines logging.Limiter

	mu       sync.Mutex
	counting *time.Timer // ends the count of refusals; nil: there is none
	refused  int
	lastWhy  string
}

const linesPerSecond = 20

// limited logs a line unless this second has had too many.
func (l *logger) limited(level slog.Level, msg string, args ...any) {
	if note, ok := l.lines.Allow(time.Now(), linesPerSecond); ok {
		l.to.Log(context.Background(), level, msg, append(args, note...)...)
	}
}

// closed logs why a connection was closed.
func (l *logger) closed(c *pipeline.Client, why string) {
	refusesAll := pipeline.RefusesAll(why) || why == whyNoTLSHandshake
	if refusesAll && l.countRefusal(why) {
		return
	}
	args := []any{"peer", c.Peer, "why", why}
	if c.Session() != nil {
		args = append(args, "session", sessionID(c))
	}
	l.limited(slog.LevelWarn, "connection closed", args...)
}

// countFor is the time whose refusals share one line. The clients of a server that does not serve try again
// every second, and their lines would bury the one that says why.
const countFor = time.Minute

// countRefusal reports whether it has counted a refusal. The first one begins a count, and has its own line.
func (l *logger) countRefusal(why string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counting == nil {
		l.counting = time.AfterFunc(countFor, func() { l.endCount(true) })
		return false
	}
	l.refused++
	l.lastWhy = why
	return true
}

// endCount logs the refusals that were counted. If there are some and again is set, the next count begins.
func (l *logger) endCount(again bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counting == nil {
		return
	}
	if l.refused > 0 {
		l.to.Warn("more clients were refused", "count", l.refused, "why", l.lastWhy)
	}
	if again && l.refused > 0 {
		l.counting.Reset(countFor)
	} else {
		l.counting.Stop()
		l.counting = nil
	}
	l.refused = 0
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
