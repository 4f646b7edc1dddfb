// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"errors"
	"fmt"
)

// Restore replaces the server's data by b, durably, and closes b. Zxids go on after both the log's and b's.
// Calls must not overlap each other or Close.
func (s *Single) Restore(b Backup) error {
	defer b.Close()
	s.pipe.Suspend()
	s.stop()
	if s.writer.Wait(); s.failure != nil {
		return errors.New("cannot restore after a transaction log write failure")
	}
	// All proposals are applied, and this goroutine owns the log.
	last := s.opt.Snapshotter.applied()
	z := max(last, b.Zxid) + 1
	err := s.opt.Snapshotter.Publish(b.Staged, z)
	if err == nil {
		err = s.opt.Snapshotter.Reload(s.pipe)
	}
	if err != nil { // the disk may have either state
		s.failure = fmt.Errorf("restoring a backup: %w", err)
		s.opt.OnFatal(s.failure)
		return s.failure
	}
	if err := s.opt.Snapshotter.store.NoteRestore(last, z); err != nil {
		s.opt.Snapshotter.opt.Logger.Warn("failed to record the restore, "+
			"so paddock doctor will misreport it as a missing transaction log", "err", err)
	}
	s.start()
	s.pipe.LeadAlone(s)
	return nil
}
