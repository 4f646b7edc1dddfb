// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"

	"paddock/internal/data/storage"
	"paddock/proto"
)

// A server keeps the files of a history that it gives up (docs/operate/storage.md#replaced-data). It cannot
// always tell that from catching up: a leader's tree does not show which history led to it, and after
// a restart proposals that never had a quorum look like committed transactions. So the server keeps
// the files in any case, but warns only if its log suggests that clients got responses.
//
// Only the log's goroutine may call Truncate, Save and Publish.

// Served records that the history up to z is committed.
func (s *Snapshotter) Served(z proto.Zxid) { s.served.Store(int64(z)) }

// Truncate is Store.Truncate. It keeps the old files if the tree has transactions after z.
func (s *Snapshotter) Truncate(z proto.Zxid) (last proto.Zxid, err error) {
	defer s.Hold()()
	v := s.tree.View(0)
	applied := !s.foreign && min(v.Zxid(), max(s.written, s.store.Log().LastZxid())) > z
	v.Close()
	var kept keeping
	if applied {
		kept = s.keep("the leader lacks the transactions after "+z.String(), s.inspectDiscarded(z+1), z)
	}
	last, err = s.store.Truncate(z)
	if applied && !storage.Refused(err) {
		s.report(kept)
	} else if kept.Dirs != nil {
		s.store.Discard(kept.ReplacedData) // or else it expires
	}
	if err != nil {
		return 0, fmt.Errorf("truncating the log after %s: %w", z, err)
	}
	s.Served(min(z, proto.Zxid(s.served.Load())))
	return last, nil
}

// Install calls load, which replaces the tree by a leader's tree of z. The files stay as they are
// until Save, and automatic snapshots stop. wrong says that the old tree differs from the leader's.
func (s *Snapshotter) Install(z proto.Zxid, wrong bool, load func() error) error {
	defer s.LockForReplace()()
	old := sampleChanges(s.tree)
	s.forgetLost()
	if s.foreign = true; wrong {
		staged, _ := s.Stage(s.tree) // without room, the old files have to do
		s.lost = &loss{why: storage.WhyDiffered, tree: staged, zxid: old.last}
	}
	if err := load(); err != nil {
		return err
	}
	switch from := min(old.firstMissing(s.tree), z+1); {
	case wrong:
	case from <= old.last:
		s.lost = &loss{why: "the leader's tree lacks transaction " + from.String(), from: from}
	case old.last > 0:
		s.lost = &loss{why: "the leader has sent its tree", from: storage.Latest}
	}
	return nil
}

// Save writes a snapshot of the tree, which may be a leader's. If cut is not nil, it is the tree's
// zxid, and everything later leaves the disk. If the log can be truncated there, the rest is a valid
// history, so that comes first. Otherwise only the snapshot is valid, so the snapshot comes first.
func (s *Snapshotter) Save(cut *proto.Zxid) error {
	supersede := s.keepLost(*cmp.Or(cut, new(storage.Latest)))
	if cut != nil {
		_, err := s.Truncate(*cut)
		if err != nil && !storage.Refused(err) {
			return err
		}
		supersede = supersede || err != nil
	}
	if err := s.Snapshot(); err != nil || !supersede {
		return err
	}
	defer s.Hold()()
	return s.store.Supersede(*cmp.Or(cut, &s.written))
}

// keepLost keeps the files that Install has replaced. It reports whether the old log must go.
func (s *Snapshotter) keepLost(cut proto.Zxid) (wrong bool) {
	defer s.Hold()()
	defer s.forgetLost()
	lost := s.lost
	if lost == nil {
		return false
	}
	var discarded storage.Discarded
	switch lost.from {
	case storage.Latest: // no transaction is known to be missing
	case 0: // the whole tree was wrong
		discarded.Committed = true
	default:
		discarded = s.inspectDiscarded(lost.from)
	}
	kept := s.keep(lost.why, discarded, cut)
	if lost.tree != nil && kept.Dirs != nil { // the old history is still the one on disk, so its snapshot may join it
		// With Dirs, kept.err is only about the removal of older histories, so it must not cost the tree.
		err := lost.tree.Publish(lost.zxid)
		if err == nil {
			err = s.store.KeepTree(&kept.ReplacedData, lost.zxid)
		}
		kept.err = cmp.Or(kept.err, err)
		kept.Zxid = lost.zxid
	}
	s.report(kept)
	s.Served(0)
	return lost.from == 0
}

// Publish is staged.Publish for a restore, which keeps the old files.
func (s *Snapshotter) Publish(staged *Staged, z proto.Zxid) error {
	defer s.Hold()()
	s.report(s.keep(storage.WhyRestored, storage.Discarded{Committed: true}, storage.Latest))
	s.resetAge()
	return staged.Publish(z)
}

// inspectDiscarded is Store.InspectDiscarded, plus the commits that this process has seen.
func (s *Snapshotter) inspectDiscarded(z proto.Zxid) storage.Discarded {
	discarded := s.store.InspectDiscarded(z, s.opt.Proof)
	discarded.Committed = discarded.Committed || int64(z) <= s.served.Load()
	return discarded
}

// keeping is the result of Store.Keep. A failure stops nothing: the ensemble needs this server more
// than its past.
type keeping struct {
	storage.ReplacedData
	discarded storage.Discarded
	err       error
}

func (s *Snapshotter) keep(why string, discarded storage.Discarded, cut proto.Zxid) keeping {
	kept, err := s.store.Keep(why, discarded.Committed, cut)
	kept.Why, kept.Committed = why, discarded.Committed
	return keeping{kept, discarded, err}
}

// report tells the operator that a history is given up.
func (s *Snapshotter) report(kept keeping) {
	level, text := slog.LevelInfo, "replacing this server's data files; no committed transaction is known to be lost"
	switch {
	case kept.Committed:
		level, text = slog.LevelWarn, "this server gives up committed data"
	case kept.discarded.LikelyAcknowledged:
		level, text = slog.LevelWarn, "this server discards writes that may have been acknowledged"
	case kept.discarded.Count > 0:
		text = "this server discards transactions that the leader lacks, as is normal after a leader failure"
	}
	args := []any{"why", kept.Why, "last", kept.Zxid}
	if kept.discarded.Count > 0 {
		args = append(args, "transactions", kept.discarded.Count)
	}
	if kept.Dirs == nil {
		text += ", and cannot keep the old files"
	} else if kept.Why == storage.WhyDiffered {
		text += ". The old files stay for a day, but are probably incorrect or incomplete. " +
			"Only if you have verified them, restore them " + storage.WhereToRestore + ": " + kept.Command()
	} else {
		text += ". The old files stay for a day. To bring them back on all servers, run this " +
			storage.WhereToRestore + ": " + kept.Command()
	}
	if kept.err != nil {
		args = append(args, "err", kept.err)
	}
	s.opt.Logger.Log(context.Background(), level, text, args...)
}
