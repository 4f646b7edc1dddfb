// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"io/fs"
	"slices"
	"sync"
	"time"
)

// A Watcher knows which calls to its file systems hang. It watches those that change something.
// Use NewWatcher.
type Watcher struct {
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

// NewWatcher returns a Watcher. While a call takes longer than limit, it calls warn at ever longer
// intervals.
func NewWatcher(limit time.Duration, warn func(Call)) *Watcher {
	return &Watcher{limit: limit, warn: warn}
}

// Wrap returns f with its calls watched.
func (w *Watcher) Wrap(f FS) FS { return watchedFS{f, w} }

// Blocked returns how long the oldest call in progress has taken, or 0.
func (w *Watcher) Blocked() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.calls) == 0 {
		return 0
	}
	return time.Since(w.calls[0].Since)
}

func (w *Watcher) begin(what, name string) Call {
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
func (w *Watcher) set(d time.Duration) {
	if w.timer != nil {
		w.timer.Stop()
	}
	w.due, w.timer = time.Now().Add(d), time.AfterFunc(d, w.check)
}

func (w *Watcher) end(c Call) {
	w.mu.Lock()
	defer w.mu.Unlock()
	i := slices.Index(w.calls, c)
	w.calls = slices.Delete(w.calls, i, i+1)
	if i == 0 && time.Until(w.due) > w.limit { // for the next warning of a long call
		w.set(w.limit)
	}
}

func (w *Watcher) check() {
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

type watchedFS struct {
	FS
	w *Watcher
}

func (f watchedFS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	defer f.w.end(f.w.begin("open", name))
	file, err := f.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return watchedFile{file, f.w, name}, nil
}

func (f watchedFS) Rename(oldName, newName string) error {
	defer f.w.end(f.w.begin("rename", newName))
	return f.FS.Rename(oldName, newName)
}

func (f watchedFS) Remove(name string) error {
	defer f.w.end(f.w.begin("remove", name))
	return f.FS.Remove(name)
}

func (f watchedFS) MkdirAll(name string, perm fs.FileMode) error {
	defer f.w.end(f.w.begin("mkdir", name))
	return f.FS.MkdirAll(name, perm)
}

func (f watchedFS) SyncDir(name string) error {
	defer f.w.end(f.w.begin("fsync", name))
	return f.FS.SyncDir(name)
}

type watchedFile struct {
	File
	w    *Watcher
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

// Place changes nothing, but a write may wait for it.
func (f watchedFile) Place() Place {
	defer f.w.end(f.w.begin("stat", f.name))
	return f.File.Place()
}

func (f watchedFile) Close() error {
	defer f.w.end(f.w.begin("close", f.name))
	return f.File.Close()
}
