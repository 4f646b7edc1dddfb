// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"io/fs"
	"path/filepath"

	"paddock/internal/sys/vfs"
)

// DigestNote says that a member's tree differs, or once did. It lies in version-2, so that it
// leaves with the data.
const DigestNote = ".paddock.digest"

// ReadDigestNote returns the note; the error is fs.ErrNotExist if there is none.
func (s *Store) ReadDigestNote() ([]byte, error) {
	return vfs.ReadFile(s.fs, filepath.Join(s.snapDir, DigestNote))
}

// ReadDigestNote is like Store.ReadDigestNote.
func (s *Source) ReadDigestNote() ([]byte, error) { return s.store.ReadDigestNote() }

// WriteDigestNote durably replaces the note. Nil removes it.
func (s *Store) WriteDigestNote(note []byte) error {
	path := filepath.Join(s.snapDir, DigestNote)
	if note != nil {
		return s.WithRoom(func() error { return vfs.WriteFileAtomic(s.fs, path, note) })
	}
	if err := s.fs.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return s.fs.SyncDir(s.snapDir)
}
