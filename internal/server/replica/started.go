// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"errors"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/proto"
)

// This file writes the snapshot after a start, on which the cleanup jobs and backup scripts of Apache's operators
// rely (docs/internals/decisions/0004-a-snapshot-after-each-start.md).

// minRetained is the memory that an exact snapshot of even a small tree may take for overwritten znodes.
const minRetained = 16 << 20

var errUnknownLogs = errors.New("it includes new writes, and no earlier start has marked dataLogDir")

// A startSnapshot is the tree with which a server has begun to serve.
type startSnapshot struct {
	*Snapshotter
	exact   *tree.Snapshot
	size    int64
	inDoubt func() bool
	files   *storage.Start
}

// Serving reports that the tree is committed. The first call writes a snapshot of it in the background,
// unless inDoubt reports that it may be wrong. It must not overlap Close.
func (s *Snapshotter) Serving(inDoubt func() bool) {
	s.serving.Do(func() {
		if inDoubt() {
			return
		}
		v := s.tree.View(0)
		size := treefile.Size(v)
		v.Close()
		start := &startSnapshot{Snapshotter: s, exact: s.tree.ExactSnapshot(), size: size, inDoubt: inDoubt}
		start.exact.MaxRetained = max(minRetained, size/8)
		s.starting.Go(func() {
			if err := start.run(); err != nil {
				s.opt.Logger.Warn("failed to record the start in the data directories", "err", err)
			}
			s.measureDisks()
		})
	})
}

// AwaitStart waits for the work that an earlier call of Serving has begun.
func (s *Snapshotter) AwaitStart() { s.starting.Wait() }

// run records the start, and writes the snapshot unless it is needless or could do harm.
func (s *startSnapshot) run() (err error) {
	defer s.exact.Close()
	defer s.Hold()()
	allowance := s.allowance.Load()
	if s.files, err = s.store.InspectStart(s.loaded, s.exact.Zxid, allowance.Log); err != nil {
		return err
	}
	if s.files.Logs == storage.OtherLogs {
		s.opt.Logger.Warn("dataLogDir is not the directory of the last start: if its disk is not mounted, stop the "+
			"server and mount it. Until these logs have had a day of writes, a start writes no snapshot",
			"dir", s.store.LogDir())
		return s.files.MarkOtherLogs()
	}
	if s.files.Newest >= min(s.loaded, s.exact.Zxid) {
		return s.skip()
	}
	if s.size > allowance.Snapshot {
		s.opt.Logger.Warn("low disk space: no snapshot is written after this start, so older logs are still needed",
			"bytes", s.size)
		return s.skip()
	}
	if err := s.files.Mark(s.exact.Zxid); err != nil {
		return err
	}
	s.owed.Add(1)
	zxid, err := s.write()
	s.endOwed(err)
	if err != nil {
		_, err := s.files.Redate()
		return err
	}
	return s.files.Replace(zxid)
}

// skip ends a start that writes no snapshot.
func (s *startSnapshot) skip() error {
	if err := s.files.Mark(0); err != nil {
		return err
	}
	redated, err := s.files.Redate()
	// Unknown logs that do not lead to the snapshot may be stale ones, whose writes no snapshot may include.
	s.keptOldDate.Store(!redated && s.files.Logs == storage.SameLogs && s.size <= s.allowance.Load().Snapshot)
	return err
}

// write prefers the exact snapshot, which needs no log. If that takes too much memory, or must begin
// again on a full disk, a fuzzy one has to do.
func (s *startSnapshot) write() (proto.Zxid, error) {
	begun := false
	open := func() *tree.Snapshot {
		if begun {
			return s.tree.Snapshot()
		}
		begun = true
		return s.exact
	}
	_, zxid, err := s.take(open, s.mayPublish)
	if errors.Is(err, tree.ErrRetained) {
		_, zxid, err = s.take(open, s.mayPublish)
	}
	return zxid, err
}

// mayPublish returns why a snapshot that ends at z must not get its name, or nil.
func (s *startSnapshot) mayPublish(z proto.Zxid) error {
	// Stale logs are a harmless part of the real ones until they get new writes. Those come after
	// this start, or from a quorum that has started on stale logs too, and so in a new epoch.
	hasNewWrites := z > s.exact.Zxid || z.Epoch() > s.loaded.Epoch()
	switch {
	case s.files.Logs == storage.UnknownLogs && hasNewWrites:
		return errUnknownLogs
	case !s.awaitApplied(z):
		return errAhead
	case s.inDoubt():
		return errInDoubt
	}
	return nil
}
