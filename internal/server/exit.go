// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"io/fs"
	"net"
	"syscall"

	"paddock/internal/peernet"
	"paddock/internal/storage"
)

// StopStatus is the status of a process whose server had to stop because of err.
func StopStatus(err error) int {
	if errors.Is(err, peernet.ErrElectionPort) {
		return 14 // the port is reopened when the members change
	}
	return 1
}

// ExitStatus is the status of a process whose server could not start because of
// err: that of Apache's.
func ExitStatus(err error) int {
	var network *net.OpError
	switch {
	case errors.Is(err, peernet.ErrElectionPort):
		return 14
	case errors.As(err, &network):
		return 1 // a port that may not be opened is no directory that may not be written
	}
	for _, e := range []error{fs.ErrPermission, fs.ErrNotExist, syscall.ENOTDIR, syscall.EROFS, storage.ErrNoDir, storage.ErrNotMade, storage.ErrMixedDirs, storage.ErrUnwritable} {
		if errors.Is(err, e) {
			return 3
		}
	}
	return 1
}
