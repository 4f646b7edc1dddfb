// SPDX-License-Identifier: Apache-2.0

//go:build unix

package server

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/config"
)

// A file system without locks is named in a warning, and the server starts; a disk that
// fails is an error.
func TestNoLocks(t *testing.T) {
	dir := t.TempDir()
	f, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for err, starts := range map[error]bool{syscall.ENOLCK: true, syscall.ENOSYS: true, syscall.EOPNOTSUPP: true, syscall.EIO: false, syscall.EWOULDBLOCK: false} {
		var log bytes.Buffer
		s := &Server{cfg: &config.Config{DataDir: dir, DataLogDir: dir}, log: slog.New(slog.NewTextHandler(&log, nil)), unlock: func() {}}
		got := s.lockDirs(func(string) (func(), error) { return nil, lockError(f, err) })
		if starts != (got == nil) || starts != strings.Contains(log.String(), "no locks") || starts != strings.Contains(log.String(), dir) || !starts && errors.Is(got, errNoLocks) {
			t.Errorf("%v: %v, and the log says %q", err, got, &log)
		}
	}
}
