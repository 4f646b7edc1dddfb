// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"

	"paddock/internal/cli/terminal"
	"paddock/internal/ops/progress"
	"paddock/internal/ops/znodes/dial"
	"paddock/internal/sys/display"
	"paddock/zk"
)

// output is stdout or stderr. It records the first write error, so that incomplete output
// fails the command.
type output struct {
	w        io.Writer
	terminal bool
	colours  bool
	err      error
}

func newOutput(w io.Writer) *output {
	shown, kind := terminal.Is(w), os.Getenv("TERM")
	return &output{w: w, terminal: shown, colours: shown && os.Getenv("NO_COLOR") == "" && kind != "" && kind != "dumb"}
}

func (o *output) Write(b []byte) (int, error) {
	n, err := o.w.Write(b)
	o.err = cmp.Or(o.err, err)
	return n, err
}

// colour is a parameter of the control sequence SGR.
type colour string

const (
	red    colour = "31"
	green  colour = "32"
	yellow colour = "33"
	blue   colour = "34"
)

// paint returns text, made safe, in the colour c if the output shows colours.
func (o *output) paint(c colour, text string) string {
	if text = o.safe(text); !o.colours {
		return text
	}
	return "\x1b[" + string(c) + "m" + text + "\x1b[0m"
}

// safe escapes, for a terminal, the characters that would control it. Any client can put
// them into data or an ACL. A pipe or a file gets the bytes unchanged.
func (o *output) safe(text string) string {
	if !o.terminal {
		return text
	}
	return display.Escape(text)
}

// progress returns the display for a long command. With --json, stderr has only JSON.
func (s *shell) progress() progress.Reporter {
	if s.json {
		return progress.None
	}
	return terminal.NewProgress(s.err.w)
}

// wrap breaks text at spaces if it is for a person who reads o on a terminal.
func (s *shell) wrap(o *output, text string) string {
	if s.json {
		return text
	}
	return terminal.Wrap(text, terminal.Width(o.w))
}

// warn prints a remark to stderr.
func (s *shell) warn(format string, args ...any) {
	s.warnVerbatim("%s", s.wrap(s.err, fmt.Sprintf(format, args...)))
}

// warnVerbatim is like warn, but never wraps. Scripts may match zkCli's lines even on a terminal.
func (s *shell) warnVerbatim(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if s.json {
		writeJSON(s.err, object{"warning": text})
		return
	}
	fmt.Fprintln(s.err, s.err.paint(yellow, text))
}

// printError prints what zkCli prints for an error.
func (s *shell) printError(err error) {
	if s.json {
		writeJSON(s.err, errorJSON(err))
		return
	}
	for _, line := range errorText(err) {
		fmt.Fprintln(s.err, s.err.paint(red, line))
	}
}

// advises reports whether a person reads the errors, and so gets more than zkCli prints.
func (s *shell) advises() bool { return s.err.terminal && !s.json }

// printFailure prints the error that has ended a command, and for a person its remedy.
func (s *shell) printFailure(err error) {
	s.printError(err)
	denied := errors.Is(err, zk.ErrAuthFailed) || errors.Is(err, zk.ErrNoAuth)
	if origin := s.login.Origin(); origin != "" && (denied || errors.As(err, new(dial.Unreachable))) {
		s.warn("(%s)", origin)
	}
	if hint := hintOf(err); hint != "" && s.advises() {
		s.warn("%s", hint)
	}
}
