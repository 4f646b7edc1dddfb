// SPDX-License-Identifier: Apache-2.0

//go:build unix

package userdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"
)

// An account is the owner of a file, with the file's group.
type account struct{ uid, gid uint32 }

func accountOf(file *unix.Stat_t) account { return account{file.Uid, file.Gid} }

// The bits of a mode, as they are for others.
const (
	search = 0o1
	write  = 0o2
	read   = 0o4
)

// may goes by the mode of the file, and not by an ACL. An owner can change the mode, and so has every right.
func (a account) may(file *unix.Stat_t, rights uint32) bool {
	mode := uint32(file.Mode)
	switch {
	case file.Uid == a.uid:
		return true
	case a.isIn(file.Gid):
		return mode>>3&rights == rights
	}
	return mode&rights == rights
}

func (a account) isIn(gid uint32) bool {
	known, err := user.LookupId(strconv.Itoa(int(a.uid)))
	if err != nil { // the users of containers have no entry
		return gid == a.gid
	}
	groups, _ := known.GroupIds()
	return slices.Contains(append(groups, known.Gid), strconv.Itoa(int(gid)))
}

// ownerAt returns who gets what is created at p. Its uid is 0 if that stays with this process's user.
func (w Writer) ownerAt(p *place) account {
	var like unix.Stat_t
	switch {
	case os.Geteuid() != 0: // only root can give a file away
		return account{}
	case w.Like != "" && unix.Stat(w.Like, &like) == nil && like.Uid != 0:
		return accountOf(&like)
	case p.dirStat.Uid == 0 && len(p.links) > 0:
		return p.links[0].user
	}
	return accountOf(&p.dirStat)
}

var warnOnce sync.Once

// give only warns of a refusal: the files are good, and some file systems have no owners.
func (a account) give(f *os.File) {
	err := checkCapabilities()
	if err == nil {
		err = errors.Unwrap(f.Chown(int(a.uid), int(a.gid)))
	}
	if err != nil {
		warnOnce.Do(func() {
			Warn(fmt.Sprintf("root cannot chown %s and later files to user %d, who may not be able to use them: %v",
				f.Name(), a.uid, err))
		})
	}
}

// CheckUser returns an error if this process cannot create files for the owner of w.Like. A user who is not root
// may have taken that file over from its owner, so it is enough that this user can write it.
func (w Writer) CheckUser() error {
	var like unix.Stat_t
	if os.Geteuid() == 0 || unix.Stat(w.Like, &like) != nil {
		return nil
	}
	if int(like.Uid) == os.Geteuid() || unix.Access(w.Like, unix.W_OK) == nil {
		return nil
	}
	return fmt.Errorf("%s belongs to user %d", w.Like, like.Uid)
}

// Explain adds the owner and mode to an error about another user's file in a directory of this user, as "sudo cp"
// leaves one. It advises no command, because the file may be a link or another program's.
func Explain(err error) error {
	refused, ok := errors.AsType[*fs.PathError](err)
	if !ok || !errors.Is(refused, fs.ErrPermission) {
		return err
	}
	foreign := ""
	for name := filepath.Clean(refused.Path); name != filepath.Dir(name); name = filepath.Dir(name) {
		var stat unix.Stat_t
		switch {
		case unix.Stat(name, &stat) != nil:
		case int(stat.Uid) != os.Geteuid():
			foreign = name
		case foreign == "":
			return err
		default:
			return fmt.Errorf("%w (%s)", err, Describe(foreign))
		}
	}
	return err
}
