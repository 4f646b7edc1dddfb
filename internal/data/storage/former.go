// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"cmp"
	"errors"
	"slices"

	"paddock/internal/sys/vfs"
)

// A former log was open when it was moved, or when its directory was switched or unmounted. Apache's server keeps
// writing to such a file, so operators restart from it. A repair begins a new log at the configured path, so the Log
// then writes each batch to both, until the next rollover. Either directory is then complete
// (docs/internals/decisions/0027-a-server-repairs-its-files.md#the-former-log).

var (
	errNotFormer   = errors.New("it is no former log any more") // not logged
	errOverwritten = errors.New("another program has overwritten it")
	errRolledOver  = errors.New("the log has rolled over")
)

// retireFile syncs the current file, if any, and makes it a former one.
func (l *Log) retireFile() {
	if l.Sync() != nil || l.file == nil {
		return
	}
	l.former = append(l.former, l.file)
	l.file = nil
	for _, f := range l.former {
		f.overlap = f.end
	}
}

// appendToFormer durably appends entries to the former logs. A failure ends only that copy, because an
// operator often switches directories to get away from a full or faulty disk.
func (l *Log) appendToFormer(entries []byte) {
	l.former = slices.DeleteFunc(l.former, func(f *logFile) bool {
		err := l.appendCopy(f, entries)
		if err != nil {
			l.endFormer(f, err)
		}
		return err != nil
	})
}

func (l *Log) appendCopy(f *logFile, entries []byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Place() == vfs.Nowhere {
		return errNotFormer
	}
	f.pad.stop() // it would judge the free space by the current directory
	if lacksByte(f, endMark, f.end-1) {
		return errOverwritten // an append would leave a hole
	}
	if f.Place() == vfs.AtItsPath && l.file.Place() == vfs.AtItsPath {
		// It was moved back. Apache's server would replay the transactions of both files, and damage its tree.
		f.end = f.overlap
		return cmp.Or(f.Truncate(f.end), errNotFormer)
	}
	for done := 0; done < len(entries); {
		piece := nextPiece(entries[done:], f.end+int64(done))
		_, err := f.WriteAt(piece, f.end+int64(done))
		if err == nil && l.store.opt.ForceSync {
			err = f.Datasync()
		}
		if err != nil {
			f.Truncate(f.end) // if that fails too, a start finds a torn tail
			return err
		}
		done += len(piece)
	}
	f.end += int64(len(entries))
	return nil
}

// closeFormer closes the former logs at a shutdown. Like an append, it first trims those that were moved back.
func (l *Log) closeFormer() {
	if l.err == nil && l.file != nil {
		l.appendToFormer(nil)
	}
	for _, f := range l.former {
		l.store.endFile(f)
	}
	l.former = nil
}

// endFormer closes a former log in the background.
func (l *Log) endFormer(f *logFile, why error) {
	if why != errNotFormer {
		l.store.log.Warn("the log in the previous data directory gets no more writes: do not restart from it",
			"was", f.path, "why", why)
	}
	l.closing.Go(func() { l.store.endFile(f) })
}

// endAllFormer ends the former logs at a rollover.
func (l *Log) endAllFormer() {
	for _, f := range l.former {
		l.endFormer(f, errRolledOver)
	}
	l.former = nil
}

// releaseLog closes the log that a repair has abandoned, unless it is a former log.
func (s *Store) releaseLog(f *logFile) {
	if f.Place() != vfs.Elsewhere {
		s.endFile(f)
	} else if !slices.Contains(s.unreleased, f) {
		s.unreleased = append(s.unreleased, f)
	}
}

// CloseDeletedLogs closes the former logs that were deleted. The next Append does so too, but an idle server
// would keep their disk busy. It must not run concurrently with a repair.
func (s *Store) CloseDeletedLogs() {
	s.unreleased = slices.DeleteFunc(s.unreleased, func(f *logFile) bool {
		gone := f.Place() == vfs.Nowhere
		if gone {
			s.endFile(f)
		}
		return gone
	})
}
