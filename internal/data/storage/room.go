// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"paddock/internal/sys/vfs"
)

// A write that finds the disk full is retried if Purge can remove old files, even with
// autopurge off. A failed sync is never retried, because its effect on the disk is
// unknown.

// spaceRetry decides whether one writer should retry on a full disk.
type spaceRetry struct {
	store *Store
	seen  int64 // Store.removals at the last call of shouldRetry

	purgeErr error // of the last call of shouldRetry
}

func (s *Store) newSpaceRetry() spaceRetry { return spaceRetry{store: s, seen: s.removals.Load()} }

// shouldRetry purges old files if err means a full disk. It then reports whether any goroutine
// has removed files since the last attempt. It also recreates a deleted version-2, so that
// an election or a new log does not stop the server before it can repair its files.
func (r *spaceRetry) shouldRetry(err error) bool {
	r.purgeErr = nil
	if errors.Is(err, fs.ErrNotExist) && !r.store.opt.NoRepair {
		created, _ := r.store.RecreateDirs() // the caller reports err
		return created
	}
	if !vfs.NoRoom(err) {
		return false
	}
	r.purgeErr = r.store.makeRoom(err)
	now := r.store.removals.Load()
	freed := now != r.seen
	r.seen = now
	return freed
}

// explain adds to the error of a write why no room could be made. A disk that has failed is not merely full.
func (r *spaceRetry) explain(err error) error {
	if r.purgeErr == nil {
		return err
	}
	return fmt.Errorf("%w; old files could not be removed: %w", err, r.purgeErr)
}

// WithRoom calls write again while it fails for lack of space and old files can be
// removed. write must start over each time.
func (s *Store) WithRoom(write func() error) error {
	r := s.newSpaceRetry()
	for {
		err := write()
		if err == nil {
			return nil
		}
		if !r.shouldRetry(err) {
			return r.explain(err)
		}
	}
}

// makeRoom removes what no recovery needs, and returns the error of the purge.
func (s *Store) makeRoom(why error) error {
	removed, err := s.Purge()
	if len(removed) > 0 {
		s.log.Warn("made room: removed old snapshots and logs that no recovery needs (low disk space)", "removed", names(removed), "files", len(removed), "why", why)
	}
	if err != nil {
		s.log.Error("low disk space: failed to delete old snapshots and logs", "err", err)
	}
	// Replaced data goes last. It may share the files that were just removed.
	for more := len(removed) == 0; more || s.scarce(s.snapDir) || s.scarce(s.logDir); more = false {
		if !s.yieldKept(why) {
			break
		}
	}
	return err
}

// names joins the base names of paths. It elides the middle of a long list.
func names(paths []string) string {
	const most = 10
	var b strings.Builder
	for i, path := range paths {
		switch {
		case len(paths) <= most || i < most/2 || i >= len(paths)-most/2:
			b.WriteString(" " + filepath.Base(path))
		case i == most/2:
			b.WriteString(" …")
		}
	}
	return b.String()[1:]
}

// logRoom is the disk space that a snapshot leaves free, so that the log can continue
// until the snapshot is aborted. A snapshot smaller than snapSyncStep may use it.
const logRoom = 8 << 20

// scarce reports whether dir's file system is nearly full.
func (s *Store) scarce(dir string) bool {
	free, err := s.fs.Free(dir)
	return err == nil && free < logRoom
}

// crowded reports whether space is scarce for both snapshots and logs, which then most
// likely share a disk.
func (s *Store) crowded() bool { return s.scarce(s.snapDir) && s.scarce(s.logDir) }

// keepRoom purges old files before the disk is full. Some file systems report a full disk
// only on sync, which is fatal to the log. It returns an error if space is still scarce.
func (s *Store) keepRoom() error {
	for _, dir := range []string{s.logDir, s.snapDir} {
		if s.scarce(dir) {
			err := fmt.Errorf("less than %d MiB of disk space is left in %s", logRoom>>20, dir)
			s.makeRoom(err)
			if s.scarce(dir) {
				return err
			}
		}
	}
	return nil
}

// Free returns the free bytes on the disk of dir.
func (s *Store) Free(dir string) (int64, error) { return s.fs.Free(dir) }
