// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"time"

	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/request/pipeline"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Backup writes an exact snapshot, which needs no log, and opens its file. It also returns the ACLs in it.
func (s *Snapshotter) Backup() (_ vfs.File, _ proto.Zxid, acls []tree.SnapshotACL, _ error) {
	defer s.Hold()()
	path, zxid, err := s.take(func() *tree.Snapshot {
		snap := s.tree.ExactSnapshot()
		acls = snap.ACLs()
		return snap
	}, s.coveredSoon)
	if err != nil {
		return nil, 0, nil, err
	}
	f, err := s.store.OpenSnapshot(path)
	return f, zxid, acls, err
}

// coveredSoon is like covered, but its wait ends: an observer may keep no log.
func (s *Snapshotter) coveredSoon(z proto.Zxid) error {
	const patience = 5 * time.Second
	for began := time.Now(); z != s.written && s.store.Log().Durable() < z; time.Sleep(time.Millisecond) {
		if time.Since(began) > patience {
			return errAhead
		}
	}
	return nil
}

// Stage writes t to a temporary file. The caller must call Close.
func (s *Snapshotter) Stage(t *tree.Tree) (*Staged, error) {
	file, err := s.store.StageSnapshot()
	if err != nil {
		return nil, err
	}
	snap := t.ExactSnapshot()
	defer snap.Close()
	if err = treefile.WriteTree(file, snap); err == nil {
		err = file.Sync()
	}
	if err != nil {
		file.Abort()
		return nil, err
	}
	_, digest := snap.End()
	return &Staged{file, &digest}, nil
}

func (s *Snapshotter) forgetLost() {
	if s.lost != nil && s.lost.tree != nil {
		s.lost.tree.Close()
	}
	s.lost = nil
}

// Reload replaces the tree by what is on disk. The log's goroutine calls it while pipe is paused.
func (s *Snapshotter) Reload(pipe *pipeline.Pipeline) error {
	defer s.LockForReplace()()
	s.forgetLost()
	err := pipe.Restore(func(l *tree.Loader) error {
		_, err := treefile.Load(s.store, l, s.opt.Logger)
		return err
	}, false)
	s.foreign = err != nil
	return err
}
