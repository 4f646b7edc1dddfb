// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"bufio"
	"bytes"
	"fmt"
	"io"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// ReadBackup streams the bytes of a snapshot file into sink. Their beginning selects the
// compression.
func (s *Store) ReadBackup(r io.Reader, sink TreeSink) (SnapshotInfo, error) {
	in, ext := bufio.NewReader(r), ""
	switch head, _ := in.Peek(len(snappyMagic)); { // a short stream fails below
	case bytes.HasPrefix(head, gzipMagic):
		ext = extGzip
	case bytes.HasPrefix(head, snappyMagic):
		ext = extSnappy
	}
	plain, err := decompress(in, ext)
	if err != nil {
		return SnapshotInfo{}, fmt.Errorf("the backup: %w", err)
	}
	return readSnapshot(plain, "the backup", s.opt.MaxBuffer, sink)
}

// OpenSnapshot opens a path that SnapshotWriter.Finish has returned.
func (s *Store) OpenSnapshot(path string) (vfs.File, error) { return vfs.Open(s.fs, path) }

// StageSnapshot begins a snapshot whose zxid is not known yet. FinishAt ends it. Only one may
// be open, and Recover removes its file.
func (s *Store) StageSnapshot() (*SnapshotWriter, error) {
	const unused = 1<<63 - 1
	return s.CreateSnapshot(unused)
}

// Sync writes out what is buffered, so that a full disk shows before FinishAt.
func (w *SnapshotWriter) Sync() error {
	if w.flush(); w.err == nil {
		w.err = w.file.Datasync()
	}
	return w.err
}

// FinishAt is Finish for a staged snapshot, which becomes the state at z.
func (w *SnapshotWriter) FinishAt(z proto.Zxid, digest uint64) error {
	w.zxid = z
	_, _, err := w.Finish(z, &SnapDigest{Zxid: z, Version: proto.DigestVersion, Tree: digest})
	return err
}
