// SPDX-License-Identifier: Apache-2.0

// Package terminal reads lines from a person, with the keys of bash. Between two lines an Editor
// leaves the terminal in its usual mode and reads nothing, so another program can use the terminal.
// It never returns part of a line. A Screen is for programs that draw on the whole terminal.
//
// The editor is our own, because no library that we tried does all that a shell with events needs.
// golang.org/x/term gives each character one column. It ends the line at each newline of a paste, and
// so do peterh/liner and nyaosorg/go-readline-ny. reeflective/readline loses the typed line when
// another goroutine prints, damages a line when it completes wide characters, and draws only on
// standard output. The widths and the bounds of characters come from rivo/uniseg.
package terminal

import (
	"cmp"
	"io"
	"os"
	"sync"

	"golang.org/x/term"
)

// With bracketed paste, a terminal marks the beginning and the end of pasted text.
const bracketsOn, bracketsOff = "\x1b[?2004h", "\x1b[?2004l"

// An Editor reads lines from a terminal. Its other methods may be called during ReadLine.
type Editor struct {
	keyboard *os.File
	usual    *term.State
	in       input // owned by the goroutine in ReadLine

	mu      sync.Mutex
	state   state
	display display
	closed  bool
	reading bool // the terminal is raw, and shows the line
	lent    bool // another program has written since the last line
}

// NewEditor returns an editor. history has earlier lines, oldest first. While unfinished reports
// true for the text, Enter adds a newline to it.
func NewEditor(keyboard, screen *os.File, history []string, unfinished func(text string) bool) (*Editor, error) {
	usual, err := term.GetState(int(keyboard.Fd()))
	if err == nil {
		err = enableEscapes(screen)
	}
	if err != nil {
		return nil, err
	}
	e := &Editor{keyboard: keyboard, usual: usual, in: input{source: tty{keyboard}}}
	e.state = state{history: history, unfinished: unfinished}
	e.display = display{w: screen, size: func() (int, int) { return sizeOf(screen) }}
	// The brackets stay on between lines. Text that is pasted during a command must not run either.
	e.display.write(bracketsOn)
	return e, nil
}

// sizeOf returns the size of a terminal, or 80 by 24 if it has none, as is common in a container.
func sizeOf(screen *os.File) (columns, rows int) {
	columns, rows, _ = term.GetSize(int(screen.Fd()))
	return cmp.Or(max(columns, 0), 80), cmp.Or(max(rows, 0), 24)
}

// SetPrompt sets the prompt and the completer. It redraws a line that is being read.
func (e *Editor) SetPrompt(prompt string, complete Completer) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.state.prompt, e.state.complete = prompt, complete
	e.draw()
}

// ReadLine reads text up to Enter. A paste can put newlines into it. Ctrl-C gives an empty line,
// and Ctrl-D gives io.EOF.
func (e *Editor) ReadLine() (string, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.state.begin()
	e.in.afterReturn = false
	if err := e.takeTerminal(); err != nil {
		return "", err
	}
	for {
		if !e.in.waiting(0) { // a burst of keys is drawn once
			e.draw()
		}
		e.mu.Unlock()
		k, err := e.in.key()
		e.mu.Lock()
		if e.closed {
			return "", io.EOF
		} else if err != nil {
			return "", err
		}
		switch e.state.press(k) {
		case accepted:
			return e.state.text, e.leaveTerminal("")
		case discarded:
			return "", e.leaveTerminal("^C")
		case ended:
			return "", cmp.Or(e.leaveTerminal(""), io.EOF)
		case listed:
			columns, _ := e.display.size()
			e.display.print(wrapList(e.state.list, columns))
		case cleared:
			e.display.clear()
		case suspended:
			if err := e.suspend(); err != nil {
				return "", err
			}
		}
	}
}

// ReadAnswer is like ReadLine, but neither offers the history nor adds to it.
func (e *Editor) ReadAnswer() (string, error) {
	history := e.swapHistory(nil)
	defer e.swapHistory(history)
	return e.ReadLine()
}

func (e *Editor) swapHistory(history []string) (before []string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	before, e.state.history = e.state.history, history
	return before
}

func (e *Editor) draw() {
	if e.reading {
		e.display.draw(e.state.view())
	}
}

// takeTerminal switches to the raw mode.
func (e *Editor) takeTerminal() error {
	if e.closed {
		return io.EOF
	}
	if _, err := term.MakeRaw(int(e.keyboard.Fd())); err != nil {
		return err
	}
	if e.lent {
		e.in.unmarked = e.in.waiting(0)
		e.display.freshRow()
	}
	e.reading, e.lent = true, false
	e.display.write(bracketsOn)
	return nil
}

// leaveTerminal leaves the whole line on the screen with a mark after it, and restores the usual mode.
func (e *Editor) leaveTerminal(mark string) error {
	e.reading = false
	v := e.state.view()
	e.display.finish(v.prompt, v.text+mark)
	return term.Restore(int(e.keyboard.Fd()), e.usual)
}

// Write prints whole lines above the line that is being read.
func (e *Editor) Write(b []byte) (int, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.reading {
		return e.display.w.Write(b)
	}
	err := e.display.print(string(b))
	e.draw()
	return len(b), err
}

// Lend prepares the terminal for another program, which can use it until the next ReadLine.
func (e *Editor) Lend() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.lent = true
	e.display.write(bracketsOff)
}

// Close restores the terminal.
func (e *Editor) Close() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.closed = true
	if e.reading {
		e.leaveTerminal("")
	}
	e.display.write(bracketsOff)
}
