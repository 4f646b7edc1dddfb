// SPDX-License-Identifier: Apache-2.0

package pki

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"paddock/internal/sys/userdir"
	"paddock/internal/sys/vfs"
)

// followLink returns the file that a renewal of path replaces. A symbolic link stays, because a server may read
// the file under either name.
func followLink(path string) (string, error) {
	link, err := os.Lstat(path)
	if err != nil || link.Mode()&fs.ModeSymlink == 0 {
		return path, err
	}
	// Root must not follow another user's link to a file that this user cannot write.
	allowed, err := userdir.OpenFile(path, userdir.ForCopy, 0)
	if err != nil {
		return "", err
	}
	defer allowed.Close()
	opened, err := allowed.Stat()
	if err != nil {
		return "", err
	}
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return "", err
	}
	if now, err := os.Lstat(target); err != nil || !os.SameFile(opened, now) {
		return "", errors.New("the link has changed meanwhile")
	}
	return target, nil
}

// write creates the file. A renewal replaces the old one atomically, and gives the same users access.
func (f File) write() error {
	path := f.Path
	if f.replaces != "" {
		path = f.replaces + "." + rand.Text()
	}
	out, err := userdir.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.mode)
	if err != nil {
		return err
	}
	if f.replaces != "" {
		err = copyAccess(out, f.replaces)
	}
	if err == nil {
		_, err = out.Write(f.data)
	}
	if err == nil {
		err = out.Sync()
	}
	err = cmp.Or(err, out.Close())
	if err == nil && f.replaces != "" {
		err = userdir.Rename(path, f.replaces)
	}
	if err != nil {
		userdir.Remove(path)
		return err
	}
	return vfs.OS.SyncDir(filepath.Dir(path))
}

// copyAccess copies the owner, group, ACL and mode of the file old to out.
func copyAccess(out *os.File, old string) error {
	info, err := os.Stat(old)
	if err != nil {
		return err
	}
	// Unlike userdir.Writer, this leaves root's key owned by root even in another user's directory.
	if owner := userdir.Owner(old); owner != userdir.Owner(out.Name()) {
		if err := out.Chown(owner.UID, owner.GID); err != nil {
			return fmt.Errorf("cannot keep the owner and group of %s: %w", old, err)
		}
	}
	if err := copyACL(out, old); err != nil {
		return fmt.Errorf("cannot keep the ACL of %s: %w", old, err)
	}
	created, err := out.Stat()
	if err != nil || created.Mode() == info.Mode() { // a file system without modes may refuse any change
		return err
	}
	return out.Chmod(info.Mode().Perm())
}
