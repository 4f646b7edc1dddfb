// SPDX-License-Identifier: Apache-2.0

//go:build unix

package userdir

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// maxLinks is Linux's limit of the links in one name.
const maxLinks = 40

// A place is the last element of a name, in a directory that is open. For root, the system follows no link
// on the way there, so a user who swaps a directory for a link after a check does not change where root writes.
type place struct {
	dir     int
	dirStat unix.Stat_t
	dirPath string // for messages
	base    string
	entry   *unix.Stat_t // nil if base does not exist
	links   []link       // on the way, and controlled by users
}

// A link is a symbolic link that a user has made, or could have put in its place.
type link struct {
	path, target string
	user         account
}

func (l link) refusal() error {
	return fmt.Errorf("%s is a link to %s, but user %d controls the link and cannot write to its target: %w; "+
		"if the link is intended, use the target's path instead", l.path, l.target, l.user.uid, ErrUnsafe)
}

// at calls do with the place of name. With followLast, that place is a link only if systemFollows is true.
func at(name string, followLast bool, do func(*place) error) error {
	if name == "" {
		return unix.ENOENT
	}
	p := &place{dir: unix.AT_FDCWD}
	defer p.close()
	if err := p.walk(elements(name), followLast); err != nil {
		return err
	}
	return do(p)
}

// at is like the function of that name, but asks w.Veto before it calls do.
func (w Writer) at(name string, followLast bool, do func(*place) error) error {
	return at(name, followLast, func(p *place) error {
		if w.Veto != nil {
			if err := w.Veto(); err != nil {
				return err
			}
		}
		return do(p)
	})
}

// elements splits a name into the steps of a walk. For the user root, the first is "/" or ".", and each is checked.
// Other users open the parent directory in one step.
func elements(name string) []string {
	if os.Geteuid() != 0 {
		parent, base := filepath.Split(trimSlashes(name))
		return []string{cmp.Or(parent, "."), base}
	}
	first := "."
	if filepath.IsAbs(name) {
		first = "/"
	}
	return append([]string{first}, strings.FieldsFunc(name, func(r rune) bool { return r == '/' })...)
}

func (p *place) walk(rest []string, followLast bool) error {
	for followed := 0; followed <= maxLinks; {
		if err := p.look(rest[0]); err != nil {
			return err
		}
		rest = rest[1:]
		isLast := len(rest) == 0
		mustFollow := p.is(unix.S_IFLNK) && !p.systemFollows() && (followLast || !isLast)
		switch {
		case mustFollow:
			target, err := p.readLink()
			if err != nil {
				return err
			}
			rest = append(elements(target), rest...)
			followed++
		case isLast:
			return nil
		default:
			if err := p.enter(); err != nil {
				return err
			}
		}
	}
	return unix.ELOOP
}

// look makes base the place.
func (p *place) look(base string) error {
	if base != "/" {
		if err := p.check(func(u account) bool { return u.may(&p.dirStat, search) }); err != nil {
			return err
		}
	}
	p.base = base
	entry, err := p.stat()
	p.entry = entry
	if err == unix.ENOENT {
		return nil
	}
	return err
}

func (p *place) stat() (*unix.Stat_t, error) {
	entry := new(unix.Stat_t)
	if err := retry(func() error { return unix.Fstatat(p.dir, p.base, entry, unix.AT_SYMLINK_NOFOLLOW) }); err != nil {
		return nil, err
	}
	return entry, nil
}

func (p *place) is(kind uint32) bool {
	return p.entry != nil && uint32(p.entry.Mode)&unix.S_IFMT == kind
}

// proc is the zero value on systems without /proc.
var proc = sync.OnceValue(func() (stat unix.Stat_t) {
	_ = unix.Stat("/proc/self/fd", &stat)
	return stat
})

// inProc reports whether the place is in /proc. Only the system can follow those links, such as that of
// /dev/stdout to a pipe, and no user can make one.
func (p *place) inProc() bool { return proc().Ino != 0 && p.dirStat.Dev == proc().Dev }

