// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"paddock/internal/data/lineage"
	"paddock/internal/sys/vfs"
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
	if d.Current >= 0 {
		if _, d.Marked, err = s.readEpochRest(CurrentEpoch); err == nil && d.Marked {
			d.Named, _, err = s.readEpochRest(AcceptedEpoch)
		}
		if err != nil {
			return d, err
		}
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
	return d, nil
}

// JoinedWithoutLineage reports whether a server without lineages was the last to lead or join a leader
// with the version-2 directory dir.
func JoinedWithoutLineage(fsys vfs.FS, dir string) bool {
	text, err := vfs.ReadFile(fsys, filepath.Join(dir, CurrentEpoch))
	return err == nil && !strings.Contains(string(text), epochMark)
}

// readEpochRest returns what follows the first line of an epoch file, and whether that line is ended.
func (s *Store) readEpochRest(file string) (rest string, ended bool, err error) {
	text, err := vfs.ReadFile(s.fs, filepath.Join(s.snapDir, file))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", false, fmt.Errorf("storage: %w", err)
	}
	_, rest, ended = strings.Cut(string(text), epochMark)
	return strings.TrimSpace(rest), ended, nil
}

// setName puts the settled id, or "", on the second line of acceptedEpoch. A copy of version-2/*
// lacks the note, but has that file. Earlier backup commands allow no such line in currentEpoch.
func (s *Store) setName(name string) error {
	s.name.Store(&name)
	was, _, err := s.readEpochRest(AcceptedEpoch)
	if err != nil || was == name {
		return err
	}
	epoch, err := s.ReadEpoch(AcceptedEpoch)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return fmt.Errorf("storage: %w", err)
	}
	return s.WriteEpoch(AcceptedEpoch, epoch)
}

// ReadLineage is like Store.ReadLineage.
func (s *Source) ReadLineage() (lineage.Dir, error) { return s.store.ReadLineage() }

// AdoptLineage makes l the note in place of the one in d. From then on the store marks currentEpoch.
func (s *Store) AdoptLineage(d lineage.Dir, l lineage.Lineage) error {
	s.marks.Store(true)
	s.name.Store(&d.Named)
	if d.Note == nil && l.ID == "" && !l.Seed() && l.AloneFrom == nil || d.Note != nil && d.Note.Equal(l) {
		return s.setName(l.Name()) // the next start comes to the same result
	}
	return s.WriteLineage(l)
}

// WriteLineage makes l the durable note. No crash leaves an id in acceptedEpoch that the note lacks.
func (s *Store) WriteLineage(l lineage.Lineage) error {
	if was := s.name.Load(); was != nil && *was != l.Name() {
		if err := s.setName(""); err != nil {
			return err
		}
	}
	err := s.WithRoom(func() error { return WriteLineage(s.fs, s.snapDir, l) })
	if err != nil {
		return fmt.Errorf("storage: %s: %w", LineageFile, err)
	}
	return s.setName(l.Name())
}

// WriteLineage makes l the durable note of the version-2 directory dir.
func WriteLineage(fsys vfs.FS, dir string, l lineage.Lineage) error {
	return vfs.WriteFileAtomic(fsys, filepath.Join(dir, LineageFile), l.Encode())
}
