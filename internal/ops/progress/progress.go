// SPDX-License-Identifier: Apache-2.0

// Package progress shows on one line of a terminal how far a long task has come:
//
//	writing [=====               ]  25% 250/1000 znodes
//
// It writes nothing to a file or a pipe, starts no goroutine, and erases its line at the end.
package progress

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/term"
)

const (
	interval     = 100 * time.Millisecond // between two drawings
	barWidth     = 20
	defaultWidth = 80 // of a terminal that reports no size
)

// A Line shows the stages of one task. It is safe for concurrent use. A nil Line shows nothing.
type Line struct {
	w     io.Writer
	width func() int // of the terminal, in columns

	mu          sync.Mutex
	label, unit string
	done, total int64
	drawn       time.Time
	shown       int // columns in use
}

// New returns a Line on w, or nil if w is not a terminal.
func New(w io.Writer) *Line {
	f, ok := w.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return nil
	}
	return &Line{w: w, width: func() int {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil && width > 0 {
			return width
		}
		return defaultWidth
	}}
}

// Start begins a stage of total units, such as "znodes" or "bytes". A total of 0 is unknown.
// The label and the unit must be ASCII.
func (l *Line) Start(label string, total int64, unit string) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.label, l.unit, l.done, l.total = label, unit, 0, total
	l.draw()
}

// Add counts n more units as done.
func (l *Line) Add(n int64) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.done += n
	if l.done == l.total || time.Since(l.drawn) >= interval {
		l.draw()
	}
}

// Clear erases the line. Call it at the end, and before other output. Add draws it again.
func (l *Line) Clear() {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.shown > 0 {
		fmt.Fprintf(l.w, "\r%*s\r", min(l.shown, l.width()-1), "")
		l.shown = 0
	}
}

// draw overwrites with spaces, so the terminal need not know any escape sequence.
func (l *Line) draw() {
	text := fmt.Sprintf("%-*s", l.shown, l.text())
	text = text[:min(len(text), l.width()-1)] // "\r" cannot go back over a wrapped line
	fmt.Fprint(l.w, "\r", text)
	l.shown, l.drawn = len(text), time.Now()
}

func (l *Line) text() string {
	if l.total <= 0 {
		return fmt.Sprintf("%s %d %s", l.label, l.done, l.unit)
	}
	percent := int(min(l.done, l.total) * 100 / l.total)
	bar := strings.Repeat("=", percent*barWidth/100)
	return fmt.Sprintf("%s [%-*s] %3d%% %d/%d %s", l.label, barWidth, bar, percent, l.done, l.total, l.unit)
}
