// SPDX-License-Identifier: Apache-2.0

// Package dirtest finds the directory entries that a power failure could lose or bring back, and the syncs
// whose errors are ignored.
//
// Prefer vfs.Mem and its CrashClone, which also cover file contents. This package is for what they cannot
// model: new directories, renames between directories, and code that works on the real file system.
package dirtest

import (
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"paddock/internal/sys/vfs"
)

// FS records the entries of a directory whenever it is synced. It compares listings, so it also detects
// changes that bypass it, but not the replacement of an entry by another with the same name.
type FS struct {
	vfs.FS
	t    testing.TB
	root string

	mu      sync.Mutex
	durable map[string][]string // entry names, by directory
}

// Wrap tracks the directories at and below root. Their current entries count as durable.
func Wrap(t testing.TB, fsys vfs.FS, root string) *FS {
	f := &FS{FS: fsys, t: t, root: filepath.Clean(root), durable: map[string][]string{}}
	f.walk(f.root, func(dir string, names []string) { f.durable[dir] = names })
	return f
}

// Install wraps the file system in a package variable until the test ends. The test must not be parallel.
func Install(t testing.TB, variable *vfs.FS, root string) *FS {
	f := Wrap(t, *variable, root)
	*variable = f
	t.Cleanup(func() { *variable = f.FS })
	return f
}

// SyncDir syncs dir and records its entries.
func (f *FS) SyncDir(dir string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	entries, err := f.ReadDir(dir)
	if err != nil {
		return err
	}
	if err := f.FS.SyncDir(dir); err != nil {
		return err
	}
	f.durable[filepath.Clean(dir)] = namesOf(entries)
	return nil
}

// CheckSynced fails the test for each entry that was created or removed since the last sync of its directory.
// It skips entries with the names in ignore.
func (f *FS) CheckSynced(ignore ...string) {
	f.t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.walk(f.root, func(dir string, names []string) {
		for _, name := range names {
			if !slices.Contains(f.durable[dir], name) && !slices.Contains(ignore, name) {
				f.t.Errorf("a power failure could lose %s", filepath.Join(dir, name))
			}
		}
		for _, name := range f.durable[dir] {
			if !slices.Contains(names, name) && !slices.Contains(ignore, name) {
				f.t.Errorf("a power failure could bring back %s", filepath.Join(dir, name))
			}
		}
	})
}

func (f *FS) walk(dir string, visit func(dir string, names []string)) {
	entries, err := f.ReadDir(dir)
	if err != nil {
		f.t.Fatal(err)
	}
	visit(dir, namesOf(entries))
	for _, e := range entries {
		if e.Dir {
			f.walk(filepath.Join(dir, e.Name), visit)
		}
	}
}

func namesOf(entries []vfs.Info) []string {
	var names []string
	for _, e := range entries {
		names = append(names, e.Name)
	}
	return names
}
