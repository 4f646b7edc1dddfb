// SPDX-License-Identifier: Apache-2.0

//go:build unix

package terminal

import (
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// StartedAtPrompt reports whether a person has typed this process's command line at the terminal stdin.
// An interactive shell makes each command the leader of the foreground process group, while the lines of
// a script stay in the script's group. The leader of a session, as under "ssh -t", may have nobody at the keyboard.
func StartedAtPrompt(stdin any) bool {
	f, ok := stdin.(*os.File)
	if !ok {
		return false
	}
	foreground, err := unix.IoctlGetInt(int(f.Fd()), unix.TIOCGPGRP)
	if err != nil || foreground != os.Getpid() {
		return false
	}
	session, err := unix.Getsid(0)
	return err == nil && session != os.Getpid()
}

// ready uses select, because macOS cannot poll a terminal.
func (t tty) ready(d time.Duration) bool {
	for fd := int(t.Fd()); ; {
		var readable unix.FdSet
		readable.Set(fd)
		timeout := unix.NsecToTimeval(int64(d))
		if n, err := unix.Select(fd+1, &readable, nil, nil, &timeout); err != unix.EINTR {
			return n > 0
		}
	}
}

// stopWait bounds the wait for the stop. Without job control the system discards the signal.
const stopWait = 500 * time.Millisecond

// suspend stops the job, as Ctrl-Z does in the usual mode. The caller must hold e.mu.
func (e *Editor) suspend() error {
	if err := e.leaveTerminal(""); err != nil {
		return err
	}
	e.display.write(bracketsOff)
	continued := make(chan os.Signal, 1)
	signal.Notify(continued, syscall.SIGCONT)
	defer signal.Stop(continued)
	syscall.Kill(0, syscall.SIGTSTP) // it can return before this thread stops
	select {
	case <-continued:
	case <-time.After(stopWait):
	}
	return e.takeTerminal()
}
