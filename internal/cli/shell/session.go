// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"

	"paddock/internal/cli/terminal"
	"paddock/internal/ops/znodes/dial"
	"paddock/zk"
)

// session is the state shared by the commands from standard input.
type session struct {
	fromStdin bool
	closed    bool              // by the command close
	ended     bool              // by the command quit, or by -stop-on-error
	added     []dial.Credential // by addauth; they end with the session
	watches   []<-chan zk.Event // their events are printed
	muted     bool              // by printwatches off
	history   []string          // the lines that had a command
	lines     *bufio.Reader     // stdin; nil before the first read
	pending   chan line         // gets the result of the read that is under way, if there is one

	interactive bool                   // stdin is a terminal; only then are the next fields set
	states      <-chan zk.SessionEvent // nil once the session has ended
	editor      *terminal.Editor       // nil if the terminal cannot edit
	historyFile terminal.HistoryFile
	question    string // replaces the prompt while a command waits for an answer
	declined    bool   // the answer was no, which drops the rest of a paste
}

// line is a line of standard input. The last one has an error, normally io.EOF.
type line struct {
	text string
	err  error
}

// runLines runs the commands from stdin in order. Like zkCli it continues after a failure,
// and returns the status of the last command.
func (s *shell) runLines(ctx context.Context) (status int) {
	s.fromStdin, s.interactive = true, terminal.Is(s.in)
	if s.interactive {
		s.openTerminal()
		defer s.closeEditor()
	}
	if (s.wait || s.interactive) && !s.connectFirst(ctx) && s.wait {
		return exitFailed
	}
	for first := true; ; first = false {
		l := s.readLine(ctx)
		if first {
			l.text = strings.TrimPrefix(l.text, "\ufeff") // the byte order mark of Windows's editors
		}
		if status = s.runText(ctx, l.text, status); s.ended {
			return status
		}
		if l.err != nil {
			return s.endOfInput(l.err, status)
		}
	}
}

// runText runs a line, or the commands of a paste. It returns the new status.
func (s *shell) runText(ctx context.Context, text string, status int) int {
	commands, open := []string{text}, false
	if s.interactive {
		commands, open = splitCommands(text)
	}
	if open { // only without the editor, which waits for the end of the quote
		s.printError(badf("A quote is not closed. The line is ignored."))
		s.ended = s.strict
		return exitFailed
	}
	ctx, cancel := s.interruptible(ctx) // Ctrl-C also drops the rest of a paste
	defer cancel()
	s.declined = false
	for _, command := range commands {
		words := splitLine(command)
		if len(words) == 0 {
			continue
		}
		s.remember(command)
		if s.interactive && losesBackslashes(command) {
			s.warn("warning: as in zkCli, a backslash is dropped and the next character is kept. " +
				"Type two backslashes for each one that you need, or store the value with `edit PATH` or `set PATH -f FILE`.")
		}
		now := s.do(ctx, s.expand(words))
		s.printEvents(&eventBatch{})
		if s.ended {
			return status
		}
		status = now
		s.ended = s.strict && status != exitOK
		if s.ended || s.declined || ctx.Err() != nil {
			break
		}
	}
	return status
}

// connectFirst connects before the first command, and reports whether it could.
func (s *shell) connectFirst(ctx context.Context) bool {
	ctx, cancel := s.interruptible(ctx)
	defer cancel()
	err := s.connect(ctx)
	if err != nil {
		s.printFailure(err)
	}
	s.printEvents(&eventBatch{})
	return err == nil
}

// readLine prompts for a line and waits for it. It does not read ahead, because a command
// may give the terminal to another program. A read cannot be interrupted, so its goroutine
// may block until the process exits, and the next call takes over its line.
func (s *shell) readLine(ctx context.Context) line {
	if ctx.Err() != nil {
		return line{err: ctx.Err()}
	}
	s.showPrompt(ctx)
	if s.pending == nil {
		s.pending = s.startRead()
	}
	l := s.next(ctx, s.pending)
	if interrupted := l.err != nil && l.err == ctx.Err(); !interrupted {
		s.pending = nil
	}
	return l
}

func (s *shell) startRead() chan line {
	if s.lines == nil {
		s.lines = bufio.NewReader(s.in)
	}
	read := func() (string, error) { return s.lines.ReadString('\n') }
	switch {
	case s.editor != nil && s.question != "":
		read = s.editor.ReadAnswer
	case s.editor != nil:
		read = s.editor.ReadLine
	}
	result := make(chan line, 1)
	go func() {
		text, err := read()
		result <- line{text, err}
	}()
	return result
}

// endOfInput returns the exit status, given that of the last command.
func (s *shell) endOfInput(err error, status int) int {
	switch {
	case err != io.EOF:
		s.closeEditor()
		s.printError(err)
		return exitFailed
	case s.interactive && s.editor == nil:
		fmt.Fprintln(s.err)
	case !s.interactive && len(s.history) == 0:
		usage(s.err) // neither arguments nor lines
		return exitUsage
	}
	return status
}

func runAddAuth(ctx context.Context, s *shell, a *arguments) error {
	if err := s.c.AddAuth(ctx, a.word(0), []byte(a.word(1))); err != nil {
		return err
	}
	s.added = append(s.added, dial.Credential{Scheme: a.word(0), Data: a.word(1)})
	return s.answer(object{"scheme": a.word(0)})
}

func runClose(_ context.Context, s *shell, _ *arguments) error {
	s.close()
	s.closed = true
	return s.answer(object{"state": zk.Closed.String()})
}

// runConnect starts a new session, with other servers if the argument names any.
func runConnect(ctx context.Context, s *shell, a *arguments) error {
	if len(a.words) > 0 {
		if _, _, err := zk.ParseServers(a.word(0)); err != nil {
			return err
		}
		s.login.Servers = a.word(0)
	}
	s.close()
	s.closed, s.added = false, nil
	if err := s.connect(ctx); err != nil {
		return err
	}
	return s.answer(object{"state": s.c.State().String(), "server": s.c.Server(), "session": s.c.SessionID().String()})
}

func runQuit(_ context.Context, s *shell, _ *arguments) error {
	s.ended = true
	return nil
}
