// SPDX-License-Identifier: Apache-2.0

//go:build unix

package userdir

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// ForCopy opens a file for reading, with the checks of a write. It is for a file whose copy a user will get:
// a link in its place would give that user any secret of root's. The flag itself has no effect on a file.
const ForCopy = os.O_RDONLY | unix.O_NOCTTY

// isPlain reports whether package os does all that w needs.
func (w Writer) isPlain() bool { return os.Geteuid() != 0 && w.Veto == nil }

// OpenFile is like os.OpenFile.
func (w Writer) OpenFile(name string, flag int, perm fs.FileMode) (f *os.File, err error) {
	if w.isPlain() || flag == os.O_RDONLY {
		return os.OpenFile(name, flag, perm)
	}
	err = w.at(name, flag&os.O_EXCL == 0, func(p *place) error {
		if err := p.checkWrite(); err != nil {
			return err
		}
		fd, err := p.open(flag&^os.O_TRUNC, uint32(perm.Perm()))
		if err != nil {
			return err
		}
		f = os.NewFile(uintptr(fd), name)
		return w.prepare(p, f, flag)
	})
	if err == nil {
		return f, nil
	}
	f.Close()
	mayBeLog := errors.Is(err, ErrUnsafe) && trustsRootsLinks.Load() && flag&os.O_WRONLY != 0
	if output := ownOutput(name); mayBeLog && output != "" {
		return os.OpenFile(output, flag, perm)
	}
	return nil, pathError("open", name, err)
}

// ownOutput returns the system's name for the pipe or terminal of this process that name leads to, or "".
// Images link a server's log to /dev/stdout, and then give the directory to a user, the link included.
func ownOutput(name string) string {
	target, err := os.Stat(name)
	if err != nil || target.Mode().IsRegular() {
		return ""
	}
	for _, output := range []string{"/dev/stdout", "/dev/stderr"} {
		if info, err := os.Stat(output); err == nil && os.SameFile(info, target) {
			return output
		}
	}
	return ""
}

// prepare empties a file that was just opened, and gives it away, as far as the flags say so.
func (w Writer) prepare(p *place, f *os.File, flag int) error {
	var file unix.Stat_t
	if err := retry(func() error { return unix.Fstat(int(f.Fd()), &file) }); err != nil {
		return err
	}
	if file.Mode&unix.S_IFMT != unix.S_IFREG {
		return nil
	}
	owner := w.ownerAt(p)
	isForOwner := flag&os.O_CREATE != 0 && owner.uid != 0 && file.Uid != owner.uid && !p.inProc()
	if isForOwner && !p.isOnlyNameOf(&file) && !owner.may(&file, write) {
		return fmt.Errorf("it is a hard link to a file that user %d cannot write: %w; remove it", owner.uid, ErrUnsafe)
	}
	if flag&os.O_TRUNC != 0 && file.Size > 0 {
		if err := f.Truncate(0); err != nil {
			return err
		}
		file.Size = 0
	}
	// A file that root has left earlier, such as a lock, goes to the user too, unless it may hold a secret.
	isRoots := p.entry == nil || file.Uid == 0
	hasNoSecret := file.Size == 0 || file.Mode&read != 0
	if isForOwner && isRoots && hasNoSecret && p.isOnlyNameOf(&file) {
		owner.give(f)
	}
	return nil
}

// isOnlyNameOf counts the names through p. The count of an open file also falls to 1 if the user removes a hard link.
func (p *place) isOnlyNameOf(file *unix.Stat_t) bool {
	now, err := p.stat()
	return err == nil && now.Dev == file.Dev && now.Ino == file.Ino && now.Nlink == 1
}

// Mkdir is like os.Mkdir.
func (w Writer) Mkdir(name string, perm fs.FileMode) error {
	if w.isPlain() {
		return os.Mkdir(name, perm)
	}
	return pathError("mkdir", name, w.at(name, false, func(p *place) error {
		if err := p.change(func() error { return unix.Mkdirat(p.dir, p.base, uint32(perm.Perm())) }); err != nil {
			return err
		}
		owner := w.ownerAt(p)
		if owner.uid == 0 {
			return nil
		}
		dir, err := p.openDir()
		if err != nil {
			return err
		}
		defer dir.Close()
		// The user may have renamed a directory with root's files to this name meanwhile.
		if _, err := dir.Readdirnames(1); err == io.EOF {
			owner.give(dir)
		}
		return nil
	}))
}

func (p *place) openDir() (*os.File, error) {
	fd, err := p.open(os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), p.path()), nil
}

