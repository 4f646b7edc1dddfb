// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/dirlock"
)

// claimDirs pins and locks the data directories. It must follow storage.Open,
// whose write probe updates each directory's modification time. The guard takes that as the start time.
func (s *Server) claimDirs() error {
	stop := func(err error) { go s.failOnceStarted(err) }
	err := s.dirGuard.Pin(stop, datadir.Files(s.cfg.DataDir), s.store.LogDir())
	if err != nil {
		return err
	}
	return s.lockDirs(dirlock.Lock)
}

// CheckDataDir returns an error, and stops the server, if the snapshots' directory was replaced by an older one.
// It ignores a separate log directory, because operators need the admin server while that disk hangs.
func (s *Server) CheckDataDir() error { return s.dirGuard.CheckDir(datadir.Files(s.cfg.DataDir)) }

// failOnceStarted stops the server. A failed snapshot or purge would not do that by itself.
func (s *Server) failOnceStarted(err error) {
	<-s.wired
	started := s.admin != nil
	if started && !s.stopping.Load() && s.failure() == nil {
		s.fail(err)
	}
}

// reclaimDirs restores the locks and the server's identity during a repair.
func (s *Server) reclaimDirs() error {
	if !s.onRealDisk {
		return nil
	}
	s.unlock() // the lock files may still be the same, and cannot be locked twice
	s.unlock = func() {}
	if err := s.lockDirs(dirlock.Lock); err != nil {
		return err
	}
	s.postNote()
	if s.driver == nil {
		return nil
	}
	err := datadir.RestoreMyID(s.dirGuard.FS(), s.cfg.DataDir, s.cfg.Ensemble.ServerID)
	if err != nil || s.members == nil {
		return err
	}
	return s.members.Rewrite()
}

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
			return err
		}
		before := s.unlock
		s.unlock = func() { unlock(); before() }
	}
	return nil
}

// postNote tells the tools that get only the data directory where the logs and the server are.
func (s *Server) postNote() {
	if !s.onRealDisk || s.dirGuard.Check() != nil { // after a late mount, the guard stops the server
		return
	}
	text := func(addr net.Addr) string {
		if tcp, ok := addr.(*net.TCPAddr); !ok {
			return ""
		} else if tcp.IP.IsUnspecified() {
			return fmt.Sprint(":", tcp.Port)
		}
		return addr.String()
	}
	s.noteMu.Lock()
	defer s.noteMu.Unlock()
	s.withdrawNote()
	s.withdrawNote = datadir.ServerNote{DataDir: s.cfg.DataDir, LogDir: s.cfg.DataLogDir, Addr: text(s.ClientAddr()), SecureAddr: text(s.SecureClientAddr())}.Post()
}
