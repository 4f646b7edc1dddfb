// SPDX-License-Identifier: Apache-2.0

// Package treefile connects the tree to its files. It loads a tree from snapshots and logs, and
// writes a tree as a snapshot. The server and the tools share it.
package treefile

import (
	"bufio"
	"fmt"
	"log/slog"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/sys/procs"
	"paddock/proto"
)

// Recover loads the data directory into t and, if it held nothing, makes it a
// database that Apache's server opens too.
func Recover(store *storage.Store, t *tree.Tree, log *slog.Logger) (storage.Recovered, error) {
	load := t.Load()
	rec, err := Load(store, load, log)
	load.Close()
	if err == nil && rec.NeedsSnapshot && !rec.Untrusted {
		err = Snapshot(store, t)
	}
	return rec, err
}

// RecoverAlone is Recover for a standalone server, which cannot get its data from a leader. Such a server
// must not serve if the result is Untrusted.
func RecoverAlone(store *storage.Store, t *tree.Tree, log *slog.Logger) (storage.Recovered, error) {
	rec, err := Recover(store, t, log)
	if err == nil && !rec.Untrusted && rec.LastZxid < rec.ContentZxid {
		// The snapshot is ahead of the log, so the log will have a gap. The next start refuses
		// a gap unless a snapshot covers it. The missing logs may only be on a disk that is not mounted yet.
		if err := store.MarkIncomplete(rec.ContentZxid); err != nil {
			return rec, err
		}
		err = Snapshot(store, t)
	}
	return rec, err
}

// Load fills a tree from the data directory.
func Load(store *storage.Store, load *tree.Loader, log *slog.Logger) (storage.Recovered, error) {
	defer procs.Busy()()
	b := newBuilder(load)
	rec, err := store.Recover(b)
	s := b.close()
	if err != nil {
		return rec, err
	}
	if s.differs != nil {
		rec.FirstMismatch, rec.BeforeMismatch = s.firstMismatch, s.beforeMismatch
		log.Error("the tree differs from what its digest says: it was changed by other software, or is corrupt, "+
			"or a transaction log is missing"+EncodingHint(load.View()), s.differs...)
	}
	load.Done(max(rec.LastZxid, rec.ContentZxid))
	if load.Dangled > 0 {
		log.Warn("znodes had no access control list in the snapshot", "znodes", load.Dangled, "snapshot", rec.Snapshot)
	}
	return rec, nil
}

// Receive fills a tree from the stream in which a leader sends its tree of z. maxBuffer bounds the
// length of a path and of data. After an error the tree must not be served.
func Receive(in *bufio.Reader, maxBuffer int, z proto.Zxid, load *tree.Loader) error {
	defer procs.Busy()()
	b := newBuilder(load)
	defer b.close()
	if _, err := storage.ReadStream(in, maxBuffer, b); err != nil {
		return err
	}
	return b.LoadDone(z, nil)
}

// sink fills a tree during recovery and checks digests. It begins at the zxid where the
// snapshot ended, since until then the tree may be ahead of the log. A tree from a leader may
// be ahead of its own zxid too, so only a difference that lasts counts.
type sink struct {
	*tree.Loader
	from    proto.Zxid // digests are compared from here on
	differs []any      // log attributes of the first mismatch since the last match

	firstMismatch  proto.Zxid // of that mismatch
	beforeMismatch proto.Zxid // lastChange at that time
	lastChange     proto.Zxid // the last replayed transaction that was not a failed request
}

func (s *sink) Reset() {
	s.Loader.Reset()
	s.from, s.differs = 0, nil
}

func (s *sink) LoadDone(zxid proto.Zxid, digest *storage.SnapDigest) error {
	s.from = zxid
	if digest != nil && digest.Zxid != 0 { // Apache's server writes 0 for no digest
		s.from = max(zxid, digest.Zxid)
		if digest.Version == proto.DigestVersion && digest.Zxid == zxid {
			s.compare(zxid, digest.Tree)
		}
	}
	return s.Loader.LoadDone(zxid)
}

func (s *sink) Replay(t *proto.Txn) error {
	s.apply(t)
	return nil
}

func (s *sink) apply(t *proto.Txn) {
	if t.Type == proto.OpMulti {
		w := s.View().Warmer()
		for c := range change.All(t) {
			w.Add(c.Path)
		}
		w.Flush()
	}
	s.Apply(t)
	if t.Digest.Version == proto.DigestVersion && t.Zxid >= s.from {
		s.compare(t.Zxid, t.Digest.Tree)
	}
	if t.Type != proto.OpError {
		s.lastChange = t.Zxid
	}
}

// compare notes whether the digest is what it should be.
func (s *sink) compare(zxid proto.Zxid, want uint64) {
	if got := s.View().Digest(); got == want {
		s.differs = nil
	} else if s.differs == nil {
		s.firstMismatch, s.beforeMismatch = zxid, s.lastChange
		s.differs = []any{"zxid", zxid, "digest", fmt.Sprintf("%#x", got), "want", fmt.Sprintf("%#x", want)}
	}
}
