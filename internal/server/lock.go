// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"path/filepath"
	"slices"

	"paddock/internal/sys/dirlock"
)

// lockDirs locks the data directories until s.unlock is called. Outside tests, lock is
// dirlock.Lock.
func (s *Server) lockDirs(lock func(dir string) (unlock func(), err error)) error {
	for _, dir := range slices.Compact([]string{filepath.Clean(s.cfg.DataDir), filepath.Clean(s.cfg.DataLogDir)}) {
		unlock, err := lock(dir)
		if errors.Is(err, dirlock.ErrNoLocks) {
			s.log.Warn("the file system has no locks: make sure that no other server uses this directory, or they will corrupt each other's logs", "dir", dir, "err", err)
			continue
		}
		if err != nil {
			s.unlock()
			return err
		}
		before := s.unlock
		s.unlock = func() { unlock(); before() }
	}
	return nil
}
