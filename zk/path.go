// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"strings"

	"paddock/internal/data/znodepath"
	"paddock/proto"
)

// A PathError describes an invalid path, using the same messages as Apache's Java client.
// It is the Cause of an [Error] with the code [ErrBadArguments]. The request was not
// sent.
type PathError struct {
	Path   string
	Reason string
}

func (e *PathError) Error() string { return e.Reason }

// CheckPath returns a [*PathError] if p is not a valid znode path
// (docs/protocol/znodes.md#paths).
func CheckPath(p string) error {
	if reason := znodepath.Problem(p); reason != "" {
		return &PathError{p, reason}
	}
	return nil
}

// abs validates the caller's path and adds the chroot.
func (c *Client) abs(op proto.OpCode, path string) (string, error) {
	if err := CheckPath(path); err != nil {
		return "", &Error{Op: op.String(), Path: path, Code: ErrBadArguments, Cause: err}
	}
	return joinChroot(c.chroot, path), nil
}

// absNew is like abs, for the path of a create.
func (c *Client) absNew(op proto.OpCode, path string, flags CreateFlags) (string, error) {
	if flags&Sequential == 0 {
		return c.abs(op, path)
	}
	// The server appends ten digits, so a name may be empty here.
	if err := CheckPath(path + "1"); err != nil {
		return "", &Error{Op: op.String(), Path: path, Code: ErrBadArguments, Cause: err}
	}
	return c.chroot + path, nil
}

func joinChroot(chroot, path string) string {
	if chroot != "" && path == "/" {
		return chroot
	}
	return chroot + path
}

// rel removes the chroot from a server path. A path outside the chroot, such as
// that of the ensemble's configuration, is returned unchanged.
func (c *Client) rel(path string) string {
	rest, ok := strings.CutPrefix(path, c.chroot)
	switch {
	case !ok || c.chroot == "":
		return path
	case rest == "":
		return "/"
	case rest[0] != '/':
		return path
	}
	return rest
}