// findOwner sets r.give. Root may change anything below r, so a user's link must lead to that user's own directory.
func (r *Root) findOwner() error {
	if os.Geteuid() != 0 {
		return nil
	}
	opened, err := r.Stat(".")
	if err != nil {
		return err
	}
	return pathError("open", r.Name(), at(r.Name()+"/.", false, func(p *place) error {
		dir, err := p.openDir()
		if err != nil {
			return err
		}
		defer dir.Close()
		if checked, err := dir.Stat(); err != nil || !os.SameFile(opened, checked) {
			return fmt.Errorf("it has just been replaced: %w", ErrUnsafe)
		}
		if owner := accountOf(&p.dirStat); owner.uid != 0 {
			r.give = owner.give
		}
		return p.check(func(u account) bool { return u.uid == p.dirStat.Uid })
	}))
}

// change makes a call that creates, replaces or removes the name at p.
func (p *place) change(call func() error) error {
	if err := p.checkChange(); err != nil {
		return err
	}
	return retry(call)
}

// Rename is like os.Rename.
func (w Writer) Rename(oldName, newName string) error {
	if w.isPlain() {
		return os.Rename(oldName, newName)
	}
	return w.between("rename", oldName, newName, func(from, to *place) error {
		if to.is(unix.S_IFDIR) { // the system would replace an empty one
			return unix.EEXIST
		}
		isRootsFile := from.isRootsAlone() && from.is(unix.S_IFREG) && from.entry.Uid == 0
		if owner := (Writer{}).ownerAt(to); isRootsFile && owner.uid != 0 {
			fd, err := from.open(os.O_RDONLY, 0)
			if err != nil {
				return err
			}
			f := os.NewFile(uintptr(fd), newName)
			defer f.Close()
			owner.give(f)
		}
		return unix.Renameat(from.dir, from.base, to.dir, to.base)
	})
}

// Link is like os.Link.
func (w Writer) Link(oldName, newName string) error {
	if w.isPlain() {
		return os.Link(oldName, newName)
	}
	return w.between("link", oldName, newName, func(from, to *place) error {
		return unix.Linkat(from.dir, from.base, to.dir, to.base, 0)
	})
}

// between makes a call that changes two names, of which the first must exist.
func (w Writer) between(op, oldName, newName string, call func(from, to *place) error) error {
	err := at(oldName, false, func(from *place) error {
		if from.entry == nil {
			return unix.ENOENT
		}
		if err := from.checkChange(); err != nil {
			return err
		}
		return w.at(newName, false, func(to *place) error {
			return to.change(func() error { return call(from, to) })
		})
	})
	if err != nil {
		return &os.LinkError{Op: op, Old: oldName, New: newName, Err: err}
	}
	return nil
}

// Remove is like os.Remove.
func (w Writer) Remove(name string) error {
	if w.isPlain() {
		return os.Remove(name)
	}
	return pathError("remove", name, w.at(name, false, (*place).remove))
}

func (p *place) remove() error {
	if p.entry == nil {
		return unix.ENOENT
	}
	flag := 0
	if p.is(unix.S_IFDIR) {
		flag = unix.AT_REMOVEDIR
	}
	return p.change(func() error { return unix.Unlinkat(p.dir, p.base, flag) })
}

// RemoveAll is like os.RemoveAll.
func RemoveAll(name string) error {
	if os.Geteuid() != 0 {
		return os.RemoveAll(name)
	}
	err := at(name, false, (*place).removeAll)
	if err == unix.ENOENT {
		return nil
	}
	return pathError("remove", name, err)
}

// removeAll removes as much as it can, and returns the first error.
func (p *place) removeAll() error {
	if p.base == "/" || p.base == "." || p.base == ".." {
		return unix.EINVAL
	}
	if !p.is(unix.S_IFDIR) {
		return p.remove()
	}
	if err := p.checkChange(); err != nil {
		return err
	}
	dir, err := p.openDir()
	if err != nil {
		return err
	}
	defer dir.Close()
	inner := &place{dir: int(dir.Fd()), dirPath: p.path(), links: p.links}
	if err := retry(func() error { return unix.Fstat(inner.dir, &inner.dirStat) }); err != nil {
		return err
	}
	names, first := dir.Readdirnames(-1)
	for _, name := range names {
		err := inner.look(name)
		if err == nil {
			err = inner.removeAll()
		}
		if err != unix.ENOENT {
			first = cmp.Or(first, err)
		}
	}
	if first != nil {
		return first
	}
	return p.remove()
}

// SetTime sets both times of a file.
func SetTime(name string, t time.Time) error {
	if os.Geteuid() != 0 || t.IsZero() {
		return os.Chtimes(name, t, t) // the zero time changes nothing
	}
	return pathError("chtimes", name, at(name, true, func(p *place) error {
		if err := p.checkWrite(); err != nil {
			return err
		}
		spec := unix.NsecToTimespec(t.UnixNano())
		return retry(func() error {
			return unix.UtimesNanoAt(p.dir, p.base, []unix.Timespec{spec, spec}, unix.AT_SYMLINK_NOFOLLOW)
		})
	}))
}

func pathError(op, name string, err error) error {
	if err == nil {
		return nil
	}
	return &fs.PathError{Op: op, Path: name, Err: err}
}
