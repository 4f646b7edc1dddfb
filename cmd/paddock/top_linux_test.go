// SPDX-License-Identifier: Apache-2.0

package main

import (
	"io"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/creack/pty"
	"golang.org/x/term"

	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
)

func TestTopOnATerminal(t *testing.T) {
	t.Parallel()
	for name, key := range map[string]string{"q": "q", "Ctrl-C": "\x03", "SIGTERM": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			addr := servertest.Start(t, servertest.Options{}).Addr()
			c := watchingClient(t, addr)
			keyboard, tty, err := pty.Open()
			must(t, err)
			defer keyboard.Close()
			defer tty.Close()
			usual, err := term.GetState(int(tty.Fd()))
			must(t, err)
			cmd := paddock("top", "--interval=100ms", "--timeout=40s", addr)
			cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.Env = tty, tty, tty, append(os.Environ(), "TERM=xterm")
			p, err := process.Start(cmd)
			must(t, err)
			defer p.Kill()
			var screen servertest.Log
			go io.Copy(&screen, keyboard)
			shows := func(pattern string) bool {
				drawn := strings.Split(screen.String(), "\x1b[H")
				return regexp.MustCompile(pattern).MatchString(drawn[len(drawn)-1])
			}
			sees := func(pattern string) {
				t.Helper()
				servertest.Await(t, pattern, func() bool { return shows(pattern) })
			}

			sees(`by requests`)
			servertest.Await(t, "the path that is read", func() bool { // one read shows only until the next report
				_, _, err := c.Exists(t.Context(), "/hot")
				must(t, err)
				return shows(`PATH.*\n.* /hot`)
			})
			keyboard.WriteString("w")
			sees(`PATH.*\n.* /config`)
			must(t, pty.Setsize(tty, &pty.Winsize{Rows: 40, Cols: 120}))
			sees(c.SessionID().String())

			if keyboard.WriteString(key); key == "" {
				p.Signal(syscall.SIGTERM)
			}
			sees(`\x1b\[\?25h\x1b\[\?1049l$`)
			if code := p.Wait(t); code != 0 {
				t.Errorf("exit status %d", code)
			}
			if now, err := term.GetState(int(tty.Fd())); err != nil || *now != *usual {
				t.Errorf("the terminal's mode is not restored: %v", err)
			}
		})
	}
}
