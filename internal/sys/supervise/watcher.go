// SPDX-License-Identifier: Apache-2.0

package supervise

import (
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"runtime"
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
	f, link := inherit(os.Args[1], os.Args[2])
	// A service manager signals all processes at once. The command would inherit signal.Ignore.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM, os.Interrupt)
	runtime.LockOSThread() // the signal for the parent's death belongs to the thread
	w := &watcher{reports: json.NewEncoder(link), permits: receive[permit](link)}
	if err := w.watch(f, os.Args[3], os.Args[4:]); err != nil {
		w.Error = err.Error()
	}
	w.Last = true
	if w.reports.Encode(w.report) != nil && w.Escaped { // the caller is gone, and cannot say it
		fmt.Fprintf(os.Stderr, "%s: %s started a background process that is still running and cannot be found: "+
			"stop it manually\n", guardName, os.Args[4])
	}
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
func (w *watcher) watch(f *family, path string, args []string) error {
	w.ask()
	p, ok := <-w.permits
	if w.take(p, ok); time.Until(w.until) <= w.notice {
		w.Expired = true
		return nil
	}
	defer f.close()
	endings, err := f.start(path, args)
	if err != nil {
		return err
	}
	w.First = f.first
	ticks, running := time.Tick(tick(w.notice)), true
	for w.ask(); ; w.enforce(f, running) {
		select {
		case p, ok := <-w.permits:
			w.take(p, ok)
		case e, ok := <-endings:
			switch {
			case !ok:
				running, endings = false, nil
			case e.stuck != "":
				w.Error, w.stopAt = e.stuck, time.Now()
			default:
				running, w.Status, w.stopAt = false, e.status, time.Now()
			}
		case <-ticks:
			w.Resists = f.resists
			w.ask()
			f.track()
		}
		if endings != nil {
			continue
		}
		if over, escaped := f.over(); over {
			w.Escaped = escaped
			return nil
		}
	}
}

// An ending says that the command's first process has ended, or that it cannot go on.
type ending struct {
	status int
	stuck  string // why it cannot go on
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
func (w *watcher) enforce(f *family, running bool) {
	now := time.Now()
	ending := w.until.Sub(now) <= w.notice
	w.Expired = w.Expired || ending && running
	switch {
	case !now.Before(w.until), !w.termed.IsZero() && now.Sub(w.termed) >= stopWait:
		f.kill()
	case w.termed.IsZero() && (ending || !w.stopAt.IsZero() && !now.Before(w.stopAt)):
		w.termed = now
		f.terminate()
	}
}
