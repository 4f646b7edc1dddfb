// SPDX-License-Identifier: Apache-2.0

package pki

import (
	"os"

	"golang.org/x/sys/unix"
)

const (
	aclAttribute = "system.posix_acl_access"
	maxAttribute = 64 << 10 // XATTR_SIZE_MAX
)

// copyACL copies the POSIX ACL of the file old to out. With an ACL, the group's bits of a mode limit its entries.
// A copy of the mode alone would lock those users out, and let the file's group in.
func copyACL(out *os.File, old string) error {
	acl := make([]byte, maxAttribute)
	size, err := unix.Getxattr(old, aclAttribute, acl)
	if err == nil {
		return unix.Fsetxattr(int(out.Fd()), aclAttribute, acl[:size], 0)
	}
	if err == unix.ENODATA {
		err = unix.Fremovexattr(int(out.Fd()), aclAttribute) // out may have inherited one from its directory
	}
	if err == unix.ENODATA || err == unix.ENOTSUP {
		return nil
	}
	return err
}
