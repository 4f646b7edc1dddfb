// SPDX-License-Identifier: Apache-2.0

package logging

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// reader is what reads the log: it takes a write when it is let, and may refuse it.
type reader struct {
	next chan error // one for each write: how it ends

	mu   sync.Mutex
	text bytes.Buffer
}

func (r *reader) Write(p []byte) (int, error) {
	err := <-r.next
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		p = p[:len(p)/2]
	}
	n, _ := r.text.Write(p)
	return n, err
}

func (r *reader) read() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.String()
}

// Lines come in order. Those that find no room are dropped, and their number stands
// where they would.
func TestSlowReader(t *testing.T) {
	r := &reader{next: make(chan error)}
	w := NewWriter(r)
	const sent = 4 * waitingMax / 100
	for i := range sent { // must finish although the log is not read
		fmt.Fprintf(w, "%99d\n", i)
	}
	close(r.next)
	w.Flush(time.Minute)
	fmt.Fprintln(w, "at last")
	w.Flush(time.Minute)

	missing := regexp.MustCompile(`level=WARN .* lines=(\d+)\n`)
	next, kept := 0, 0 // the line that has to come, and how many came
	for line := range strings.Lines(strings.TrimSuffix(r.read(), "at last\n")) {
		if m := missing.FindStringSubmatch(line); m != nil {
			n, _ := strconv.Atoi(m[1])
			next += n
			continue
		}
		if strings.TrimSpace(line) != strconv.Itoa(next) {
			t.Fatalf("line %d is %q", next, line)
		}
		next++
		kept++
	}
	if most := 2 * (waitingMax/100 + 1); next != sent || kept < waitingMax/100 || kept > most {
		t.Errorf("the log accounts for %d of %d lines and has %d, want %d at most", next, sent, kept, most)
	}
	if !strings.HasSuffix(r.read(), "at last\n") {
		t.Error("the last line is not the last")
	}
}

// A reader that is gone costs the lines until there is one again.
func TestReaderIsGone(t *testing.T) {
	r := &reader{next: make(chan error, 10)}
	w := NewWriter(r)
	say := func(line string, results ...error) {
		for _, err := range results {
			r.next <- err
		}
		fmt.Fprintln(w, line)
		w.Flush(time.Minute)
	}
	gone := errors.New("gone")
	say("one", nil)
	say("half", gone, gone) // the line, and the report that it is lost
	say("none", gone, gone, gone)
	say("two", nil, nil)
	want := regexp.MustCompile(`(?s)^one\nha.*\n[^\n]* level=WARN [^\n]* lines=2\ntwo\n$`)
	if got := r.read(); !want.MatchString(got) {
		t.Errorf("the log is %q", got)
	}
}

// The end of a process waits for the reader, but not for ever.
func TestFlushHasAnEnd(t *testing.T) {
	r := &reader{next: make(chan error)}
	defer close(r.next)
	w := NewWriter(r)
	fmt.Fprintln(w, "one")
	w.Flush(time.Millisecond)
	w.Flush(time.Millisecond)
	if got := r.read(); got != "" {
		t.Errorf("the log is %q", got)
	}
}
