// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"io"
	"os"

	"paddock/internal/sys/textfile"
)

var valueOptions = map[string]string{"--stdin": "-i", "--file": "-f"}

func (c *command) readsValue(a *arguments) bool { return c.value && (a.has('i') || a.has('f')) }

// takeValue reads the value that -i or -f names, and makes it the word after the path.
func (s *shell) takeValue(ctx context.Context, a *arguments) (err error) {
	a.words[1], err = s.readInput(ctx, a, "value")
	return err
}

// readInput reads the input that -i or -f names, up to the size of a request. what names it in errors.
func (s *shell) readInput(ctx context.Context, a *arguments, what string) (string, error) {
	name := a.values['f']
	switch {
	case a.has('i') && a.has('f'):
		return "", badf("-i cannot be combined with -f")
	case a.has('i'):
		name = "-"
	}
	limit := s.login.MaxRequest()
	if a.has('b') {
		limit *= 2 // base64, in lines
	}
	data, err := readFile(ctx, s, name, func(in io.Reader) ([]byte, error) {
		if a.has('b') { // base64 is text
			in = textfile.NewReader(in)
		}
		return io.ReadAll(io.LimitReader(in, int64(limit)+1))
	})
	if err != nil {
		return "", err
	}
	if len(data) > limit {
		return "", badf("The %s has more than %d bytes. If the servers allow larger %[1]ss, "+
			"set JVMFLAGS=-Djute.maxbuffer=BYTES", what, limit)
	}
	return string(data), nil
}

// readFile passes a file to read, or stdin for "-". After an interrupt its goroutine may block until the
// process exits.
func readFile[T any](ctx context.Context, s *shell, name string, read func(io.Reader) (T, error)) (none T, err error) {
	if name == "-" && s.fromStdin {
		return none, badf("Standard input is already being read for commands. Specify a file instead.")
	}
	var result T
	open := func(in io.Reader) (err error) {
		if name != "-" {
			f, err := os.Open(name)
			if err != nil {
				return err
			}
			defer f.Close()
			in = f
		}
		result, err = read(in)
		return err
	}
	done := make(chan error, 1)
	go func() { done <- open(s.in) }()
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// programInput returns the standard input for another program: none if it has the next commands.
func (s *shell) programInput() io.Reader {
	if s.fromStdin && !s.interactive {
		return nil
	}
	return s.in
}
