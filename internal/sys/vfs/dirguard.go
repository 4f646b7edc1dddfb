// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"paddock/internal/sys/userdir"
)

// ErrDirReplaced means that a path no longer leads to the directory that was pinned.
var ErrDirReplaced = errors.New("is no longer the directory that this server loaded")

// A DirGuard detects that a directory in use was replaced by an older one, typically by a late mount.
// Writing there would mix two histories. A live copy (one made while the server runs) or a deletion does not
// trip the guard: the only current data is then in memory, and the server must keep running to save it.
//
// The zero value guards nothing. After Pin, it is safe for concurrent use.
type DirGuard struct {
	dirs       []*pinnedDir
	onReplaced func(error)
	failure    atomic.Pointer[error]
}

// A pinnedDir stays open, because overlayfs, SMB and FUSE may renumber an inode that nobody holds.
type pinnedDir struct {
	path    string
	handle  atomic.Pointer[os.File] // Repin replaces it
	initial fs.FileInfo

	mu     sync.Mutex  // also guards the read offset of handle
	parent fs.FileInfo // of path, when handle was opened; nil if unknown
}

// Pin starts guarding dirs. The first Check that fails calls onReplaced, which must not block.
//
// The caller must just have modified each directory. Its modification time then records
// the start of the server by the file system's own clock.
func (g *DirGuard) Pin(onReplaced func(error), dirs ...string) error {
	if runtime.GOOS == "windows" { // it mounts volumes only on empty directories
		return nil
	}
	g.onReplaced = onReplaced
	for _, dir := range dirs {
		handle, err := os.Open(dir)
		if err != nil {
			return err
		}
		info, err := handle.Stat()
		if err != nil {
			handle.Close()
			return err
		}
		pinned := &pinnedDir{path: dir, initial: info}
		pinned.swap(handle)
		g.dirs = append(g.dirs, pinned)
	}
	return nil
}

// Close releases the directories. Check keeps working.
func (g *DirGuard) Close() {
	for _, dir := range g.dirs {
		dir.handle.Load().Close()
	}
}

// Check returns ErrDirReplaced if a pinned directory was replaced by one that was last modified
// before Pin. The failure is permanent.
func (g *DirGuard) Check() error { return g.check(g.dirs) }

// CheckDir is like Check for one of the pinned directories, so it does not wait for another's disk.
func (g *DirGuard) CheckDir(path string) error {
	isOther := func(dir *pinnedDir) bool { return dir.path != path }
	return g.check(slices.DeleteFunc(slices.Clone(g.dirs), isOther))
}

func (g *DirGuard) check(dirs []*pinnedDir) error {
	if err := g.failure.Load(); err != nil {
		return *err
	}
	for _, dir := range dirs {
		if !dir.replacedByOlder() {
			continue
		}
		err := fmt.Errorf("%s %w: a disk was mounted over it, or it was replaced by an older copy. "+
			"After a mount, the server's recent writes lie beneath the mount; unmount the disk to reach them",
			dir.path, ErrDirReplaced)
		first := g.failure.CompareAndSwap(nil, &err)
		if first {
			g.onReplaced(err)
		}
		return err
	}
	return nil
}

// Repin pins the directories that the paths lead to now, unless they are older. It returns a path that has been
// switched since the last call, or "", and reports whether its previous directory still contains files.
func (g *DirGuard) Repin() (switched string, previousExists bool) {
	for _, dir := range g.dirs {
		handle, err := os.Open(dir.path)
		if err != nil {
			continue
		}
		current, err := handle.Stat()
		if err != nil || dir.is(current) || g.Check() != nil {
			handle.Close()
			continue
		}
		previous := dir.swap(handle)
		previousExists = previousExists || hasFiles(previous)
		previous.Close()
		switched = dir.path
	}
	return switched, previousExists
}

func (d *pinnedDir) swap(handle *os.File) (previous *os.File) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.parent, _ = os.Stat(filepath.Dir(d.path))
	return d.handle.Swap(handle)
}

// wasRenamed reports whether the directory has left its path with its files. A mount also hides the
// directory and keeps the files, but it replaces the parent.
func (d *pinnedDir) wasRenamed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, err := os.Stat(d.path); err == nil {
		return false
	}
	parent, err := os.Stat(filepath.Dir(d.path))
	return err == nil && os.SameFile(d.parent, parent) && hasFiles(d.handle.Load())
}

func hasFiles(dir *os.File) bool {
	dir.Seek(0, io.SeekStart)
	names, _ := dir.Readdirnames(1) // fails if the directory was deleted
	return len(names) > 0
}

func (d *pinnedDir) replacedByOlder() bool {
	current, err := os.Stat(d.path)
	if err != nil { // a missing directory has no data to protect, and an I/O error proves nothing
		return false
	}
	// Compare whole seconds, because tar and some file systems drop the fraction.
	return !d.is(current) && current.ModTime().Unix() < d.initial.ModTime().Unix()
}

func (d *pinnedDir) is(current fs.FileInfo) bool {
	pinned, err := d.handle.Load().Stat() // an overlayfs copy-up may have changed its identity
	if err != nil {
		pinned = d.initial
	}
	return os.SameFile(pinned, current)
}

// FS returns OS with a Check in each call that opens or modifies a file by name. Open files need
// no check, since they stay in the original directory.
//
// The Check runs after the file's directory is opened. Otherwise a mount just after the Check would send the write
// to the other disk, and renew the modification time by which the guard recognizes that disk.
func (g *DirGuard) FS() FS { return guardedFS{osFS{userdir.Writer{Veto: g.Check}}, g} }

type guardedFS struct {
	FS
	guard *DirGuard
}

// OpenFile checks reads, which the Veto does not cover: a leader must not send another disk's logs.
func (f guardedFS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	file, err := f.FS.OpenFile(name, flag, perm)
	if flag != os.O_RDONLY {
		return file, err
	}
	if replaced := f.guard.Check(); replaced != nil {
		if err == nil {
			file.Close()
		}
		return nil, replaced
	}
	return file, err
}

// MkdirAll does not recreate a pinned directory that was renamed. The open log has moved with it, and the
// operator expects later writes there.
func (f guardedFS) MkdirAll(name string, perm fs.FileMode) error {
	if err := f.guard.Check(); err != nil {
		return err
	}
	for _, dir := range f.guard.dirs {
		if dir.path == name && dir.wasRenamed() {
			return fmt.Errorf("%s was renamed: move it back, or, if only its parent changed, "+
				"set dataDir or dataLogDir to the new parent and restart; "+
				"otherwise the server exits when it needs a new log file, and can restart empty", name)
		}
	}
	return f.FS.MkdirAll(name, perm)
}
