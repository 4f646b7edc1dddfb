// SPDX-License-Identifier: Apache-2.0

//go:build unix

package guard

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"syscall"
	"time"
)

// The guard sends reports over a socket. The caller answers each with a permit, but for the last.
type report struct {
	First int // the command's process id, once it runs

	Last    bool // all processes are gone; only then are the next fields set
	Status  int
	Expired bool
	Error   string // why the command could not run
}

type permit struct {
	Left, Notice time.Duration // Left counts from the time of the report, so a late permit gives no more time
	Stop         bool
	Wait         time.Duration // with Stop: before SIGTERM
}

// run starts the guard and answers it. interrupted reports whether SIGINT has ended ctx.
func (c Command) run(ctx context.Context, interrupted func() bool) (int, error) {
	f := family{mark: "PADDOCK_GUARD_" + rand.Text() + "=1"}
	guard, link, err := c.startGuard(f.mark)
	if err != nil {
		return 0, fmt.Errorf("cannot start the guard of the command: %w", err)
	}
	defer guard.Wait()
	defer link.Close()
	f.guard = guard.Process.Pid
	reports, answers := receive[report](link), json.NewEncoder(link)
	ticks, done := time.Tick(tick(c.Notice)), ctx.Done()
	p, expired := permit{Notice: c.Notice}, false
	for {
		select {
		case <-done:
			if done, p.Stop = nil, true; interrupted() && sharesInterrupts() {
				p.Wait = interruptWait
			}
		case <-ticks:
			if c.Left() <= 0 { // the guard should have done this, but may be paused
				expired = f.signal(syscall.SIGKILL) || expired
				guard.Process.Signal(syscall.SIGCONT)
			}
		case r, ok := <-reports:
			switch {
			case !ok:
				for f.guard = 0; f.signal(syscall.SIGKILL); {
					<-ticks
				}
				return 0, errors.New("the guard of the command has died, so the command was killed")
			case r.Last && r.Error != "":
				return 0, &exec.Error{Name: c.Args[0], Err: errors.New(r.Error)}
			case r.Last && (r.Expired || expired):
				return r.Status, ErrExpired
			case r.Last:
				return r.Status, nil
			}
			f.first, p.Left = r.First, c.Left()
			answers.Encode(p) // if the guard is gone, the reports end
		}
	}
}

// startGuard starts the guard in a process group of its own, which Ctrl-C and Ctrl-Z do not reach.
func (c Command) startGuard(mark string) (*exec.Cmd, *os.File, error) {
	program, err := executable()
	if err != nil {
		return nil, nil, err
	}
	// The guard inherits its end under this number. ExtraFiles would take the user's descriptor 3 from the command.
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, nil, err
	}
	defer syscall.Close(ends[1])
	syscall.CloseOnExec(ends[0])
	guard := &exec.Cmd{
		Path:  program,
		Args:  append([]string{guardName, strconv.Itoa(ends[1]), strconv.Itoa(syscall.Getpgrp()), c.Path}, c.Args...),
		Env:   append(slices.Clip(c.Env), mark),
		Stdin: c.Stdin, Stdout: c.Stdout, Stderr: c.Stderr,

		SysProcAttr: &syscall.SysProcAttr{Setpgid: true},
	}
	if err := guard.Start(); err != nil {
		syscall.Close(ends[0])
		return nil, nil, err
	}
	return guard, os.NewFile(uintptr(ends[0]), "guard"), nil
}

// receive returns the messages of the other process. It closes the channel when that is gone.
func receive[T any](link *os.File) <-chan T {
	messages := make(chan T)
	go func() {
		defer close(messages)
		for in := json.NewDecoder(link); ; {
			var m T
			if in.Decode(&m) != nil {
				return
			}
			messages <- m
		}
	}()
	return messages
}

// A family is the processes of a command.
type family struct {
	guard int    // their ancestor; 0 if it has died
	first int    // the command itself; 0 before it runs
	mark  string // an entry of their environment, which finds them without the guard; or ""
}
