// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"io"
	"io/fs"
	"path/filepath"
	"slices"
)

// Partial returns a view of f for readers, in which the files with the names in sizes end early.
// It leaves out those with the size 0.
func Partial(f FS, sizes map[string]int64) FS { return partialFS{f, sizes} }

type partialFS struct {
	FS
	sizes map[string]int64
}

func (p partialFS) ReadDir(dir string) ([]Info, error) {
	list, err := p.FS.ReadDir(dir)
	return slices.DeleteFunc(list, func(i Info) bool { size, ok := p.sizes[i.Name]; return ok && size == 0 }), err
}

func (p partialFS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	f, err := p.FS.OpenFile(name, flag, perm)
	if size, ok := p.sizes[filepath.Base(name)]; ok && err == nil {
		return Section(name, io.NewSectionReader(f, 0, size), f.Close), nil
	}
	return f, err
}

// Section returns r as a file that cannot be written.
func Section(name string, r *io.SectionReader, close func() error) File {
	return section{r, name, close}
}

type section struct {
	*io.SectionReader
	name  string
	close func() error
}

func (s section) Name() string                     { return s.name }
func (s section) Size() (int64, error)             { return s.SectionReader.Size(), nil }
func (s section) Close() error                     { return s.close() }
func (section) Write([]byte) (int, error)          { return 0, fs.ErrPermission }
func (section) WriteAt([]byte, int64) (int, error) { return 0, fs.ErrPermission }
func (section) Truncate(int64) error               { return fs.ErrPermission }
func (section) Sync() error                        { return nil }
func (section) Datasync() error                    { return nil }
func (section) Place() Place                       { return Nowhere }
