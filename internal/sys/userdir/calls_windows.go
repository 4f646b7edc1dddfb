// SPDX-License-Identifier: Apache-2.0

package userdir

import (
	"io/fs"
	"os"
	"time"
)

// On Windows, new files get their rights from their directory.

// ForCopy opens a file for reading.
const ForCopy = os.O_RDONLY

// isPlain reports true, because Windows has no root and ignores the Veto.
func (Writer) isPlain() bool { return true }

// OpenFile is os.OpenFile.
func (Writer) OpenFile(name string, flag int, perm fs.FileMode) (*os.File, error) {
	return os.OpenFile(name, flag, perm)
}

// Mkdir is os.Mkdir.
func (Writer) Mkdir(name string, perm fs.FileMode) error { return os.Mkdir(name, perm) }

func (*Root) findOwner() error { return nil }

// CheckUser returns nil.
func (Writer) CheckUser() error { return nil }

// Explain returns err.
func Explain(err error) error { return err }

// Rename is os.Rename.
func (Writer) Rename(oldName, newName string) error { return os.Rename(oldName, newName) }

// Link is os.Link.
func (Writer) Link(oldName, newName string) error { return os.Link(oldName, newName) }

// Remove is os.Remove.
func (Writer) Remove(name string) error { return os.Remove(name) }

// RemoveAll is os.RemoveAll.
func RemoveAll(name string) error { return os.RemoveAll(name) }

// SetTime sets both times of a file.
func SetTime(name string, t time.Time) error { return os.Chtimes(name, t, t) }

// A User is an account. Nothing is known of its permissions on Windows.
type User struct{ UID, GID int }

// Owner returns the zero User.
func Owner(path string) User { return User{} }

// CannotWrite reports false.
func (User) CannotWrite(path string) bool { return false }

// CannotRead reports false.
func (User) CannotRead(path string) bool { return false }
