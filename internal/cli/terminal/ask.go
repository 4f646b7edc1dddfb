// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
)

// A Prompter asks questions, and reads one line for each from a terminal or a pipe.
type Prompter struct {
	lines  *bufio.Scanner
	out    io.Writer
	echoes bool // the terminal shows the answers
}

// NewPrompter returns a Prompter that reads answers from in.
func NewPrompter(in io.Reader, out io.Writer) *Prompter {
	return &Prompter{lines: bufio.NewScanner(in), out: out, echoes: Is(in)}
}

// Ask returns the answer to a question. Do not use p after an error, because a read may be pending.
func (p *Prompter) Ask(ctx context.Context, question string) (string, error) {
	fmt.Fprint(p.out, question, " ")
	scanned := make(chan bool, 1)
	go func() { scanned <- p.lines.Scan() }()
	select {
	case <-ctx.Done():
		fmt.Fprintln(p.out)
		return "", context.Cause(ctx)
	case ok := <-scanned:
		if !ok {
			fmt.Fprintln(p.out)
			return "", errors.Join(p.lines.Err(), errors.New("no answer on standard input (kubectl exec and docker exec need -i)"))
		}
	}
	if !p.echoes {
		fmt.Fprintln(p.out, p.lines.Text())
	}
	return strings.TrimSpace(p.lines.Text()), nil
}
