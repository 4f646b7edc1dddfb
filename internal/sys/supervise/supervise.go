// SPDX-License-Identifier: Apache-2.0

// Package supervise runs a command for as long as a lease lasts. When the lease ends, neither the command
// nor a process that it started is left.
//
// A second process of this program, the guard, starts the command and keeps the time. So the promise
// also holds if the caller is killed or paused, and the caller takes over if the guard is.
//
// The systems differ in type family, which finds and stops the processes. Linux and FreeBSD make the guard
// the parent of their orphans, and Windows keeps them in a job. On macOS the guard looks ten times a second
// for processes that are in the command's group, show the inherited variable PADDOCK_GUARD_…, or were seen beside
// their parent. One can hide from that: see [ErrEscaped].
package supervise

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"time"
)

// stopWait is the time between SIGTERM and SIGKILL while the lease lasts. Only tests change it.
var stopWait = 10 * time.Second

// interruptWait is the time that a command has to itself after Ctrl-C, before SIGTERM.
const interruptWait = 5 * time.Second

// ErrExpired means that the command was stopped, or never started, because the lease was ending.
var ErrExpired = errors.New("the lease has ended")

// ErrEscaped means that a process of the command still runs, and that the guard cannot find it.
var ErrEscaped = errors.New("a process has escaped")

// A Command is a program with its lease.
type Command struct {
	Path           string   // as from exec.LookPath
	Args, Env      []string // Args begins with the program's name
	Stdin          io.Reader
	Stdout, Stderr io.Writer

	// Left returns how long the lease lasts from now, at least. Only one goroutine calls it at a time.
	Left func() time.Duration
	// Notice is how long before the end of the lease the processes get SIGTERM. At the end they get SIGKILL.
	// Windows has no SIGTERM, so there they are killed at the notice.
	Notice time.Duration
	// Resists, if set, is told once of a process that may not be killed. Run waits for its end.
	Resists func(pid int)
}

// Run runs the command, and returns when all its processes are gone. It stops them when ctx is done, and
// when the first one ends. The status is that of the first process, or 128 plus the number of its signal.
// The program must call [Main].
func (c Command) Run(ctx context.Context) (status int, err error) {
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	return c.run(ctx, func() bool {
		signal.Stop(interrupts) // waits until the signal that ended ctx has reached all receivers
		return len(interrupts) > 0
	})
}

// tick returns the time between two looks at the lease.
func tick(notice time.Duration) time.Duration {
	return max(min(notice/8, 100*time.Millisecond), time.Millisecond)
}
