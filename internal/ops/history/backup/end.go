// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// ErrOtherHistory means that a server's files do not continue the backup.
var ErrOtherHistory = errors.New("the server's history does not continue this backup")

func otherHistory(format string, args ...any) error {
	return fmt.Errorf("%w: %s (if the server was restored or emptied, back up into a new directory)",
		ErrOtherHistory, fmt.Sprintf(format, args...))
}

// An end describes how far a backup reaches.
type end struct {
	zxid     proto.Zxid // none if the backup is empty
	marks    marks      // nil if they are unknown
	logBytes int64      // after its newest snapshot

	open func() (*past.Files, error) // returns its files; nil if they are out of reach
}

// endOf returns the end of the backup with the manifest m, which is nil if it is empty.
func endOf(m *manifest.Manifest, open func() (*past.Files, error)) end {
	if m == nil {
		return end{zxid: none}
	}
	e, base := end{zxid: proto.Zxid(m.Last), marks: marks{}, open: open}, manifest.Zxid(none)
	maps.Copy(e.marks, m.Marks)
	for _, f := range m.Files {
		if !f.IsLog() {
			base = max(base, f.First)
		}
	}
	for _, f := range m.Files {
		if f.First > base {
			e.logBytes += f.Size
		}
	}
	return e
}

// isIn reports whether the server's files s are known to pass through the end of the backup. The zxid alone
// does not tell, since a server that was emptied uses it again. The error says that they are known not to.
func (e end) isIn(s *survey) (bool, error) {
	if e.zxid == none || s.latest(e.zxid) != e.zxid {
		// A lineage that began with data may continue the backup, so then checkAcrossGap decides.
		mayContinue := s.lineage.Origin.Kind != lineage.Empty
		if ours, theirs := e.marks[manifest.LineageMark], s.lineage.ID; ours != "" && theirs != "" && ours != theirs && !mayContinue {
			return false, otherHistory("the backup is of the ensemble with the lineage %s, and the server has %s", ours, theirs)
		}
		return false, nil
	}
	if e.marks == nil {
		return true, nil
	}
	theirs, err := s.marksAt(e.zxid)
	if err != nil {
		return false, err
	}
	for _, kind := range []string{"transactions", "digests", "znodes"} {
		switch a, b := e.marks[kind], theirs[kind]; {
		case a == "" || b == "":
		case a == b:
			return true, nil
		default:
			return false, otherHistory("their %s differ at %s", kind, e.zxid)
		}
	}
	return false, nil
}

// sharesLineage reports whether the server's files s are known to be of the backup's ensemble.
func (e end) sharesLineage(s *survey) bool {
	return s.lineage.ID != "" && s.lineage.ID == e.marks[manifest.LineageMark]
}

// marks tell histories apart at one zxid. Which kinds there are depends on the files. Manifests store them.
type marks map[string]string

// loggedAt returns the time of the transaction, or zero if no log had it.
func (m marks) loggedAt() time.Time {
	var session, cxid, ms int64
	if _, err := fmt.Sscan(m["transactions"], &session, &cxid, &ms); err != nil {
		return time.Time{}
	}
	return time.UnixMilli(ms)
}

func (s *survey) marksAt(z proto.Zxid) (marks, error) {
	m := marks{}
	if err := m.readLog(s, z); err != nil || m["digests"] != "" {
		return m, err
	}
	err := m.readSnapshot(s, z)
	if _, damaged := errors.AsType[*storage.CorruptError](err); damaged && len(m) > 0 {
		err = nil // the log makes up for it
	}
	return m, err
}

func (m marks) readLog(s *survey, z proto.Zxid) error {
	i := slices.IndexFunc(s.parts, func(p part) bool { return p.last == z })
	if i < 0 {
		return nil
	}
	p := s.parts[i]
	f, err := vfs.Open(s.fs, p.path)
	if err != nil {
		return err
	}
	defer f.Close()
	t, err := storage.TxnAt(f, p.lastAt, p.to)
	m["transactions"] = fmt.Sprintf("%d %d %d %d", t.Session, t.Cxid, t.Time, t.Type) // the body of a failed one may differ between members
	if t.Digest.Version == proto.DigestVersion {
		m["digests"] = fmt.Sprint(t.Digest.Tree)
	}
	return err
}

func (m marks) readSnapshot(s *survey, z proto.Zxid) error {
	i := slices.IndexFunc(s.snapshots, func(f storage.File) bool { return f.Zxid == z && f.Usable })
	if i < 0 {
		return nil
	}
	facts, err := storage.CheckSnapshot(s.fs, s.snapshots[i])
	if err != nil {
		return err
	}
	m["znodes"] = fmt.Sprint(facts.Sum)
	// Apache's server writes the zxid 0 for no digest.
	if d := facts.Digest; d != nil && d.Version == proto.DigestVersion && d.Zxid == z && z != 0 {
		m["digests"] = fmt.Sprint(d.Tree)
	}
	return nil
}
