// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"bytes"
	"log/slog"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/server"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
)

// Where directories cannot be synced the server says so once, and starts; a disk that
// fails ends the start.
func TestNoDirectorySync(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		for err, starts := range map[error]bool{syscall.EINVAL: true, syscall.ENOTSUP: true, syscall.EIO: false} {
			var log bytes.Buffer
			hooks := server.Options{FS: noDirSyncs{vfs.NewMem(), err}, Logger: slog.New(slog.NewTextHandler(&log, nil))}
			s := servertest.New(t, servertest.Options{Hooks: hooks})
			got := s.Start()
			s.Kill()
			if n := strings.Count(log.String(), "cannot sync a directory"); starts != (got == nil) || starts && n != 1 {
				t.Errorf("%v: start: %v, %d warnings:\n%s", err, got, n, &log)
			}
		}
	})
}

// noDirSyncs fails to sync directories, and nothing else.
type noDirSyncs struct {
	vfs.FS
	err error
}

func (f noDirSyncs) SyncDir(string) error { return f.err }
