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
	armed bool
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
	if !w.armed { // so a busy disk sets the timer once in a while, not for each call
		w.armed, w.timer = true, time.AfterFunc(w.limit, w.check)
	}
	return c
}

func (w *Watched) end(c Call) {
	w.mu.Lock()
	defer w.mu.Unlock()
	i := slices.Index(w.calls, c)
	w.calls = slices.Delete(w.calls, i, i+1)
	if i == 0 && w.armed && time.Since(c.Since) > w.limit {
		w.timer.Reset(w.limit) // it may be set for a much later warning
	}
}

func (w *Watched) check() {
	w.mu.Lock()
	if w.armed = len(w.calls) > 0; !w.armed {
		w.mu.Unlock()
		return
	}
	c := w.calls[0]
	left := w.limit - time.Since(c.Since)
	if left > 0 {
		w.timer.Reset(left)
	} else {
		w.timer.Reset(2 * time.Since(c.Since))
	}
	w.mu.Unlock()
	if left <= 0 {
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
