// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"

	"paddock/internal/cli/terminal"
	"paddock/zk"
)

// openTerminal greets a person, and starts the line editor if there is a screen to draw on.
func (s *shell) openTerminal() {
	terminal.ClaimInterrupts()
	if !s.json {
		fmt.Fprintf(s.err, "Connecting to %s\nWelcome to paddock! Type help for the commands, Tab to complete, Ctrl-D to quit.\n", s.login.Servers)
	}
	screen := s.out
	if !screen.terminal {
		screen = s.err
	}
	if !screen.terminal || os.Getenv("TERM") == "dumb" {
		return
	}
	s.historyFile = historyFile()
	earlier, err := s.historyFile.Load()
	s.checkHistory(err)
	if s.editor, err = terminal.NewEditor(s.in.(*os.File), screen.w.(*os.File), earlier, hasOpenQuote); err != nil {
		s.warn("warning: no line editing: %v", err)
	}
}

// closeEditor restores the terminal.
func (s *shell) closeEditor() {
	if s.editor != nil {
		s.editor.Close()
		s.editor = nil
	}
}

// lendTerminal must be called before another program gets the terminal.
func (s *shell) lendTerminal() {
	if s.editor != nil {
		s.editor.Lend()
	}
}

// interruptible returns the context for one command. On a terminal Ctrl-C ends the command
// and not the shell.
func (s *shell) interruptible(ctx context.Context) (context.Context, context.CancelFunc) {
	if s.interactive {
		return signal.NotifyContext(ctx, os.Interrupt)
	}
	return context.WithCancel(ctx)
}

// promptStates are the names that zkCli's prompt has.
var promptStates = map[zk.State]string{
	zk.Disconnected: "CONNECTING", zk.Connected: "CONNECTED", zk.ConnectedReadOnly: "CONNECTEDREADONLY",
	zk.Expired: "CLOSED", zk.AuthFailed: "AUTH_FAILED", zk.Closed: "CLOSED",
}

// ask puts a question to the person at the prompt, and reports whether the answer is yes.
func (s *shell) ask(ctx context.Context, question string) bool {
	s.question = question
	answer := s.readLine(ctx)
	s.question = ""
	text := strings.ToLower(strings.TrimSpace(answer.text))
	s.declined = answer.err != nil || text != "y" && text != "yes"
	return !s.declined
}

func (s *shell) prompt() string {
	if s.question != "" {
		return s.question
	}
	state, c := "NOT_CONNECTED", red
	if s.c != nil {
		state = promptStates[s.c.State()]
	} else if s.closed {
		state = promptStates[zk.Closed]
	}
	if state == promptStates[zk.Connected] {
		c = green
	}
	return fmt.Sprintf("[zk: %s(%s) %d] ", s.login.Servers, s.err.paint(c, state), len(s.history))
}

// showPrompt prints or redraws the prompt, if a person types the commands.
func (s *shell) showPrompt(ctx context.Context) {
	switch c := s.c; {
	case s.editor != nil:
		s.editor.SetPrompt(s.prompt(), func(text string) (string, []string) { return complete(ctx, c, text) })
	case s.interactive, s.typed:
		fmt.Fprint(s.err, s.prompt())
	}
}
