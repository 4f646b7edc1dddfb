// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"paddock/internal/ops/progress"

	"golang.org/x/term"
)

const (
	drawInterval = 100 * time.Millisecond // between two drawings
	barWidth     = 20
)

// A progressLine shows the stages of a task on one line, and starts no goroutine:
//
//	writing [=====               ]  25% 250/1000 znodes
type progressLine struct {
	w     io.Writer
	width func() int // of the terminal, in columns

	mu          sync.Mutex
	label, unit string
	done, total int64
	drawn       time.Time
	shown       int // columns in use
}

// NewProgress returns a line of progress on w, or progress.None if w is not a terminal.
func NewProgress(w io.Writer) progress.Reporter {
	if !Is(w) {
		return progress.None
	}
	return &progressLine{w: w, width: func() int {
		width, _ := sizeOf(w.(*os.File))
		return width
	}}
}

// Is reports whether a reader or writer is a terminal.
func Is(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

func (l *progressLine) Start(label string, total int64, unit string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.label, l.unit, l.done, l.total = label, unit, 0, total
	l.draw()
}

func (l *progressLine) Add(n int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.done += n
	if l.done == l.total || time.Since(l.drawn) >= drawInterval {
		l.draw()
	}
}

func (l *progressLine) Clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.shown > 0 {
		fmt.Fprintf(l.w, "\r%*s\r", min(l.shown, l.width()-1), "")
		l.shown = 0
	}
}

// draw overwrites with spaces, so the terminal need not know any escape sequence.
func (l *progressLine) draw() {
	text := fmt.Sprintf("%-*s", l.shown, l.text())
	text = text[:min(len(text), l.width()-1)] // "\r" cannot go back over a wrapped line
	fmt.Fprint(l.w, "\r", text)
	l.shown, l.drawn = len(text), time.Now()
}

func (l *progressLine) text() string {
	if l.total <= 0 {
		return fmt.Sprintf("%s %d %s", l.label, l.done, l.unit)
	}
	percent := int(min(l.done, l.total) * 100 / l.total)
	bar := strings.Repeat("=", percent*barWidth/100)
	return fmt.Sprintf("%s [%-*s] %3d%% %d/%d %s", l.label, barWidth, bar, percent, l.done, l.total, l.unit)
}
