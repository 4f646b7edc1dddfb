// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/creack/pty"
)

// A terminal runs one interactive program of a page on a pseudo-terminal.
type terminal struct {
	keyboard *os.File
	ended    chan struct{} // closed when the program has gone and all its output is in unread
	prompts  bool          // the program is paddock's shell, whose prompt counts the lines
	lines    int           // typed so far

	mu     sync.Mutex
	unread string
}

var (
	prompt    = regexp.MustCompile(`\[zk: \S+ \d+\] ?`)
	blankLine = regexp.MustCompile(`(?m)^\s*\n`)
)

func (s *shell) newTerminal(command string) *terminal {
	cmd := exec.Command("bash", "-c", "exec "+s.adapt(command))
	cmd.Dir, cmd.Env = s.dir, append(s.env, "TERM=dumb")
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	keyboard, err := pty.Start(cmd)
	must(s.t, err)
	term := &terminal{keyboard: keyboard, ended: make(chan struct{})}
	go func() {
		defer close(term.ended)
		io.Copy(term, keyboard)
	}()
	s.t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		<-term.ended
		keyboard.Close()
	})
	return term
}

func (term *terminal) Write(p []byte) (int, error) {
	term.mu.Lock()
	defer term.mu.Unlock()
	term.unread += strings.ReplaceAll(string(p), "\r", "")
	return len(p), nil
}

// peek returns the output that the page has not shown yet.
func (term *terminal) peek() string {
	term.mu.Lock()
	defer term.mu.Unlock()
	return term.unread
}

func (term *terminal) consume(n int) {
	term.mu.Lock()
	defer term.mu.Unlock()
	term.unread = term.unread[n:]
}

func (term *terminal) hasEnded() bool {
	select {
	case <-term.ended:
		return true
	default:
		return false
	}
}

// interact starts a program in the step's terminal, types a line there, or only looks. It waits
// until the terminal shows what the page does.
func (s *shell) interact(st step) error {
	for name, term := range s.terminals {
		if left := strings.TrimSpace(prompt.ReplaceAllString(term.peek(), "")); left != "" && st.text != "" {
			return fmt.Errorf("line %d: the page leaves out what terminal %s has printed:\n%s", st.line, name, left)
		}
	}
	term, echo := s.terminals[st.terminal], ""
	switch {
	case !st.typed:
		term = s.newTerminal(st.text)
		s.terminals[st.terminal] = term
	case term == nil:
		return fmt.Errorf("line %d: nothing runs in terminal %s", st.line, st.terminal)
	case st.text == "^C":
		echo = st.text
		fmt.Fprint(term.keyboard, "\x03")
	case st.text != "":
		echo = st.text
		term.lines++
		fmt.Fprintln(term.keyboard, st.text)
	}
	want := s.withFreePorts(st.output)
	deadline, poll := time.Now().Add(time.Minute), time.Tick(20*time.Millisecond)
	for {
		ended := term.hasEnded()
		raw := term.peek()
		got := raw
		if st.typed {
			got = strings.Replace(prompt.ReplaceAllString(raw, ""), echo, "", 1)
		}
		got = blankLine.ReplaceAllString(strings.TrimRight(got, " ")+"\n", "")
		busy := echo != "" && term.prompts && !ended && !strings.Contains(raw, fmt.Sprintf(") %d]", term.lines))
		if !busy && strings.Contains(raw, echo) && matches(want, got) {
			term.prompts = term.prompts || prompt.MatchString(raw)
			term.consume(len(raw))
			return nil
		}
		if ended || (<-poll).After(deadline) {
			return fmt.Errorf("line %d: terminal %s shows\n%sand the page:\n%s", st.line, st.terminal, got, want)
		}
	}
}
