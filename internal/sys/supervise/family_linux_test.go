// SPDX-License-Identifier: Apache-2.0

package supervise

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

func refuse(int, syscall.Signal) error { return syscall.EPERM }

// This runs in the guard and in the parent too.
func init() {
	escapeWait = testutil.Patience // a stall of the machine is no escape
	if has("hasty") {
		escapeWait = time.Millisecond
	}
	if has("macOS") {
		system.adopt = func() error { return errors.ErrUnsupported }
	}
	if has("foreign") {
		system.kill = refuse
	}
	prepareChild = func(child *exec.Cmd) {
		child.SysProcAttr = &syscall.SysProcAttr{Setsid: has("setsid")}
		if has("unmarked") {
			child.Env = slices.DeleteFunc(child.Env, func(entry string) bool { return strings.HasPrefix(entry, markPrefix) })
		}
	}
	system.processes = func() ([]process, error) {
		table, err := processes()
		i := slices.IndexFunc(table, func(p process) bool { return p.parent == os.Getpid() })
		switch {
		case has("blind"):
			return nil, nil
		case i < 0:
		case has("quick"): // the guard never sees the child beside its parent, as after a double fork
			return table[i : i+1], err
		case slices.ContainsFunc(table, func(p process) bool { return p.parent == table[i].pid }) && has("tells"):
			fmt.Print("!")
		}
		return table, err
	}
}

// The parent ends, and leaves its child behind.
func TestDaemons(t *testing.T) {
	for traits, want := range map[string]error{
		"setsid unmarked":                   nil,
		"macOS quick unmarked":              nil,
		"macOS quick setsid":                nil,
		"macOS tells setsid unmarked":       nil,
		"macOS quick setsid unmarked hasty": ErrEscaped,
	} {
		t.Run(traits, func(t *testing.T) {
			t.Parallel()
			s := newScene(t, "willing "+traits)
			seen, out, err := os.Pipe()
			s.must(err)
			defer seen.Close()
			defer out.Close()
			c := s.command()
			c.Stdout = out
			ends := s.run(c)
			if strings.Contains(traits, "tells") {
				seen.SetDeadline(time.Now().Add(time.Minute))
				_, err = seen.Read(make([]byte, 1))
				s.must(err)
			}
			s.endParent()
			if ends(7, want); want == nil {
				s.awaitEnd()
			}
		})
	}
}

func TestDaemonEndsWithTheLeaseWithoutAdoption(t *testing.T) {
	s := newScene(t, "macOS setsid unmarked")
	ends := s.run(s.command())
	s.endLease()
	s.awaitEnd()
	ends(137, ErrExpired)
}

// Package exec would wait for the end of the output.
func TestEscapedDaemonKeepsTheOutput(t *testing.T) {
	t.Parallel()
	s := newScene(t, "macOS quick setsid unmarked hasty")
	c := s.command()
	c.Stdout = io.Discard
	ends := s.run(c)
	s.endParent()
	ends(7, ErrEscaped)
}

func TestProcessOfAnotherUser(t *testing.T) {
	defer func(kill func(int, syscall.Signal) error) { system.kill = kill }(system.kill)
	system.kill = refuse // for the caller
	s := newScene(t, "foreign")
	c := s.command()
	c.Resists = func(int) {
		s.child.Write([]byte{0})
		s.endParent()
	}
	ends := s.run(c)
	s.endLease()
	ends(7, ErrExpired)
}

func TestNoStartWithoutATableOfProcesses(t *testing.T) {
	if _, err := newScene(t, "blind").command().Run(t.Context()); !strings.Contains(fmt.Sprint(err), "process list") {
		t.Error(err)
	}
}
