// SPDX-License-Identifier: Apache-2.0

package logging

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"paddock/internal/sys/userdir"
)

// Rotation says where a log file is and how much of it is kept.
type Rotation struct {
	Path    string
	MaxSize int64 // bytes of one file; 0 means that it is never rotated
	Backups int   // full files to keep, at least 1; Path.1 is the newest
}

// File is a log file that rotates. It is open only during a Write, so another program may move
// or remove it, even on Windows. It may block and is not safe for concurrent use: put a Writer
// before it.
type File struct {
	Rotation
	MayCreateDir func() bool // reports whether a Write may recreate a missing directory; nil is never

	warn    func(error)
	failing bool
}

// NewFile creates the file and its directory if they are missing. Write calls warn when
// writing or rotating begins to fail.
func NewFile(r Rotation, warn func(error)) (*File, error) {
	f := NewLazyFile(r, warn)
	f.MayCreateDir = func() bool { return true }
	if info, err := os.Stat(r.Path); err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
		return f, nil // to open it would wait for its reader
	}
	_, err := f.append(nil)
	return f, err
}

// NewLazyFile is like NewFile, but creates no directory, and no file before the first Write.
func NewLazyFile(r Rotation, warn func(error)) *File { return &File{Rotation: r, warn: warn} }

// Write appends the lines in p, and rotates between two lines when the file is full. If it
// cannot rotate, the file grows beyond its limit.
func (f *File) Write(p []byte) (n int, err error) {
	var stuck error
	for n < len(p) && err == nil {
		part := p[n:]
		if stuck == nil {
			part = f.fitting(part)
		}
		if len(part) == 0 {
			stuck = f.rotate()
			continue
		}
		var written int
		written, err = f.append(part)
		n += written
	}
	problem := errors.Join(stuck, err)
	if problem != nil && !f.failing {
		f.warn(problem)
	}
	f.failing = problem != nil
	return n, err
}

// fitting returns the first lines of p for which the file has room. An empty file takes a line
// of any length. A device, a pipe or a link, such as /dev/stdout, is never full.
func (f *File) fitting(p []byte) []byte {
	room := f.MaxSize
	if info, err := os.Lstat(f.Path); err == nil && !info.Mode().IsRegular() {
		return p
	} else if err == nil {
		room = max(0, room-info.Size())
	}
	if f.MaxSize == 0 || int64(len(p)) <= room {
		return p
	}
	end := bytes.LastIndexByte(p[:room], '\n') + 1
	if end == 0 && room == f.MaxSize {
		return bytes.SplitAfterN(p, []byte("\n"), 2)[0]
	}
	return p[:end]
}

func (f *File) append(p []byte) (int, error) {
	if f.MayCreateDir != nil && f.MayCreateDir() {
		if err := userdir.MkdirAll(filepath.Dir(f.Path), 0o755); err != nil {
			return 0, err
		}
	}
	file, err := userdir.OpenFile(f.Path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o640)
	if err != nil {
		return 0, err
	}
	n, err := file.Write(p)
	return n, errors.Join(err, file.Close())
}

// rotate gives each file the next number, up to the first number that is free. So the repetition
// of an attempt that failed halfway removes no further file.
func (f *File) rotate() error {
	free := 1
	for ; free < f.Backups; free++ {
		if _, err := os.Lstat(f.numbered(free)); err != nil {
			break
		}
	}
	for i := free; i > 0; i-- {
		if err := userdir.Rename(f.numbered(i-1), f.numbered(i)); err != nil {
			return err
		}
	}
	return nil
}

func (f *File) numbered(i int) string {
	if i == 0 {
		return f.Path
	}
	return fmt.Sprintf("%s.%d", f.Path, i)
}
