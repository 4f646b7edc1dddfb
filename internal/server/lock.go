// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"path/filepath"
	"slices"
)

// errNoLocks means that the system or file system has no locks that end with the process.
var errNoLocks = errors.New("no locks")

// lockDirs locks the data directories until s.unlock is called. Outside tests, lock is
// lockDir.
func (s *Server) lockDirs(lock func(dir string) (unlock func(), err error)) error {
	for _, dir := range slices.Compact([]string{filepath.Clean(s.cfg.DataDir), filepath.Clean(s.cfg.DataLogDir)}) {
		unlock, err := lock(dir)
		if errors.Is(err, errNoLocks) {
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

// LockDir keeps servers off a data directory until unlock is called. It fails if one is
// using the directory. On a file system without locks it does nothing.
func LockDir(dir string) (unlock func(), err error) {
	if unlock, err = lockDir(dir); errors.Is(err, errNoLocks) {
		return func() {}, nil
	}
	return unlock, err
}
