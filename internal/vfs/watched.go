// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"io/fs"
	"slices"
	"sync"
	"time"
)

// Watched is an FS that knows which of its calls hang. It watches those that change something.
// Use Watch.
type Watched struct {
	FS
	limit time.Duration
	warn  func(Call)

	mu    sync.Mutex
	calls []Call // in progress, oldest first
	timer *time.Timer
	due   time.Time // of the timer; zero if it is not set
}

// Call is a call in progress.
type Call struct {
	What, Name string // such as "fsync", and the file
	Since      time.Time
}

// Watch wraps f. While a call takes longer than limit, warn is called at ever longer intervals.
func Watch(f FS, limit time.Duration, warn func(Call)) *Watched {
	return &Watched{FS: f, limit: limit, warn: warn}
}

// Blocked returns how long the oldest call in progress has taken, or 0.
func (w *Watched) Blocked() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.calls) == 0 {
		return 0
	}
	return time.Since(w.calls[0].Since)
}

func (w *Watched) begin(what, name string) Call {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := Call{what, name, time.Now()}
	w.calls = append(w.calls, c)
	if w.due.IsZero() { // so a busy disk sets the timer once in a while, not for each call
		w.set(w.limit)
	}
	return c
}

// set has check called after d. mu is held.
func (w *Watched) set(d time.Duration) {
	if w.timer != nil {
		w.timer.Stop()
	}
	w.due, w.timer = time.Now().Add(d), time.AfterFunc(d, w.check)
}

func (w *Watched) end(c Call) {
	w.mu.Lock()
	defer w.mu.Unlock()
	i := slices.Index(w.calls, c)
	w.calls = slices.Delete(w.calls, i, i+1)
	if time.Until(w.due) > w.limit { // for the next warning of a long call
		w.set(w.limit)
	}
}

func (w *Watched) check() {
	w.mu.Lock()
	late := time.Since(w.due)
	if w.due = (time.Time{}); len(w.calls) == 0 {
		w.mu.Unlock()
		return
	}
	c, hangs := w.calls[0], false
	switch took := time.Since(c.Since); {
	case late > w.limit/2: // the process was paused, and the call may be done
		w.set(w.limit)
	case took < w.limit:
		w.set(w.limit - took)
	default:
		w.set(2 * took)
		hangs = true
	}
	w.mu.Unlock()
	if hangs {
		w.warn(c)
	}
}

func (w *Watched) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	defer w.end(w.begin("open", name))
	f, err := w.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return watchedFile{f, w, name}, nil
}

func (w *Watched) Rename(oldName, newName string) error {
	defer w.end(w.begin("rename", newName))
	return w.FS.Rename(oldName, newName)
}

func (w *Watched) SyncDir(name string) error {
	defer w.end(w.begin("fsync", name))
	return w.FS.SyncDir(name)
}

type watchedFile struct {
	File
	w    *Watched
	name string
}

func (f watchedFile) Write(b []byte) (int, error) {
	defer f.w.end(f.w.begin("write", f.name))
	return f.File.Write(b)
}

func (f watchedFile) WriteAt(b []byte, at int64) (int, error) {
	defer f.w.end(f.w.begin("write", f.name))
	return f.File.WriteAt(b, at)
}

func (f watchedFile) Truncate(size int64) error {
	defer f.w.end(f.w.begin("truncate", f.name))
	return f.File.Truncate(size)
}

func (f watchedFile) Sync() error {
	defer f.w.end(f.w.begin("fsync", f.name))
	return f.File.Sync()
}

func (f watchedFile) Datasync() error {
	defer f.w.end(f.w.begin("fsync", f.name))
	return f.File.Datasync()
}
