// SPDX-License-Identifier: Apache-2.0

package testutil

import (
	"slices"
	"strings"
	"sync"
	"testing"
)

// Log collects output. It is safe for concurrent use.
type Log struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *Log) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// String returns all output so far.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// Lines returns the complete lines that contain all of the texts.
func (l *Log) Lines(texts ...string) []string {
	var found []string
	for line := range strings.Lines(l.String()) {
		missing := func(text string) bool { return !strings.Contains(line, text) }
		if strings.HasSuffix(line, "\n") && !slices.ContainsFunc(texts, missing) {
			found = append(found, line)
		}
	}
	return found
}

// Tail returns the last n lines.
func (l *Log) Tail(n int) string {
	lines := l.Lines()
	return strings.Join(lines[max(0, len(lines)-n):], "")
}

// Await waits for a line that contains text, and returns the first.
func (l *Log) Await(t testing.TB, text string) string {
	t.Helper()
	Await(t, "a log line with "+text, func() bool { return len(l.Lines(text)) > 0 })
	return l.Lines(text)[0]
}
