// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"paddock/internal/lineage"
	"paddock/internal/vfs"
)

// LineageFile is the note in version-2 that says which history the data belongs to
// (docs/protocol/storage.md#the-lineage-file).
const LineageFile = ".paddock.lineage"

// epochMark ends currentEpoch while the note is valid. Apache's server and earlier paddocks read
// only the first line. They write the file without the mark whenever they lead or join a leader,
// even in the same epoch.
const epochMark = "\n"

// ReadLineage returns what the note and currentEpoch say. The caller adds the facts of the tree.
func (s *Store) ReadLineage() (d lineage.Dir, err error) {
	if d.Current, err = s.ReadEpoch(CurrentEpoch); errors.Is(err, fs.ErrNotExist) {
		d.Current = -1
	} else if err != nil {
		return d, fmt.Errorf("storage: %w", err)
	}
	path := filepath.Join(s.snapDir, LineageFile)
	text, err := vfs.ReadFile(s.fs, path)
	if errors.Is(err, fs.ErrNotExist) {
		return d, nil
	} else if err != nil {
		return d, fmt.Errorf("storage: %w", err)
	}
	note, err := lineage.Decode(text)
	if err != nil {
		return d, fmt.Errorf("storage: %w", &CorruptError{File: path, What: "not a lineage", Err: err,
			Hint: "nothing was changed; if the data is this ensemble's, remove this file"})
	}
	d.Note = &note
	if d.Current < 0 {
		return d, nil
	}
	if text, err = vfs.ReadFile(s.fs, filepath.Join(s.snapDir, CurrentEpoch)); err != nil {
		return d, fmt.Errorf("storage: %w", err)
	}
	d.Marked = bytes.HasSuffix(text, []byte(epochMark))
	return d, nil
}

// ReadLineage is like Store.ReadLineage.
func (s *Source) ReadLineage() (lineage.Dir, error) { return s.store.ReadLineage() }

// AdoptLineage makes l the note in place of the one in d. From then on the store marks currentEpoch.
func (s *Store) AdoptLineage(d lineage.Dir, l lineage.Lineage) error {
	s.marks.Store(true)
	if d.Note == nil && !l.Seed() && l.AloneFrom == nil || d.Note != nil && d.Note.Equal(l) {
		return nil // the next start comes to the same result
	}
	return s.WriteLineage(l)
}

// WriteLineage makes l the durable note.
func (s *Store) WriteLineage(l lineage.Lineage) error {
	err := s.WithRoom(func() error { return WriteLineage(s.fs, s.snapDir, l) })
	if err != nil {
		return fmt.Errorf("storage: %s: %w", LineageFile, err)
	}
	return nil
}

// WriteLineage makes l the durable note of the version-2 directory dir.
func WriteLineage(fsys vfs.FS, dir string, l lineage.Lineage) error {
	return vfs.WriteFileAtomic(fsys, filepath.Join(dir, LineageFile), l.Encode())
}
