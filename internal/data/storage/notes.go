// SPDX-License-Identifier: Apache-2.0

package storage

import "paddock/internal/data/datadir"

// Notes returns the markers beside the snapshots, for reading.
func (s *Source) Notes() *datadir.Notes {
	return datadir.NewNotes(s.store.fs, s.store.snapDir, s.store)
}
