// SPDX-License-Identifier: Apache-2.0

// Package testlog collects output for a test to read. It imports no other package of ours, so every test can use it.
package testlog

import (
	"slices"
	"strings"
	"sync"
)

// Buffer collects output. It is safe for concurrent use.
type Buffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *Buffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// String returns all output so far.
func (l *Buffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// Lines returns the complete lines that contain all of the texts.
func (l *Buffer) Lines(texts ...string) []string {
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
func (l *Buffer) Tail(n int) string {
	lines := l.Lines()
	return strings.Join(lines[max(0, len(lines)-n):], "")
}
