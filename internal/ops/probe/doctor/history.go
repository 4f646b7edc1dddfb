// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"cmp"
	"time"

	"paddock/internal/data/storage"
)

// checkHistory returns how far the server's files go back, or the zero time. Only a running server
// knows whether room has set the limit, but it notices a cleanup by another process only after minutes.
func (e *exam) checkHistory(s *server) time.Time {
	var reach storage.Reach
	if s.diag != nil {
		reach = s.diag.History
	}
	if s.cfg != nil {
		if src, err := storage.OpenDirs(e.fs, s.cfg.DataDir, s.cfg.DataLogDir); err == nil {
			onDisk, _ := src.Reach(e.now()) // checkFiles reports what cannot be read
			reach.From = cmp.Or(onDisk.From, reach.From)
		}
	}
	if reach.Cut {
		e.find(note, "disk", s, "low disk space: it retains less history than autopurge.history").
			advise("Give it a larger disk, or take backups more often. History takes a fifth of the disk at most.")
	}
	return reach.From.UTC()
}
