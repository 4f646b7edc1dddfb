// SPDX-License-Identifier: Apache-2.0

// Package userdir changes files as package os does, and makes that safe for root in another user's directory
// (docs/reference/conventions.md#running-as-root). All of the program's writes go through it.
//
// What root creates there belongs to the directory's user, who could otherwise not go on with the files.
// Root follows a link of that user only to a place where the user could write, or else the user could make
// root overwrite any file. Both hold while the user changes the directory during a call.
//
// For other users than root, and on Windows, the functions behave like those of package os.
package userdir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
)

// Warn gets the first refusal to change an owner. A program may replace it before it writes.
var Warn = func(text string) { fmt.Fprintln(os.Stderr, "paddock: warning:", text) }

// ErrUnsafe means that a name leads to a place where the user who controls the name could not write.
var ErrUnsafe = errors.New("refusing to write as root to a path that another user controls")

var trustsRootsLinks atomic.Bool

// TrustRootsLinks makes this process follow each link that belongs to root. It is for a server that runs as root:
// Apache's archive unpacks as some user's, and root then links its data and logs to other disks.
// The process also follows any link to its own standard output or error, unless that is a file.
func TrustRootsLinks() { trustsRootsLinks.Store(true) }

// A Writer creates files for a user. The zero value creates them for the user of their directory.
type Writer struct {
	// Like is a file whose owner gets what is created, unless that is root or the file is missing.
	Like string
	// Veto, if not nil, can refuse each change. It runs once the file's directory is open, so a later mount, or a
	// switched link to that directory, cannot redirect the change. Windows ignores it.
	Veto func() error
}

// OpenFile is like os.OpenFile.
func OpenFile(name string, flag int, perm fs.FileMode) (*os.File, error) {
	return Writer{}.OpenFile(name, flag, perm)
}

// WriteFile is like os.WriteFile.
func WriteFile(name string, data []byte, perm fs.FileMode) error {
	f, err := OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, perm)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return cmp.Or(err, f.Close())
}

// Mkdir is like os.Mkdir.
func Mkdir(name string, perm fs.FileMode) error { return Writer{}.Mkdir(name, perm) }

// MkdirAll is like os.MkdirAll.
func MkdirAll(name string, perm fs.FileMode) error { return Writer{}.MkdirAll(name, perm) }

// Rename is like os.Rename.
func Rename(oldName, newName string) error { return Writer{}.Rename(oldName, newName) }

// Remove is like os.Remove.
func Remove(name string) error { return Writer{}.Remove(name) }

// MkdirAll is like os.MkdirAll.
func (w Writer) MkdirAll(name string, perm fs.FileMode) error {
	if w.isPlain() {
		return os.MkdirAll(name, perm)
	}
	if isDir(name) {
		return nil
	}
	// filepath.Dir would cancel a link against a ".." after it.
	parent, _ := filepath.Split(trimSlashes(name))
	if _, err := os.Stat(parent); parent != "" && errors.Is(err, fs.ErrNotExist) {
		if err := w.MkdirAll(parent, perm); err != nil {
			return err
		}
	}
	err := w.Mkdir(name, perm)
	if errors.Is(err, fs.ErrExist) && isDir(name) { // another process was faster
		return nil
	}
	return err
}

func isDir(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

func trimSlashes(name string) string {
	for len(name) > 1 && name[len(name)-1] == '/' {
		name = name[:len(name)-1]
	}
	return name
}

// Describe states the owner and mode of a file, and its real path if a symbolic link leads there.
func Describe(path string) string {
	info, err := os.Stat(path)
	if err != nil {
		return err.Error()
	}
	name := path
	if target, err := filepath.EvalSymlinks(path); err == nil && target != filepath.Clean(path) {
		name += " resolves to " + target + ", which"
	}
	return fmt.Sprintf("%s belongs to user %d and has mode %04o", name, Owner(path).UID, info.Mode().Perm())
}
