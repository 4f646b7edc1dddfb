// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"paddock/internal/sys/vfs"
)

// tidy removes an incomplete snapshot, empty logs, padding and a torn tail. It runs only after all checks have passed.
func (r *recovery) tidy() error {
	s := r.store
	if r.incomplete != "" {
		if err := s.fs.Remove(r.incomplete); err != nil {
			return fmt.Errorf("storage: %w", err)
		}
		s.log.Info("removed a snapshot that was written while logs were missing", "file", r.incomplete)
	}
	for _, f := range r.plan.Remove {
		if err := s.fs.Remove(f.Path); err != nil {
			return fmt.Errorf("storage: %w", err)
		}
		r.out.Removed = append(r.out.Removed, f.Path)
		s.log.Info("removed a log that was created but never written", "file", f.Path)
	}
	s.keepRoom() // some file systems need space even to truncate or overwrite a file
	for _, f := range r.padded {
		s.trim(f.path, f.end.Offset)
	}
	if r.torn == nil {
		return nil
	}
	return r.truncateTorn()
}

// truncateTorn removes the torn tail. A power failure and a bad disk block can leave the same bytes, so
// it first copies a log whose tail may hold transactions. The start does not depend on that copy.
func (r *recovery) truncateTorn() error {
	s, t := r.store, r.torn
	text := "truncated the torn tail of the log: the server died during this write and never acknowledged it"
	attrs := []any{"file", t.path, "offset", t.end.Offset, "bytes", t.end.TornBytes, "what", t.end.Torn, "last", r.out.LastZxid}
	if t.end.MayHideEntries() {
		text = "truncated the log at a corrupt block: unless the power failed during this write, the discarded transactions may have been acknowledged. "
		path, err := s.keepDamagedLog(t.path, t.end.Size, r.out.LastZxid)
		if err != nil {
			text += "Failed to save a copy of the log"
			attrs = append(attrs, "err", err)
		} else {
			text += "A copy of the log is kept for up to a day"
			attrs = append(attrs, "copy", path)
		}
	}
	if err := s.truncateFile(t.path, t.end.Offset); err != nil {
		return fmt.Errorf("storage: truncating the torn tail of %s: %w", t.path, err)
	}
	r.out.TornFile, r.out.TornOffset, r.out.TornBytes = t.path, t.end.Offset, t.end.TornBytes
	s.log.Warn(text, attrs...)
	return nil
}

// trim removes the padding that a killed server left after the entries.
func (s *Store) trim(path string, end int64) {
	h, err := s.fs.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		s.log.Warn("could not truncate the padding of an old log", "file", path, "error", err)
		return
	}
	s.endFile(&logFile{File: h, path: path, end: end})
}

// truncateFile durably truncates a file to size.
func (s *Store) truncateFile(path string, size int64) error {
	h, err := s.fs.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	err = h.Truncate(size)
	if err == nil {
		err = h.Sync()
	}
	return cmp.Or(err, h.Close())
}

// syncRecovered makes the recovered files durable. A killed server leaves writes and file names
// that exist only in the kernel's memory. This server builds on them, so a later power
// failure would leave a log without its beginning.
func (r *recovery) syncRecovered() error {
	s := r.store
	if !s.opt.ForceSync {
		return nil
	}
	var paths []string
	if r.out.Snapshot != "" {
		paths = append(paths, r.out.Snapshot)
	}
	for _, f := range r.check.files() {
		if !slices.Contains(r.out.Removed, f.Path) {
			paths = append(paths, f.Path)
		}
	}
	if n := len(paths); n > 0 && paths[n-1] != r.out.Snapshot {
		if err := s.WithRoom(func() error { return s.rewriteEnd(paths[n-1]) }); err != nil {
			return fmt.Errorf("storage: rewriting the end of the log: %w", withFree(s.fs, s.logDir, err))
		}
	}
	for _, path := range paths {
		if err := s.syncFile(path); err != nil {
			return fmt.Errorf("storage: syncing the recovered files: %w", err)
		}
	}
	for _, dir := range []string{s.logDir, s.snapDir} {
		if err := s.fs.SyncDir(dir); err != nil {
			return fmt.Errorf("storage: syncing the recovered files: %w", err)
		}
	}
	return nil
}

// rewriteEnd rewrites the end of a log, as much as one flush can cover. The kernel reports a
// failed write once and then marks the pages clean, so a sync alone would not write them.
func (s *Store) rewriteEnd(path string) error {
	h, err := s.fs.OpenFile(path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrPermission) {
		return nil // another user wrote and owns it
	}
	if err != nil {
		return err
	}
	defer h.Close()
	size, err := h.Size()
	if err != nil {
		return err
	}
	b := make([]byte, min(size, flushBytes))
	if _, err := h.ReadAt(b, size-int64(len(b))); err != nil {
		return err
	}
	_, err = h.WriteAt(b, size-int64(len(b)))
	return err
}

func (s *Store) syncFile(path string) error {
	h, err := s.fs.OpenFile(path, vfs.ForSync, 0)
	if errors.Is(err, fs.ErrPermission) && vfs.ForSync != os.O_RDONLY {
		return nil // another user wrote and owns it
	}
	if err != nil {
		return err
	}
	defer h.Close()
	return h.Datasync()
}
