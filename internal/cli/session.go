// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"reflect"
	"regexp"
	"slices"

	"paddock/zk"
)

// session is the state shared by the commands from standard input.
type session struct {
	fromStdin bool
	closed    bool              // by the command close
	ended     bool              // by the command quit
	added     []credential      // by addauth; they end with the session
	watches   []<-chan zk.Event // their events are printed
	muted     bool              // by printwatches off
}

// line is a line of standard input. The last one has an error, normally io.EOF.
type line struct {
	text string
	err  error
}

// runLines runs the commands from stdin in order. Like zkCli it continues after a failure,
// and returns the status of the last command.
func (s *shell) runLines(ctx context.Context, stdin io.Reader) int {
	s.fromStdin = true
	if s.wait {
		if err := s.connect(ctx); err != nil {
			s.printError(err)
			return exitFailed
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	lines := make(chan line)
	go readLines(ctx, stdin, lines)
	interactive, status, commands := isTerminal(stdin), exitOK, 0
	for {
		if interactive {
			fmt.Fprintf(s.err, "[zk: %s] ", s.servers)
		}
		l := s.next(ctx, lines)
		if words := splitLine(l.text); len(words) > 0 {
			commands++
			now := s.do(ctx, words)
			if s.ended {
				return status
			}
			status = now
		}
		switch {
		case l.err == io.EOF && commands == 0 && !interactive:
			usage(s.err) // neither arguments nor lines
			return exitUsage
		case l.err == io.EOF:
			if interactive {
				fmt.Fprintln(s.err)
			}
			return status
		case l.err != nil:
			s.printError(l.err)
			return exitFailed
		}
	}
}

// readLines sends the lines of r. A read cannot be interrupted, so this goroutine may block
// until the process exits.
func readLines(ctx context.Context, r io.Reader, lines chan<- line) {
	in := bufio.NewReader(r)
	for err := error(nil); err == nil; {
		var text string
		text, err = in.ReadString('\n')
		select {
		case lines <- line{text, err}:
		case <-ctx.Done():
			return
		}
	}
}

// next waits for the next line. The events of watches that came before it are
// printed first.
func (s *shell) next(ctx context.Context, lines <-chan line) line {
	receive := func(ch any) reflect.SelectCase {
		return reflect.SelectCase{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(ch)}
	}
	for {
		n := len(s.watches)
		cases := make([]reflect.SelectCase, n, n+2)
		for i, w := range s.watches {
			cases[i] = receive(w)
		}
		i, got, open := reflect.Select(append(cases, reflect.SelectCase{Dir: reflect.SelectDefault}))
		if i == n {
			i, got, open = reflect.Select(append(cases, receive(lines), receive(ctx.Done())))
		}
		switch {
		case i == n:
			return got.Interface().(line)
		case i == n+1:
			return line{err: ctx.Err()}
		case !open:
			s.watches = slices.Delete(s.watches, i, i+1)
		case !s.muted:
			printEvent(s.out, got.Interface().(zk.Event))
		}
	}
}

// isTerminal reports whether r is a terminal.
func isTerminal(r io.Reader) bool {
	f, ok := r.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return false
	}
	null, err := os.Stat(os.DevNull)
	return err != nil || !os.SameFile(info, null)
}

var (
	escaped = regexp.MustCompile(`\\(.?)`)
	word    = regexp.MustCompile(`"[^"]*"|'[^']*'|[^\s"']\S*`)
)

// splitLine splits a line into words as zkCli does, whose users put JSON in single quotes.
// First it removes each backslash and keeps the next character. Quotes then group a whole
// word; inside a word, or unmatched, they have no special meaning. A line that begins with
// '#' is a comment.
func splitLine(text string) []string {
	words := word.FindAllString(escaped.ReplaceAllString(text, "$1"), -1)
	if len(words) > 0 && words[0][0] == '#' {
		return nil
	}
	for i, w := range words {
		if w[0] == '"' || w[0] == '\'' {
			words[i] = w[1 : len(w)-1]
		}
	}
	return words
}

func runAddAuth(ctx context.Context, s *shell, a *arguments) error {
	if err := s.c.AddAuth(ctx, a.word(0), []byte(a.word(1))); err != nil {
		return err
	}
	s.added = append(s.added, credential{a.word(0), a.word(1)})
	return nil
}

func runClose(_ context.Context, s *shell, _ *arguments) error {
	s.close()
	s.closed = true
	return nil
}

// runConnect starts a new session, with other servers if the argument names any.
func runConnect(ctx context.Context, s *shell, a *arguments) error {
	if len(a.words) > 0 {
		if _, _, err := zk.ParseServers(a.word(0)); err != nil {
			return err
		}
		s.servers = a.word(0)
	}
	s.close()
	s.closed, s.added = false, nil
	return s.connect(ctx)
}

func runQuit(_ context.Context, s *shell, _ *arguments) error {
	s.ended = true
	return nil
}
