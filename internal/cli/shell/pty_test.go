// SPDX-License-Identifier: Apache-2.0

//go:build unix

package shell

import (
	"cmp"
	"context"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/creack/pty"

	"paddock/internal/test/servertest"
)

// A person uses the shell in a pseudo-terminal.
type person struct {
	t      *testing.T
	cmd    *exec.Cmd
	tty    *os.File
	screen servertest.Log
	seen   int           // bytes of text() that sees has passed
	ended  chan struct{} // closed when all output is read
}

// sitDown starts the shell with the given arguments, and a home directory of its own.
func sitDown(t *testing.T, args string, env ...string) *person {
	t.Helper()
	return sitDownAt(t, nil, args, env...)
}

// sitDownAt passes the shell's command line to the program parent.
func sitDownAt(t *testing.T, parent []string, args string, env ...string) *person {
	t.Helper()
	words := append(parent, os.Args[0])
	p := &person{t: t, ended: make(chan struct{})}
	ctx, cancel := context.WithTimeout(context.Background(), 2*servertest.Patience)
	p.cmd = exec.CommandContext(ctx, words[0], words[1:]...)
	p.cmd.Env = append([]string{
		beShell + "=" + args, "TERM=xterm", "HOME=" + t.TempDir(), "PATH=" + os.Getenv("PATH"), "GORACE=atexit_sleep_ms=0 halt_on_error=1",
	}, env...)
	var err error
	if p.tty, err = pty.StartWithSize(p.cmd, &pty.Winsize{Rows: 40, Cols: 200}); err != nil {
		t.Fatal(err)
	}
	go func() {
		io.Copy(&p.screen, p.tty)
		close(p.ended)
	}()
	t.Cleanup(func() {
		cancel()
		p.cmd.Wait()
		p.tty.Close()
		if t.Failed() {
			t.Logf("the screen:\n%s", cmp.Or(p.text(), "(empty)"))
		}
	})
	return p
}

var drawing = regexp.MustCompile(`\x1b(\[[?0-9;]*[A-Za-z]?)?|[\r\a\x08]`)

// text is all output without the control sequences.
func (p *person) text() string { return drawing.ReplaceAllString(p.screen.String(), "") }

// sees waits for the texts, in order, after those that it saw before.
func (p *person) sees(texts ...string) *person {
	p.t.Helper()
	for _, want := range texts {
		servertest.Await(p.t, want, func() bool {
			i := strings.Index(p.text()[p.seen:], want)
			if i >= 0 {
				p.seen += i + len(want)
			}
			return i >= 0
		})
	}
	return p
}

func (p *person) types(keys string) *person {
	p.t.Helper()
	if _, err := p.tty.WriteString(keys); err != nil {
		p.t.Fatal(err)
	}
	return p
}

func (p *person) exits(status int) {
	p.t.Helper()
	p.cmd.Wait()
	<-p.ended
	if got := p.cmd.ProcessState.ExitCode(); got != status {
		p.t.Errorf("exit status %d, want %d", got, status)
	}
}
