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
	return s.CreateSnapshot(stagedZxid)
}

// stagedZxid and those just below it name temporary files. No transaction has them.
const stagedZxid = 1<<63 - 1

// StageUpload is like StageSnapshot, but Recover spares the file of the last call. Each call has
// another file, since a restore can outlast its request.
func (s *Store) StageUpload() (*SnapshotWriter, error) {
	return s.CreateSnapshot(stagedZxid - proto.Zxid(s.uploads.Add(1)))
}

// isUpload reports whether a file is that of the last StageUpload.
func (s *Store) isUpload(name string) bool {
	n := s.uploads.Load()
	return n > 0 && name == tmpName(stagedZxid-proto.Zxid(n))
}

// Sync writes out what is buffered, so that a full disk shows before FinishAt.
func (w *SnapshotWriter) Sync() error {
	if w.flush(); w.err == nil {
		w.err = w.file.Datasync()
	}
	return w.err
}

// FinishAt is Finish for a staged snapshot, which becomes the state at z. digest may be nil.
func (w *SnapshotWriter) FinishAt(z proto.Zxid, digest *uint64) error {
	w.zxid = z
	d := SnapDigest{Version: proto.DigestVersion} // as Apache's server writes it if it has no digest
	if digest != nil {
		d.Zxid, d.Tree = z, *digest
	}
	_, _, err := w.Finish(z, &d)
	return err
}
