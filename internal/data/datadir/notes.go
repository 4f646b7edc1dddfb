// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"paddock/internal/data/lineage"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Notes are the markers that describe the snapshots and logs of one server: its lineage, a difference of
// its tree, and its restores. One goroutine at a time may change each of the three.
type Notes struct {
	fs    vfs.FS
	dir   string // has the snapshots
	store Store

	marks atomic.Bool            // currentEpoch gets the epochMark
	name  atomic.Pointer[string] // the second line of acceptedEpoch; nil until the lineage is adopted

	// Owned by the goroutine that changes the lineage.
	note    *lineage.Lineage // as on disk; nil without one
	content lineage.Content  // goes into every note

	mu     sync.Mutex        // held while a marker is written
	cached map[string][]byte // see cachedMarkers; nil for a file that does not exist
}

// Store is the part of storage.Store that Notes need. Its WriteEpoch writes the result of Notes.EpochText.
type Store interface {
	ReadEpoch(name string) (int64, error)
	WriteEpoch(name string, epoch int64) error
	WithRoom(write func() error) error
}

// NewNotes returns the notes beside the snapshots in dir, which belong to store.
func NewNotes(fsys vfs.FS, dir string, store Store) *Notes {
	return &Notes{fs: fsys, dir: dir, store: store, cached: map[string][]byte{}}
}

func (n *Notes) path(name string) string { return filepath.Join(n.dir, name) }

// ReadDigestNote returns the note that says that a member's tree differs, or once did. The error is
// fs.ErrNotExist if there is none.
func (n *Notes) ReadDigestNote() ([]byte, error) { return vfs.ReadFile(n.fs, n.path(DigestNote)) }

// WriteDigestNote durably replaces the note. Nil removes it.
func (n *Notes) WriteDigestNote(note []byte) error {
	return n.SaveMarker(DigestNote, note, n.replace)
}

// DropStaleDigestNote removes the note of a member that has no data and has joined no leader. The note
// outlives a removal of version-2/*, and would keep the emptied member out.
func (n *Notes) DropStaleDigestNote(last proto.Zxid, currentEpoch int64) error {
	if last > 0 || currentEpoch != 0 {
		return nil
	}
	return n.WriteDigestNote(nil)
}

// NoteRestore records that the snapshot of z has replaced the history that ends at last. No log records
// the restore of a single server, so the gap would look like a lost log. A copy of version-2/* lacks the
// note. The doctor then warns of the gap, and a backup tells the snapshot from others only by its tree.
func (n *Notes) NoteRestore(last, z proto.Zxid) error {
	text, err := vfs.ReadFile(n.fs, n.path(restoresName))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return n.SaveMarker(restoresName, fmt.Appendln(text, last, z), n.replace)
}

// Restores returns the zxids that NoteRestore has recorded.
func (n *Notes) Restores() (zxids []proto.Zxid) {
	text, _ := vfs.ReadFile(n.fs, n.path(restoresName)) // without the note, no restore is known
	for line := range strings.Lines(string(text)) {
		var last, z proto.Zxid
		if _, err := fmt.Sscan(line, &last, &z); err == nil {
			zxids = append(zxids, z)
		}
	}
	return zxids
}

// RestoredBetween reports whether restores took all zxids between two transactions.
func (n *Notes) RestoredBetween(last, next proto.Zxid) bool {
	text, _ := vfs.ReadFile(n.fs, n.path(restoresName)) // without the note, no restore is known
	reached := last.String()
	for line := range strings.Lines(string(text)) {
		if z, ok := strings.CutPrefix(line, reached+" "); ok {
			reached = strings.TrimSpace(z)
		}
	}
	return reached == (next - 1).String()
}

func removeIfThere(fsys vfs.FS, path string) error {
	if err := fsys.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
