// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"slices"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/provenance"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// none is earlier than every zxid.
const none proto.Zxid = -1

// A survey is what a directory holds from some zxid on.
type survey struct {
	fs        vfs.FS
	snapshots []storage.File // all of them, ascending
	parts     []part         // ascending
	hasLogs   bool
	lineage   evidence.Lineage
	restored  []proto.Zxid                // see provenance.RestoresOfFiles
	written   func(path string) time.Time // needed if restored is set
}

// surveyOfServer returns an empty survey of the server's files.
func (r *run) surveyOfServer(src *storage.Source) *survey {
	return &survey{
		fs:       r.pace,
		lineage:  provenance.LineageOfFiles(src),
		restored: provenance.RestoresOfFiles(src),
		written:  r.Written,
	}
}

// A part is consecutive transactions in one log. A part ends at each snapshot's zxid, and at the survey's first.
type part struct {
	path        string
	from, to    int64 // offsets
	lastAt      int64 // the offset of the last entry
	first, last proto.Zxid
}

var errEnough = errors.New("enough")

// scan checks the logged transactions from first to last, and records where they are.
func (s *survey) scan(logs []storage.File, first, last proto.Zxid) error {
	cuts := map[proto.Zxid]bool{first: true}
	for _, f := range s.snapshots {
		cuts[f.Zxid] = true
	}
	logs = storage.Plan{Logs: logs}.From(first)
	for i, f := range logs {
		end, err := storage.ScanLog(s.fs, f.Path, func(e storage.Entry) error {
			if e.Zxid > last {
				return errEnough
			}
			if e.Zxid >= first {
				s.add(f.Path, e, cuts[e.Zxid-1])
			}
			return nil
		}, nil)
		switch {
		case err == errEnough:
			return nil
		case err != nil:
			return err
		case end.Damage() != nil && i < len(logs)-1 && logs[i+1].Zxid != end.Last+1:
			return end.Damage()
		}
	}
	return nil
}

func (s *survey) add(path string, e storage.Entry, cut bool) {
	if n := len(s.parts); n > 0 {
		p := &s.parts[n-1]
		if e.Zxid <= p.last { // Apache's follower may log transactions twice
			return
		}
		if !cut && e.Zxid == p.last+1 && e.Offset == p.to && path == p.path {
			p.lastAt, p.to, p.last = e.Offset, e.End(), e.Zxid
			return
		}
	}
	s.parts = append(s.parts, part{path: path, from: e.Offset, lastAt: e.Offset, to: e.End(), first: e.Zxid, last: e.Zxid})
}

// latest returns the last zxid up to z at which a part ends or a snapshot begins, or none.
func (s *survey) latest(z proto.Zxid) proto.Zxid {
	found := none
	for _, p := range s.parts {
		if p.last <= z {
			found = p.last
		}
	}
	for _, f := range s.snapshots {
		if f.Zxid <= z {
			found = max(found, f.Zxid)
		}
	}
	return found
}

// leadingTo returns the parts that lead to z without a gap, and the zxid that they follow. If z is committed,
// so are they. What comes before a gap may not be: a member that gets a snapshot from its leader can keep proposals.
func (s *survey) leadingTo(z proto.Zxid) (parts []part, after proto.Zxid) {
	for _, p := range slices.Backward(s.parts) {
		if p.last != z || s.isRestoredAt(z) {
			break
		}
		parts, z = append(parts, p), p.first-1
		// An epoch follows whatever is last before it. Before the oldest snapshot, a purge may have removed that.
		if before := s.latest(z); z.Counter() == 0 && before >= s.snapshots[0].Zxid {
			z = before
		}
	}
	slices.Reverse(parts)
	return parts, z
}

// isRestoredAt reports whether the snapshot z is that of a restore. A log that leads to it has the replaced
// data. The lineage file alone does not tell, since it outlives a removal of version-2/*.
func (s *survey) isRestoredAt(z proto.Zxid) bool {
	hasSnapshot := slices.ContainsFunc(s.snapshots, func(f storage.File) bool { return f.Zxid == z })
	return hasSnapshot && slices.Contains(s.restored, z)
}

// hasLogged reports whether the server got from one snapshot to the next by writes. A restore names its snapshot
// above all changes in it. The first snapshot with data in an epoch proves nothing: it may be a copy, or a leader's.
func (s *survey) hasLogged() bool {
	for i, f := range s.snapshots[1:] {
		if before := s.snapshots[i].Zxid; before.Counter() == 0 || before.Epoch() != f.Zxid.Epoch() || before == f.Zxid {
			continue
		}
		if facts, err := storage.CheckSnapshot(s.fs, f); err == nil && facts.Changed >= f.Zxid {
			return true
		}
	}
	return false
}
