// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/creack/pty"
	"golang.org/x/term"

	"paddock/internal/test/testutil"
)

// The other tests hold the keys and the layout. This is the wiring to a terminal.
func TestEditorOnATerminal(t *testing.T) {
	keyboard, tty, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer keyboard.Close()
	defer tty.Close()
	usual, err := term.GetState(int(tty.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	screen := new(testutil.Log)
	go io.Copy(screen, keyboard)
	shows := func(text string) bool {
		return testutil.Eventually(t, text, func() bool { return strings.Contains(screen.String(), text) })
	}
	e, err := NewEditor(tty, tty, []string{"get /earlier"}, func(string) bool { return false })
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()

	for i, tt := range []struct {
		name, keys, want string
		err              error
	}{
		{"the history", "\x1b[A\r", "get /earlier", nil},
		{"a line", "ls /a\r", "ls /a", nil},
		{"Ctrl-L", "ls\x0c /b\r", "ls /b", nil},
		{"Ctrl-C", "delete /a\x03", "", nil},
		{"Ctrl-D", "\x04", "", io.EOF},
	} {
		prompt, event := fmt.Sprintf("prompt%d>", i), fmt.Sprintf("event%d", i)
		e.SetPrompt(prompt, nil)
		go func() {
			shows(prompt) // the terminal is raw from then on
			fmt.Fprintln(e, event)
			io.WriteString(keyboard, tt.keys)
		}()
		line, err := e.ReadLine()
		if line != tt.want || err != tt.err {
			t.Errorf("%s: got %q, %v; want %q, %v", tt.name, line, err, tt.want, tt.err)
		}
		shows(event)
		if now, err := term.GetState(int(tty.Fd())); err != nil || *now != *usual {
			t.Errorf("%s: the terminal is not in its usual mode afterwards (%v)", tt.name, err)
		}
	}
}