// systemFollows reports whether a link at the place is left to the system.
func (p *place) systemFollows() bool { return os.Geteuid() != 0 || p.inProc() }

func (p *place) open(flag int, perm uint32) (fd int, err error) {
	if !p.systemFollows() {
		flag |= unix.O_NOFOLLOW
	}
	err = retry(func() (err error) {
		fd, err = unix.Openat(p.dir, p.base, flag|unix.O_CLOEXEC, perm)
		return err
	})
	return fd, err
}

func (p *place) enter() error {
	fd, err := p.open(forSearch|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	p.close()
	p.dir = fd
	p.dirPath = p.path()
	return retry(func() error { return unix.Fstat(fd, &p.dirStat) })
}

func (p *place) path() string {
	if p.base == "/" {
		return "/"
	}
	return filepath.Join(p.dirPath, p.base)
}

func (p *place) close() {
	if p.dir != unix.AT_FDCWD {
		unix.Close(p.dir)
	}
}

// readLink returns the target of the link at p, and notes who controls it.
func (p *place) readLink() (string, error) {
	buf := make([]byte, unix.PathMax)
	var n int
	err := retry(func() (err error) {
		n, err = unix.Readlinkat(p.dir, p.base, buf)
		return err
	})
	if err != nil {
		return "", err
	}
	// The owner must be that of the link that was read, and not of one that stood there just before.
	after, err := p.stat()
	if err != nil {
		return "", err
	}
	isReplaced := after.Ino != p.entry.Ino || after.Ctim != p.entry.Ctim
	if isReplaced && !p.isRootsAlone() {
		return "", fmt.Errorf("the link %s has just been replaced: %w", p.path(), ErrUnsafe)
	}
	target := string(buf[:n])
	for _, user := range p.controllers() {
		p.links = append(p.links, link{p.path(), target, user})
	}
	return target, nil
}

// controllers returns the users who may have put the link at p there. The user of a directory can rename
// any link in it, also one of root's.
func (p *place) controllers() (users []account) {
	if p.entry.Uid == 0 && trustsRootsLinks.Load() {
		return nil
	}
	if p.dirStat.Uid != 0 {
		users = append(users, accountOf(&p.dirStat))
	}
	isThirdUsers := p.entry.Uid != 0 && p.entry.Uid != p.dirStat.Uid
	if isThirdUsers && p.isShared() {
		users = append(users, accountOf(p.entry))
	}
	return users
}

// isShared reports whether others than its owner may write to the directory.
func (p *place) isShared() bool { return p.dirStat.Mode&0o022 != 0 }

func (p *place) isRootsAlone() bool { return p.dirStat.Uid == 0 && !p.isShared() }

// check returns an error unless each user who controls a link on the way has a right.
func (p *place) check(has func(account) bool) error {
	for _, l := range p.links {
		if !has(l.user) {
			return l.refusal()
		}
	}
	return nil
}

// checkChange is the check for creating, replacing or removing the name.
func (p *place) checkChange() error {
	isSticky := p.dirStat.Mode&unix.S_ISVTX != 0
	return p.check(func(u account) bool {
		isProtected := isSticky && p.entry != nil && p.entry.Uid != u.uid && p.dirStat.Uid != u.uid
		return u.may(&p.dirStat, write|search) && !isProtected
	})
}

// checkWrite is the check for writing to the file, which may be missing.
func (p *place) checkWrite() error {
	if p.entry == nil || p.is(unix.S_IFLNK) { // the mode of a link says nothing
		return p.checkChange()
	}
	return p.check(func(u account) bool { return u.may(p.entry, write) })
}

// retry repeats a call that a signal has interrupted, as happens on network file systems.
func retry(call func() error) error {
	for {
		if err := call(); err != unix.EINTR {
			return err
		}
	}
}
