// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"io/fs"
	"net"
	"syscall"

	"paddock/internal/consensus/peernet"
	"paddock/internal/data/datadir"
	"paddock/internal/data/storage"
)

// StopStatus returns the exit status for a running server that stopped with err.
func StopStatus(err error) int {
	if errors.Is(err, peernet.ErrElectionPort) {
		return 14 // the port is reopened when the members change
	}
	return 1
}

// ExitStatus returns the exit status for a server that failed to start with err. It matches
// that of Apache's server.
func ExitStatus(err error) int {
	switch {
	case errors.Is(err, peernet.ErrElectionPort):
		return 14
	case errors.As(err, new(*net.OpError)):
		return 1 // even for a permission error: 3 is for directories
	}
	for _, e := range []error{fs.ErrPermission, fs.ErrNotExist, syscall.ENOTDIR, syscall.EROFS, storage.ErrNoDir, storage.ErrNotMade, datadir.ErrMixedDirs, storage.ErrUnwritable} {
		if errors.Is(err, e) {
			return 3
		}
	}
	return 1
}
