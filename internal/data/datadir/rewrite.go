// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// cachedMarkers are the files that Notes keep in memory for a repair, in the order of rewriting.
// CurrentEpoch is last, because its trailing newline declares that the lineage file is current.
var cachedMarkers = []string{
	repairedName, restoresName, subtreesName, DigestNote, LineageFile, AcceptedEpoch, CurrentEpoch,
}

// CacheMarkers reads the markers and epoch files into memory. A server calls it once, at startup.
func (n *Notes) CacheMarkers() error {
	for _, name := range cachedMarkers {
		text, err := vfs.ReadFile(n.fs, n.path(name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("storage: %w", err)
		}
		n.cached[name] = text
	}
	return nil
}

// SaveMarker updates a marker or epoch file in memory, and calls write to update it on disk.
func (n *Notes) SaveMarker(name string, text []byte, write func(path string, text []byte) error) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cached[name] = text
	return n.store.WithRoom(func() error { return write(n.path(name), text) })
}

// RewriteMarkers restores the markers and epoch files from memory, and records the snapshot of the repair.
func (n *Notes) RewriteMarkers(snapshot proto.Zxid) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cached[repairedName] = fmt.Appendln(nil, snapshot)
	for _, name := range cachedMarkers {
		if err := n.replace(n.path(name), n.cached[name]); err != nil {
			return err
		}
	}
	return nil
}

// replace durably replaces the contents of a file. Nil removes the file.
func (n *Notes) replace(path string, text []byte) error {
	if text != nil {
		return vfs.WriteFileAtomic(n.fs, path, text)
	}
	if err := removeIfThere(n.fs, path); err != nil {
		return err
	}
	return n.fs.SyncDir(n.dir)
}

// RepairedAt returns the zxid of the snapshot that the last repair wrote into dir, or 0 if none is known.
func RepairedAt(fsys vfs.FS, dir string) (z proto.Zxid) {
	text, _ := vfs.ReadFile(fsys, filepath.Join(dir, repairedName))
	fmt.Sscan(string(text), &z)
	return z
}
