// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"paddock/internal/sys/userdir"
)

// KeepingDirTimes wraps f so that OpenFile and Remove restore the modification time of the file's directory.
// It is for tools that work beside a running server, whose [DirGuard] recognizes a late disk by that time.
func KeepingDirTimes(f FS) FS { return dirTimeFS{f} }

type dirTimeFS struct{ FS }

func (f dirTimeFS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	if flag&os.O_CREATE != 0 {
		restore := saveTime(filepath.Dir(name))
		defer restore()
	}
	return f.FS.OpenFile(name, flag, perm)
}

func (f dirTimeFS) Remove(name string) error {
	restore := saveTime(filepath.Dir(name))
	defer restore()
	return f.FS.Remove(name)
}

// saveTime returns a function that restores the modification time of dir. It keeps dir open until then,
// so that a mount or a changed link cannot give that time to another directory.
func saveTime(dir string) (restore func()) {
	root, err := userdir.OpenRoot(dir + "/.") // without the suffix, this would block if dir were a named pipe
	if err != nil {
		return func() {} // the caller's own access reports any error that matters
	}
	info, err := root.Stat(".")
	return func() {
		if err == nil {
			// Only root and the directory's owner may set the time. The tool must work for other users too.
			_ = root.Chtimes(".", time.Time{}, info.ModTime())
		}
		root.Close()
	}
}
