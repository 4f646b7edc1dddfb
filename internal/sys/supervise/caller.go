// SPDX-License-Identifier: Apache-2.0

package supervise

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"time"
)

var errGuardDied = errors.New("the command was killed because its supervisor process died")

// The guard sends reports over a link. The caller answers each with a permit, but for the last.
type report struct {
	First   int // the command's process id, once it runs
	Resists int // a process that may not be killed, or 0

	Last    bool // all processes are gone; only then are the next fields set
	Status  int
	Expired bool
	Escaped bool
	Error   string // why the command could not run
}

type permit struct {
	Left, Notice time.Duration // Left counts from the time of the report, so a late permit gives no more time
	Stop         bool
	Wait         time.Duration // with Stop: before SIGTERM
}

// run starts the guard and answers it. interrupted reports whether SIGINT has ended ctx.
func (c Command) run(ctx context.Context, interrupted func() bool) (int, error) {
	guard := &exec.Cmd{Env: c.Env, Stdin: c.Stdin, Stdout: c.Stdout, Stderr: c.Stderr}
	f, link, err := startGuard(guard, append([]string{c.Path}, c.Args...))
	if err != nil {
		return 0, fmt.Errorf("cannot start the command's supervisor process: %w", err)
	}
	defer guard.Wait()
	defer f.close()
	defer link.Close()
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
				expired = f.kill() || expired
				resume(guard.Process)
			}
		case r, ok := <-reports:
			switch {
			case !ok:
				for f.guard = 0; f.kill(); {
					<-ticks
				}
				return 0, errGuardDied
			case r.Last && r.Escaped:
				guard.WaitDelay = time.Second // that process may keep a pipe of the output open
				return r.Status, ErrEscaped
			case r.Last && r.Error != "":
				return 0, &exec.Error{Name: c.Args[0], Err: errors.New(r.Error)}
			case r.Last && (r.Expired || expired):
				return r.Status, ErrExpired
			case r.Last:
				return r.Status, nil
			}
			if r.Resists != 0 && c.Resists != nil {
				c.Resists(r.Resists)
				c.Resists = nil
			}
			f.first, p.Left = r.First, c.Left()
			answers.Encode(p) // if the guard is gone, the reports end
		}
	}
}

// receive returns the messages of the other process. It closes the channel when that is gone.
func receive[T any](link io.Reader) <-chan T {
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

// kin is what a family knows on every system.
type kin struct {
	guard   int // the ancestor of the processes; 0 if it has died
	first   int // the command itself; 0 before it runs
	resists int // one that may not be killed, or 0
}
