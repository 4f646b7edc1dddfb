// SPDX-License-Identifier: Apache-2.0

// Package terminal reads lines from a person. golang.org/x/term edits and draws them; this
// package binds Tab, Ctrl-R, Ctrl-C and Ctrl-Z, and keeps a history. Between two lines it leaves the
// terminal in its usual mode and reads nothing, so another program can use the terminal.
// It never returns part of a line. A Screen is for programs that draw on the whole terminal.
package terminal

import (
	"fmt"
	"io"
	"os"
	"sync"

	"golang.org/x/term"
)

// maxLine is the library's limit, in characters. It drops further ones silently.
const maxLine = 4096

// An Editor reads lines from a terminal. Its other methods may be called during ReadLine.
type Editor struct {
	keyboard, screen *os.File
	lib              *term.Terminal
	usual            *term.State

	// The goroutine in ReadLine owns these.
	history   recall
	search    *search // nil unless Ctrl-R has begun one
	discarded bool    // by Ctrl-C
	truncated bool

	mu       sync.Mutex
	prompt   string
	complete Completer
	closed   bool
	reading  bool // the cursor is after a prompt
}

// NewEditor returns an editor. history has earlier lines, oldest first.
func NewEditor(keyboard, screen *os.File, history []string) (*Editor, error) {
	usual, err := term.GetState(int(keyboard.Fd()))
	if err == nil {
		err = enableEscapes(screen)
	}
	if err != nil {
		return nil, err
	}
	e := &Editor{keyboard: keyboard, screen: screen, usual: usual, history: history}
	e.lib = term.NewTerminal(device{e}, "")
	e.lib.History, e.lib.AutoCompleteCallback = &e.history, e.onKey
	return e, nil
}

// SetPrompt sets the prompt and the completer. It redraws a line that is being read.
func (e *Editor) SetPrompt(prompt string, complete Completer) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.prompt, e.complete = prompt, complete
	e.redraw(prompt)
}

func (e *Editor) redraw(prompt string) {
	e.lib.SetPrompt(prompt)
	e.lib.Write(nil)
}

// ReadLine reads a line. Ctrl-C gives an empty line, and Ctrl-D gives io.EOF.
func (e *Editor) ReadLine() (string, error) {
	if err := e.setReading(true); err != nil {
		return "", err
	}
	e.discarded, e.truncated = false, false
	e.resize()
	line, err := e.lib.ReadLine()
	switch {
	case err != nil && err != term.ErrPasteIndicator:
		return "", err
	case e.discarded:
		line = ""
	case e.truncated:
		fmt.Fprintf(e, "The line is ignored: it has more than %d characters. Pass it as arguments or through a pipe.\n", maxLine)
		line = ""
	case line != "":
		e.history = append(e.history, line)
	}
	return line, e.setReading(false)
}

// setReading switches between the raw mode and the usual one.
func (e *Editor) setReading(on bool) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return io.EOF
	}
	if e.reading = on; on {
		_, err := term.MakeRaw(int(e.keyboard.Fd()))
		return err
	}
	return term.Restore(int(e.keyboard.Fd()), e.usual)
}

// resize passes the screen's size to the library. A container's terminal often has none.
func (e *Editor) resize() {
	if columns, rows, err := term.GetSize(int(e.screen.Fd())); err == nil && columns > 0 {
		e.lib.SetSize(columns, rows)
	}
}

// Write prints whole lines above the line that is being read.
func (e *Editor) Write(b []byte) (int, error) { return e.lib.Write(b) }

// Close restores the terminal.
func (e *Editor) Close() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.closed = true
	if e.reading {
		term.Restore(int(e.keyboard.Fd()), e.usual)
		fmt.Fprintln(e.screen)
	}
}
