// SPDX-License-Identifier: Apache-2.0

package storage

import "paddock/internal/data/datadir"

// The names of two of the Store's Notes.
const (
	LineageFile = datadir.LineageFile
	DigestNote  = datadir.DigestNote
)

// Notes returns the markers beside the snapshots, for reading.
func (s *Source) Notes() *datadir.Notes {
	return datadir.NewNotes(s.store.fs, s.store.snapDir, s.store)
}
