// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
)

// On a full disk a write is tried again when old files could be removed for it: those
// that Purge removes, whether it runs by the clock or not. Only a write that failed is
// tried again, never a flush: what that has left on the disk is not known.

// noRoom reports whether a write failed because the disk, or this user's share of it, is
// full.
func noRoom(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// room says to one writer whether to try again.
type room struct {
	store *Store
	seen  int64 // Store.removals at the last call of made
}

func (s *Store) room() room { return room{s, s.removals.Load()} }

// made reports whether old files were removed since the last try, which ended with err.
// If that was for lack of room it removes what there is.
func (r *room) made(err error) bool {
	if !noRoom(err) {
		return false
	}
	r.store.makeRoom(err)
	now := r.store.removals.Load()
	made := now != r.seen
	r.seen = now
	return made
}

// WithRoom calls write again while it fails for lack of space and old files can be
// removed. write must start over each time.
func (s *Store) WithRoom(write func() error) error {
	r := s.room()
	for {
		if err := write(); err == nil || !r.made(err) {
			return err
		}
	}
}

func (s *Store) makeRoom(why error) {
	removed, err := s.Purge()
	if len(removed) > 0 {
		s.log.Warn("made room: removed old snapshots and logs that no recovery needs", "removed", names(removed), "files", len(removed), "why", why)
	}
	if err != nil {
		s.log.Error("room is short, and old snapshots and logs could not be removed", "err", err)
	}
}

// names lists files, or the first and the last of many.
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

// logRoom is what a snapshot leaves of the disk: the log needs it until the snapshot
// has been given up. One that is smaller than a step may have it.
const logRoom = 8 << 20

// scarce reports whether dir's file system is nearly full.
func (s *Store) scarce(dir string) bool {
	free, err := s.fs.Free(dir)
	return err == nil && free < logRoom
}

// crowded reports whether space is scarce for both snapshots and logs, which then most
// likely share a disk.
func (s *Store) crowded() bool { return s.scarce(s.snapDir) && s.scarce(s.logDir) }

// keepRoom removes old files before there is no room: some file systems say only when
// they flush that they have none, and that is the end of the log. The error says that
// little is left even so.
func (s *Store) keepRoom() error {
	for _, dir := range []string{s.logDir, s.snapDir} {
		if s.scarce(dir) {
			err := fmt.Errorf("less than %d MiB are left in %s", logRoom>>20, dir)
			s.makeRoom(err)
			if s.scarce(dir) {
				return err
			}
		}
	}
	return nil
}
