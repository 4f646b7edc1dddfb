// SPDX-License-Identifier: Apache-2.0

// Package dirlock keeps a data directory to one process.
package dirlock

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"paddock/internal/sys/userdir"
)

// The lock files, which Apache's server ignores. Name is next to version-2, and
// innerLockName is inside it.
const (
	Name          = "paddock.lock"
	innerLockName = "paddock.inner.lock"
)

// InnerDir is the directory of the inner lock. Other packages know it as datadir.Version2.
const InnerDir = "version-2"

// ErrNoLocks means that the system or file system has no locks that end with the process.
var ErrNoLocks = errors.New("no locks")

// ErrInUse means that another process has the lock.
var ErrInUse = errors.New("is in use by another paddock server")

// LockIfPossible is like Lock, but does nothing on a file system without locks.
func LockIfPossible(dir string) (unlock func(), err error) {
	if unlock, err = Lock(dir); errors.Is(err, ErrNoLocks) {
		return func() {}, nil
	}
	return unlock, err
}

// Lock keeps other paddock servers off a data directory until the returned
// function is called or the process ends, however it ends. The error wraps
// ErrNoLocks if the file system has none.
//
// The lock is the file next to version-2. A server that may not write there locks the file
// in version-2, and takes a shared lock on the outer one if it exists. A server with more
// rights then finds one of the two locked.
func Lock(dir string) (unlock func(), err error) {
	outer, inner := filepath.Join(dir, Name), filepath.Join(dir, InnerDir, innerLockName)
	var l fileLocks
	switch err = l.take(outer, os.O_RDWR|os.O_CREATE); {
	case err == nil:
		err = l.share(inner)
	case errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS):
		refusal := err
		if err = l.share(outer); err == nil {
			err = l.take(inner, os.O_RDWR|os.O_CREATE)
		}
		if errors.Is(err, fs.ErrNotExist) { // a backup has no version-2
			err = refusal
		}
	}
	if err != nil {
		l.release()
		return nil, err
	}
	return l.release, nil
}

// fileLocks are the files that this server has locked.
type fileLocks []*os.File

func (l fileLocks) release() {
	for _, f := range l {
		f.Close()
	}
}

// take locks a file exclusively and writes the process id into it.
func (l *fileLocks) take(path string, flag int) error {
	f, err := l.lock(path, flag, lockExclusive)
	if err != nil {
		return err
	}
	// The number is only a hint for operators, so a full disk must not matter here.
	if err := f.Truncate(0); err == nil {
		fmt.Fprintln(f, os.Getpid())
	}
	return nil
}

// share takes a shared lock on a file, if it exists.
func (l *fileLocks) share(path string) error {
	_, err := l.lock(path, os.O_RDONLY, lockShared)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (l *fileLocks) lock(path string, flag, how int) (*os.File, error) {
	f, err := userdir.OpenFile(path, flag, 0o644)
	if err != nil {
		return nil, fmt.Errorf("data directory cannot be locked: %w", err)
	}
	*l = append(*l, f)
	return f, lockError(f, tryLock(f, how))
}

// lockError explains an error from locking f. It returns nil if err is nil.
func lockError(f *os.File, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, errLocked):
		pid, _ := io.ReadAll(io.LimitReader(f, 32))
		return fmt.Errorf("%s %w (process %s)", filepath.Dir(f.Name()), ErrInUse, strings.TrimSpace(string(pid)))
	case errors.Is(err, syscall.ENOLCK) || errors.Is(err, errors.ErrUnsupported):
		return fmt.Errorf("%s: %w: %w", f.Name(), ErrNoLocks, err)
	}
	return fmt.Errorf("%s: %w", f.Name(), err)
}

// Hold locks an existing file until release is called or the process ends. It ignores failures.
func Hold(path string) (release func()) {
	var l fileLocks
	l.lock(path, os.O_RDWR, lockExclusive)
	return l.release
}

// Held reports whether a running process has locked f with Hold.
func Held(f *os.File) bool { return errors.Is(tryLock(f, lockShared), errLocked) }
