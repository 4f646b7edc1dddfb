// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"io/fs"
	"math"
	"strings"
	"sync"
	"syscall"
)

// Faulty wraps an FS to simulate a full or failing disk. It injects no faults until a
// method sets one.
type Faulty struct {
	FS

	mu       sync.Mutex
	limited  bool
	room     int64  // bytes by which files may still grow
	reused   bool   // removing or truncating a file frees its space
	syncErr  error  // of every sync
	writeErr error  // of every write
	match    string // only files with this in their name; "" = all
}

// NewFaulty wraps f.
func NewFaulty(f FS) *Faulty { return &Faulty{FS: f} }

// SetRoom lets files grow by n more bytes. A write beyond that stores what fits and fails
// with ENOSPC. A negative n removes the limit.
func (f *Faulty) SetRoom(n int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.limited, f.room, f.reused = n >= 0, n, false
}

// SetDisk is like SetRoom, but removing, truncating or replacing a file frees its space.
func (f *Faulty) SetDisk(n int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.limited, f.room, f.reused = true, n, true
}

// freeing calls do, and credits any space that it frees in the named file.
func (f *Faulty) freeing(name string, do func() error) error {
	before, _ := f.FS.Stat(name)
	err := do()
	after, _ := f.FS.Stat(name)
	f.credit(max(before.Size-after.Size, 0))
	return err
}

func (f *Faulty) credit(freed int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.reused {
		f.room += freed
	}
}

func (f *Faulty) Remove(name string) error {
	return f.freeing(name, func() error { return f.FS.Remove(name) })
}

// Rename credits the space of the file that it replaces.
func (f *Faulty) Rename(from, to string) error {
	replaced, _ := f.FS.Stat(to)
	if err := f.FS.Rename(from, to); err != nil {
		return err
	}
	f.credit(replaced.Size)
	return nil
}

// FailSyncs makes every Sync, Datasync and SyncDir of names that contain match
// fail with err; nil ends it. A failed sync makes nothing durable.
func (f *Faulty) FailSyncs(match string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.match, f.syncErr = match, err
}

// FailWrites is like FailSyncs for writes.
func (f *Faulty) FailWrites(match string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.match, f.writeErr = match, err
}

func (f *Faulty) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	var h File
	err := f.freeing(name, func() (err error) {
		h, err = f.FS.OpenFile(name, flag, perm)
		return err
	})
	if err != nil {
		return nil, err
	}
	return &faultyFile{h, f, 0}, nil
}

func (f *Faulty) SyncDir(name string) error {
	if err := f.failure(name, &f.syncErr); err != nil {
		return pathErr("sync", name, err)
	}
	return f.FS.SyncDir(name)
}

// Free returns the remaining space.
func (f *Faulty) Free(name string) (int64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.limited {
		return f.room, nil
	}
	return math.MaxInt64, nil
}

func (f *Faulty) failure(name string, err *error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if *err != nil && strings.Contains(name, f.match) {
		return *err
	}
	return nil
}

// take reserves up to n bytes and returns how many it reserved.
func (f *Faulty) take(n int64) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.limited {
		return n
	}
	n = min(n, f.room)
	f.room -= n
	return n
}

type faultyFile struct {
	File
	fs  *Faulty
	pos int64 // of Write
}

func (h *faultyFile) Write(p []byte) (int, error) {
	n, err := h.WriteAt(p, h.pos)
	h.pos += int64(n)
	return n, err
}

func (h *faultyFile) WriteAt(p []byte, off int64) (int, error) {
	if err := h.fs.failure(h.Name(), &h.fs.writeErr); err != nil {
		return 0, pathErr("write", h.Name(), err)
	}
	size, err := h.Size()
	if err != nil {
		return 0, err
	}
	growth := max(off+int64(len(p))-max(size, off), 0) // a hole takes no room
	short := growth - h.fs.take(growth)
	n, err := h.File.WriteAt(p[:int64(len(p))-short], off)
	if err == nil && short > 0 {
		err = pathErr("write", h.Name(), syscall.ENOSPC)
	}
	return n, err
}

func (h *faultyFile) Truncate(size int64) error {
	return h.fs.freeing(h.Name(), func() error { return h.File.Truncate(size) })
}

func (h *faultyFile) Sync() error {
	if err := h.fs.failure(h.Name(), &h.fs.syncErr); err != nil {
		return pathErr("fsync", h.Name(), err)
	}
	return h.File.Sync()
}

func (h *faultyFile) Datasync() error {
	if err := h.fs.failure(h.Name(), &h.fs.syncErr); err != nil {
		return pathErr("fdatasync", h.Name(), err)
	}
	return h.File.Datasync()
}
