// SPDX-License-Identifier: Apache-2.0

package userdir

import (
	"cmp"
	"io"
	"os"
)

// ReadRoot is os.OpenRoot for a caller that only reads. One that writes needs OpenRoot.
func ReadRoot(name string) (*os.Root, error) { return os.OpenRoot(name) }

// A Root is an os.Root in which NewDir and NewFile create private files for the user of the directory.
type Root struct {
	*os.Root
	give func(*os.File) // nil if they belong to this process's user
}

// OpenRoot is like os.OpenRoot.
func OpenRoot(name string) (*Root, error) {
	root, err := os.OpenRoot(name)
	if err != nil {
		return nil, err
	}
	r := &Root{Root: root}
	if err := r.findOwner(); err != nil {
		root.Close()
		return nil, err
	}
	return r, nil
}

// NewDir creates a directory, which must not exist.
func (r *Root) NewDir(name string) error {
	if err := r.Mkdir(name, 0o700); err != nil || r.give == nil {
		return err
	}
	return r.giveDir(name)
}

// NewFile creates a file, which must not exist. It leaves none if the write fails.
func (r *Root) NewFile(name string, data []byte) error {
	f, err := r.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if r.give != nil {
		r.give(f)
	}
	_, err = f.Write(data)
	if err = cmp.Or(err, f.Close()); err != nil {
		r.Remove(name)
	}
	return err
}

func (r *Root) giveDir(name string) error {
	dir, err := r.Open(name)
	if err != nil {
		return err
	}
	// The user may have renamed one of root's files or directories to this name meanwhile.
	if _, err := dir.Readdirnames(1); err == io.EOF {
		r.give(dir)
	}
	return dir.Close()
}
