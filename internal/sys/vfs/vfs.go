// SPDX-License-Identifier: Apache-2.0

// Package vfs is the seam between storage and the file system: the few calls
// that storage makes, with three implementations. OS is the real one. Mem keeps
// files in memory and can be cloned as a crash would leave it. Faulty wraps
// another FS and makes it fail on demand.
package vfs

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// FS is a file system. Errors are those of package os, so errors.Is works with
// fs.ErrNotExist, fs.ErrExist, fs.ErrPermission and syscall errors.
type FS interface {
	// OpenFile opens name with the flags of package os.
	OpenFile(name string, flag int, perm fs.FileMode) (File, error)
	// Rename replaces newName if it exists.
	Rename(oldName, newName string) error
	Remove(name string) error
	// Link gives a file a second name. Not every file system can.
	Link(oldName, newName string) error
	// ReadDir lists a directory sorted by name, without following links.
	ReadDir(name string) ([]Info, error)
	Stat(name string) (Info, error)
	MkdirAll(name string, perm fs.FileMode) error
	// SyncDir makes the creations, renames and removals in a directory durable.
	SyncDir(name string) error
	// Free returns the bytes available on the file system of name, or an error if that is unknown.
	Free(name string) (int64, error)
	// Capacity is like Free, but returns the size of the file system.
	Capacity(name string) (int64, error)
}

// Info describes a file.
type Info struct {
	Name string      // last element of the path
	Size int64       // bytes
	Perm fs.FileMode // permission bits
	Dir  bool
	Sole bool // Stat knows that the name is no symbolic link, and that the file has no other hard link
}

// File is an open file.
type File interface {
	io.Reader
	io.ReaderAt
	io.Writer
	io.WriterAt
	io.Closer
	Name() string
	Size() (int64, error)
	Truncate(size int64) error
	// Sync makes data and all metadata durable.
	Sync() error
	// Datasync makes data durable, along with the metadata needed to read it.
	Datasync() error
	// Place reports where the file is now.
	Place() Place
}

// A Place says where an open file is now.
type Place int

// The places of an open file.
const (
	Nowhere   Place = iota // it is deleted or closed, or the system does not tell
	AtItsPath              // the name by which it was opened still leads to it
	Elsewhere              // it has another name, or its directory was switched or unmounted
)

// Open opens name for reading.
func Open(f FS, name string) (File, error) { return f.OpenFile(name, os.O_RDONLY, 0) }

// Create opens name for writing and empties it if it exists.
func Create(f FS, name string) (File, error) {
	return f.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
}

// Exists reports whether name exists.
func Exists(f FS, name string) (bool, error) {
	_, err := f.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// ReadFile returns the content of name.
func ReadFile(f FS, name string) ([]byte, error) {
	h, err := Open(f, name)
	if err != nil {
		return nil, err
	}
	defer h.Close()
	return io.ReadAll(h)
}

// WriteFileAtomic replaces the content of name so that a crash leaves the old
// content or the new: name.tmp is written, synced and renamed.
func WriteFileAtomic(f FS, name string, data []byte) error {
	return ReplaceFile(f, name, data, 0o644)
}

// ReplaceFile is like WriteFileAtomic but takes the file's permissions.
func ReplaceFile(f FS, name string, data []byte, perm fs.FileMode) error {
	return ReplaceFileBy(f, name, perm, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// ReplaceFileBy is like ReplaceFile, but write makes the content.
func ReplaceFileBy(f FS, name string, perm fs.FileMode, write func(io.Writer) error) error {
	tmp := name + ".tmp"
	h, err := f.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, perm)
	if err != nil {
		return err
	}
	if err = write(h); err == nil {
		err = h.Sync()
	}
	err = cmp.Or(err, h.Close())
	if err == nil {
		err = f.Rename(tmp, name)
	}
	if err != nil {
		f.Remove(tmp)
		return err
	}
	return f.SyncDir(filepath.Dir(name))
}
