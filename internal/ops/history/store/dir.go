// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/userdir"
	"paddock/internal/sys/vfs"
)

// Dir is the Store in a directory. It has no tags and checks no conditions, so writers need a lock.
type Dir string

var disk = vfs.WithoutDirSync(vfs.OS, func(string, error) {})

func (d Dir) Path(name string) string { return filepath.Join(string(d), filepath.FromSlash(name)) }

func (d Dir) List(_ context.Context, folder string) (objects []Object, folders []string, err error) {
	entries, err := os.ReadDir(d.Path(folder))
	for _, e := range entries {
		if e.IsDir() {
			folders = append(folders, e.Name())
		} else if info, err := e.Info(); err == nil {
			objects = append(objects, Object{Name: e.Name(), Size: info.Size(), Written: info.ModTime()})
		}
	}
	return objects, folders, unlessMissing(err)
}

func (d Dir) Get(_ context.Context, name string) (io.ReadCloser, string, error) {
	f, err := os.Open(d.Path(name))
	return f, "", err
}

func (d Dir) Put(_ context.Context, name string, data []byte, _ string) (string, error) {
	if err := d.writer().MkdirAll(d.Path(path.Dir(name)), 0o700); err != nil {
		return "", err
	}
	if err := vfs.ReplaceFile(disk, d.Path(name), data, 0o600); err != nil {
		return "", err
	}
	return "", disk.SyncDir(string(d))
}

// writer gives root's folders to the user whose runs must read them. In a directory that root shares with a group, only
// the lock tells who that is. Where all may write, anybody could make the lock, and would get the backups.
func (d Dir) writer() userdir.Writer {
	if info, err := os.Stat(string(d)); err != nil || info.Mode()&0o002 != 0 {
		return userdir.Writer{}
	}
	return userdir.Writer{Like: d.Path(dirlock.Name)}
}

// Delete also removes a folder with its last object, as S3 does.
func (d Dir) Delete(_ context.Context, name string) error {
	err := userdir.Remove(d.Path(name))
	if folder := path.Dir(name); folder != "." {
		userdir.Remove(d.Path(folder)) // fails unless it is empty
	}
	return unlessMissing(err)
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
