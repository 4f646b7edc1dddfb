// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"

	"paddock/internal/sys/userdir"
)

// OS is the operating system's file system. It writes through package userdir.
var OS FS = osFS{}

// OSFor is like OS, but what root creates belongs to the owner of the file like, in any directory.
func OSFor(like string) FS { return osFS{userdir.Writer{Like: like}} }

// Abs returns the absolute form of a path for a message, or the path itself if there is none.
func Abs(path string) string {
	abs, _ := filepath.Abs(path)
	return cmp.Or(abs, path)
}

type osFS struct{ writer userdir.Writer }

func (o osFS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	f, err := o.openFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return osFile{f}, nil
}

func (o osFS) MkdirAll(name string, perm fs.FileMode) error { return o.writer.MkdirAll(name, perm) }

func (o osFS) Link(oldName, newName string) error { return o.writer.Link(oldName, newName) }

func (osFS) Stat(name string) (Info, error) {
	st, err := os.Stat(name)
	if err != nil {
		return Info{}, err
	}
	found := info(st)
	found.Sole = soleName(name)
	return found, nil
}

func info(st fs.FileInfo) Info {
	return Info{Name: st.Name(), Size: st.Size(), Perm: st.Mode().Perm(), Dir: st.IsDir()}
}

func (osFS) ReadDir(name string) ([]Info, error) {
	list, err := os.ReadDir(name)
	if err != nil {
		return nil, err
	}
	infos := make([]Info, 0, len(list))
	for _, e := range list {
		st, err := entryInfo(name, e)
		if err != nil {
			if os.IsNotExist(err) {
				continue // removed since the listing
			}
			return nil, err
		}
		infos = append(infos, info(st))
	}
	return infos, nil
}

type osFile struct{ *os.File }

func (f osFile) Size() (int64, error) {
	st, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return st.Size(), nil
}
