// SPDX-License-Identifier: Apache-2.0

package server

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/consensus/peernet"
	"paddock/internal/data/storage"
)

// A data directory that is a link to nothing cannot be used, like one that may not be
// written to.
func TestExitStatusOfADanglingLink(t *testing.T) {
	link := filepath.Join(t.TempDir(), "data")
	if err := os.Symlink("nowhere", link); err != nil {
		t.Skip(err)
	}
	_, err := storage.Open(storage.Options{DataDir: link, AutocreateDir: true})
	if got := ExitStatus(err); got != 3 || !strings.Contains(err.Error(), "a dangling symlink?") {
		t.Errorf("%v: %d, want 3", err, got)
	}
}

// Permission errors for a port and for a directory have different exit statuses.
func TestExitStatusOfMissingRights(t *testing.T) {
	port := fmt.Errorf("client port: %w", &net.OpError{Op: "listen", Err: os.NewSyscallError("bind", syscall.EACCES)})
	for _, tc := range []struct {
		err    error
		status int
	}{
		{port, 1},
		{fmt.Errorf("%w: %w", peernet.ErrElectionPort, port), 14},
		{&os.PathError{Op: "mkdir", Path: "/none", Err: syscall.EACCES}, 3},
		{&os.PathError{Op: "mkdir", Path: "/none", Err: syscall.EROFS}, 3},
	} {
		if got := ExitStatus(tc.err); got != tc.status {
			t.Errorf("%v: %d, want %d", tc.err, got, tc.status)
		}
	}
}
