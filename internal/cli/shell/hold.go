// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"time"

	"paddock/internal/data/contender"
	"paddock/internal/ops/znodes/dial"
	"paddock/internal/sys/duration"
	"paddock/internal/sys/supervise"
	"paddock/zk"
	"paddock/zk/recipes"
)

// goneWait is the time between SIGTERM and SIGKILL if the hold is already gone, so that another may have it.
const goneWait = time.Second

// releaseWait bounds the wait for a release, which then continues in the background. Only tests change it.
var releaseWait = 2 * time.Second

// A statusError ends a command with a status of its own. Without err nothing is printed.
type statusError struct {
	status int
	err    error
}

func (e statusError) Error() string { return fmt.Sprint(e.err) }
func (e statusError) Unwrap() error { return e.err }

// checkProgram finds the mistakes that would otherwise show only after the wait.
func checkProgram(a *arguments) error {
	if a.beforeDashes != 1 {
		return hintError{errUsage, programHint}
	}
	if err := zk.CheckPath(a.word(0)); err != nil {
		return err
	}
	if _, err := waitOf(a); err != nil {
		return err
	}
	if _, err := layoutOf(a); err != nil {
		return err
	}
	_, err := exec.LookPath(a.word(1))
	return notStarted(err)
}

// notStarted gives the error of a program that cannot start the status that it has in sh.
func notStarted(err error) error {
	switch e, ok := errors.AsType[*exec.Error](err); {
	case !ok:
		return err
	case errors.Is(e, exec.ErrNotFound), errors.Is(e, fs.ErrNotExist):
		return statusError{exitUnknown, badf("Program not found: %s", e.Name)}
	default:
		return statusError{exitCannotRun, badf("Cannot run %s: %v", e.Name, e.Err)}
	}
}

func waitOf(a *arguments) (time.Duration, error) {
	if !a.has('t') {
		return 0, nil
	}
	d, err := duration.Parse(a.values['t'])
	if err != nil || d < 0 {
		return 0, badf("-t argument must be a time such as 30s, or 0")
	}
	return d, nil
}

func runLock(ctx context.Context, s *shell, a *arguments) error { return s.runHolding(ctx, s.c, a) }

// runElect has sessions of its own, so that it can outlast them.
func runElect(ctx context.Context, s *shell, a *arguments) error {
	if s.closed {
		return errNotConnected
	}
	connected, warned := false, false
	conn := recipes.NewConnector(func(ctx context.Context) (*zk.Client, error) {
		c, err := s.login.Dial(ctx, s.added...)
		if connected && errors.As(err, new(dial.Unreachable)) { // at first it is more likely a wrong address
			if !warned {
				s.warn("warning: still trying: %v", err)
			}
			warned = true
			return nil, zk.ErrConnectionLoss // makes Run try again
		}
		connected, warned = err == nil || connected, false
		return c, err
	})
	defer conn.Close()
	if _, err := conn.Client(ctx); err != nil {
		return err
	}
	var result error
	joined, refused := false, false
	err := conn.Run(ctx, func(c *zk.Client) error {
		err := s.runHolding(ctx, c, a)
		if joined && errors.As(err, new(contender.FamilyError)) { // a newcomer must not end a running service
			if !refused {
				s.warn("warning: still trying: %v", err)
			}
			refused = true
			return recipes.ErrLost
		}
		joined, refused = true, false
		ran, ok := errors.AsType[statusError](err)
		switch {
		case err != nil && !ok:
			return err
		case ran.err != nil && ran.status == exitLost && ctx.Err() == nil:
			s.warn("%v Standing for election again.", err)
			return recipes.ErrLost
		}
		result = err // the program must not run again, whatever has become of the session
		return nil
	})
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	return result
}

// runHolding waits for the lock at the path, and runs the program for as long as it holds.
func (s *shell) runHolding(ctx context.Context, c *zk.Client, a *arguments) error {
	h, err := s.acquire(ctx, c, a)
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseWait)
		defer cancel()
		lost := h.Context().Err() != nil
		if err := h.Release(ctx); err != nil && !lost {
			s.warn("warning: %s may stay held until the session ends: %v", a.word(0), err)
		}
	}()
	program, err := exec.LookPath(a.word(1))
	if err != nil {
		return notStarted(err)
	}
	notice := c.SessionTimeout() / 8 // a lease begins with more than a sixth
	cmd := supervise.Command{
		Path: program, Args: a.words[1:], Env: append(os.Environ(), fmt.Sprint("PADDOCK_FENCE=", h.Fence())),
		Stdin: s.programInput(), Stdout: s.out.w, Stderr: s.err.w,
		Left: timeLeft(c, h, min(goneWait, notice)), Notice: notice,
		Resists: func(pid int) {
			s.warn("warning: process %d of the program runs as another user and cannot be stopped, even if %s is lost. Waiting for its end.", pid, a.word(0))
		},
	}
	s.lendTerminal()
	status, err := cmd.Run(ctx)
	switch cause := context.Cause(h.Context()); {
	case err == supervise.ErrEscaped:
		return statusError{exitFailed, badf("The program started a background process that cannot be found or "+
			"stopped. That process is still running without holding %s.", a.word(0))}
	case err == supervise.ErrExpired && errors.Is(cause, recipes.ErrLost):
		return statusError{exitLost, badf("Lost %s: another client has deleted the holder's znode. The program was stopped.", a.word(0))}
	case err == supervise.ErrExpired:
		return statusError{exitLost, badf("Lost %s: the session was not renewed in time and may expire. "+
			"The program was stopped.", a.word(0))}
	case err != nil:
		return notStarted(err)
	case status != exitOK:
		return statusError{status: status}
	}
	return nil
}

// acquire waits for the lock, within the limit of -t.
func (s *shell) acquire(ctx context.Context, c *zk.Client, a *arguments) (*recipes.Hold, error) {
	path := a.word(0)
	host, _ := os.Hostname()
	layout, _ := layoutOf(a)
	lock := layout.newLock(c, path, recipes.WithID(fmt.Sprintf("%s:%d", host, os.Getpid())))
	take, limited := lock.Acquire, ctx
	if wait, _ := waitOf(a); wait > 0 {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, wait)
		defer cancel()
	} else if a.has('t') {
		take = lock.TryAcquire
	}
	if s.err.terminal && !a.has('t') {
		if ids, _ := recipes.Contenders(ctx, c, path); len(ids) > 0 { // Acquire reports the errors
			s.warn("Waiting for %s, which %q holds", path, ids[0])
		}
	}
	h, err := take(limited)
	if mismatch, ok := errors.AsType[contender.FamilyError](err); ok {
		return nil, wrongLayout(mismatch)
	}
	switch {
	case err == nil:
		return h, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, recipes.ErrBusy), limited.Err() != nil:
		return nil, statusError{exitBusy, badf("Did not get %s in time. The program has not run.", path)}
	}
	s.warnOfChroot(err)
	return nil, err
}

// timeLeft returns a function for supervise.Command.Left. Once the hold is lost, at most grace is left.
func timeLeft(c *zk.Client, h *recipes.Hold, grace time.Duration) func() time.Duration {
	var end time.Time
	return func() time.Duration {
		left := c.LeaseLeft()
		if h.Context().Err() == nil {
			return left
		}
		if end.IsZero() {
			end = time.Now().Add(min(left, grace))
		}
		return time.Until(end)
	}
}
