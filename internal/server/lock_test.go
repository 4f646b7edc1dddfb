// SPDX-License-Identifier: Apache-2.0

package server

import (
	"bytes"
	"log/slog"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/config"
	"paddock/internal/sys/dirlock"
)

// A file system without locks is named in a warning, and the server starts; a disk that
// fails is an error.
func TestNoLocks(t *testing.T) {
	dir := t.TempDir()
	for err, starts := range map[error]bool{dirlock.ErrNoLocks: true, syscall.EIO: false} {
		var log bytes.Buffer
		s := &Server{cfg: &config.Config{DataDir: dir, DataLogDir: dir}, log: slog.New(slog.NewTextHandler(&log, nil)), unlock: func() {}}
		got := s.lockDirs(func(string) (func(), error) { return nil, err })
		if starts != (got == nil) || starts != strings.Contains(log.String(), "no locks") || starts != strings.Contains(log.String(), dir) {
			t.Errorf("%v: %v, and the log says %q", err, got, &log)
		}
	}
}
