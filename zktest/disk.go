// SPDX-License-Identifier: Apache-2.0

package zktest

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"paddock/internal/sys/vfs"
)

// disk is the file system of one server. It can be full or slow.
type disk struct {
	*vfs.Faulty

	mu      sync.Mutex
	delay   time.Duration
	delayed bool          // false from a kill or stop to the end of the next start
	changed chan struct{} // closed and replaced when the above change
}

func newDisk(tempDir bool) *disk {
	var files vfs.FS = vfs.NewMem()
	if tempDir {
		files = unsynced{vfs.OS}
	}
	return &disk{Faulty: vfs.NewFaulty(files), changed: make(chan struct{})}
}

func (d *disk) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := d.Faulty.OpenFile(name, flag, perm)
	if err != nil || !strings.HasPrefix(filepath.Base(name), "log.") {
		return f, err
	}
	return syncedBy{f, func() error {
		d.wait()
		return f.Sync()
	}}, nil
}

// wipe deletes the files below dir, except those that an operator writes.
func (d *disk) wipe(dir string) error {
	files, err := d.ReadDir(dir)
	for _, f := range files {
		switch name := filepath.Join(dir, f.Name); {
		case f.Dir:
			err = errors.Join(err, d.wipe(name))
		case f.Name != "myid" && !strings.HasPrefix(f.Name, "zoo.cfg"):
			err = errors.Join(err, d.Remove(name))
		}
	}
	return err
}

func (d *disk) setDelay(delay time.Duration) { d.update(func() { d.delay = delay }) }
func (d *disk) setDelayed(on bool)           { d.update(func() { d.delayed = on }) }

func (d *disk) update(change func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	close(d.changed)
	d.changed = make(chan struct{})
	change()
}

func (d *disk) wait() {
	for began := time.Now(); ; {
		d.mu.Lock()
		left, delayed, changed := d.delay-time.Since(began), d.delayed, d.changed
		d.mu.Unlock()
		if left <= 0 || !delayed {
			return
		}
		select {
		case <-time.After(left):
		case <-changed:
		}
	}
}

// unsynced skips all syncs. They are slow, and a test's files need not survive a power failure.
type unsynced struct{ vfs.FS }

func (unsynced) SyncDir(string) error { return nil }

func (u unsynced) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := u.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return syncedBy{f, func() error { return nil }}, nil
}

// syncedBy is a file whose syncs call a function instead.
type syncedBy struct {
	vfs.File
	sync func() error
}

func (f syncedBy) Sync() error     { return f.sync() }
func (f syncedBy) Datasync() error { return f.sync() }
