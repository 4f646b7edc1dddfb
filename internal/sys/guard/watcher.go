// SPDX-License-Identifier: Apache-2.0

//go:build unix

package guard

import (
	"encoding/json"
	"errors"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"syscall"
	"time"
)

// guardName is the first argument of a guard. It lacks the program's name, so that a kill by that name spares it.
const guardName = "lock-guard"

// Main must be the first call of the program. In a guard it does not return.
func Main() {
	if len(os.Args) < 5 || os.Args[0] != guardName {
		return
	}
	fd, _ := strconv.Atoi(os.Args[1])
	group, _ := strconv.Atoi(os.Args[2])
	syscall.CloseOnExec(fd)
	link := os.NewFile(uintptr(fd), "caller")
	// A service manager signals all processes at once. The command would inherit signal.Ignore.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM, os.Interrupt)
	runtime.LockOSThread() // the signal for the parent's death belongs to the thread
	w := &watcher{reports: json.NewEncoder(link), permits: receive[permit](link)}
	if err := w.watch(os.Args[3], os.Args[4:], group); err != nil {
		w.Error = err.Error()
	}
	w.Last = true
	w.reports.Encode(w.report)
	os.Exit(0)
}

// watcher is the state of the guard. It never waits for the caller while the command runs.
type watcher struct {
	reports *json.Encoder
	permits <-chan permit // nil once the caller is gone
	report

	asked  time.Time // of the report that has no permit yet, or zero
	until  time.Time // the end of the lease
	notice time.Duration
	stopAt time.Time // when SIGTERM is due although the lease lasts, or zero
	termed time.Time // when it was sent, or zero
}

// watch starts the command, and returns when its last process is gone.
func (w *watcher) watch(path string, args []string, group int) error {
	w.ask()
	p, ok := <-w.permits
	if w.take(p, ok); time.Until(w.until) <= w.notice {
		w.Expired = true
		return nil
	}
	attr, err := adopt(group)
	if err != nil {
		return err
	}
	defer returnTerminal(group)
	first, err := os.StartProcess(path, args, &os.ProcAttr{Files: []*os.File{os.Stdin, os.Stdout, os.Stderr}, Sys: attr})
	if err != nil {
		return errors.Unwrap(err)
	}
	w.First = first.Pid
	f := family{guard: os.Getpid(), first: first.Pid}
	statuses, ticks, running := reap(first.Pid), time.Tick(tick(w.notice)), true
	for w.ask(); ; w.enforce(f, running) {
		select {
		case p, ok := <-w.permits:
			w.take(p, ok)
		case status, ok := <-statuses:
			switch {
			case !ok:
				running, statuses = false, nil
			case status.Signaled():
				running, w.Status, w.stopAt = false, 128+int(status.Signal()), time.Now()
			case status.Exited():
				running, w.Status, w.stopAt = false, status.ExitStatus(), time.Now()
			case attr.Pgid == 0 && (status.StopSignal() == syscall.SIGTTIN || status.StopSignal() == syscall.SIGTTOU):
				// Nobody would give its process group the terminal, so it would stay stopped and keep the lease.
				w.Error, w.stopAt = "it cannot use the terminal here, and was stopped; redirect its input", time.Now()
			}
		case <-ticks:
			w.ask()
		}
		if statuses == nil && !f.signal(0) {
			return nil
		}
	}
}

func (w *watcher) ask() {
	if w.asked.IsZero() {
		w.asked = time.Now()
		w.reports.Encode(w.report) // if the caller is gone, the permits end
	}
}

// take notes a permit, or that the caller is gone.
func (w *watcher) take(p permit, ok bool) {
	if (p.Stop || !ok) && w.stopAt.IsZero() {
		w.stopAt = time.Now().Add(p.Wait)
	}
	if ok {
		w.until, w.notice, w.asked = w.asked.Add(p.Left), p.Notice, time.Time{}
	} else {
		w.permits = nil
	}
}

// enforce sends the signals that are due. It repeats SIGKILL, because a process may fork meanwhile.
func (w *watcher) enforce(f family, running bool) {
	now := time.Now()
	ending := w.until.Sub(now) <= w.notice
	w.Expired = w.Expired || ending && running
	switch {
	case !now.Before(w.until), !w.termed.IsZero() && now.Sub(w.termed) >= stopWait:
		f.signal(syscall.SIGKILL)
	case w.termed.IsZero() && (ending || !w.stopAt.IsZero() && !now.Before(w.stopAt)):
		w.termed = now
		f.signal(syscall.SIGTERM)
		f.signal(syscall.SIGCONT) // a stopped process handles no signal
	}
}

// reap waits for all children. It sends the stops and the end of the first, and closes the channel after the last.
func reap(first int) <-chan syscall.WaitStatus {
	statuses := make(chan syscall.WaitStatus)
	go func() {
		defer close(statuses)
		for {
			var status syscall.WaitStatus
			switch pid, err := syscall.Wait4(-1, &status, syscall.WUNTRACED, nil); {
			case err == syscall.ECHILD:
				return
			case pid == first:
				statuses <- status
			}
		}
	}()
	return statuses
}
