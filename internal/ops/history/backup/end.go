// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/provenance"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// ErrOtherHistory means that a server's files do not continue the backup.
var ErrOtherHistory = errors.New("the server's transaction history does not match this backup")

// ErrGap means that no logs lead from the end of the backup to the end of the server's data.
var ErrGap = errors.New("the transaction logs have a gap since the last backup")

func otherHistory(format string, args ...any) error {
	return fmt.Errorf("%w: %s (if the server was restored or wiped, back up into a new directory)",
		ErrOtherHistory, fmt.Sprintf(format, args...))
}

// refusal returns why a run must not add to a backup of which it has found this, or nil.
func refusal(found evidence.Finding, use evidence.Use) error {
	switch found.For(use) {
	case evidence.Wait:
		return fmt.Errorf("%w: %s", ErrLags, found.Reason)
	case evidence.Refuse:
		return otherHistory("%s", found.Reason)
	}
	return nil
}

// An end describes how far a backup reaches.
type end struct {
	zxid     proto.Zxid // none if the backup is empty
	marks    marks      // nil if they are unknown, as for an archive
	lineage  evidence.Lineage
	logBytes int64 // after its newest snapshot
}

// endOf returns the end of the backup with the manifest m, which is nil if it is empty.
func endOf(m *manifest.Manifest) end {
	if m == nil {
		return end{zxid: none}
	}
	e := end{zxid: proto.Zxid(m.Last), marks: marks{}, lineage: provenance.LineageOfBackup(m)}
	base := manifest.Zxid(none)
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

// beside returns the evidence that takes no reading, for a server with this lineage whose data ends at last.
func (e end) beside(server evidence.Lineage, last proto.Zxid) evidence.Evidence {
	facts := evidence.Evidence{Files: e.lineage, Server: server}
	if last < e.zxid {
		facts.Behind = fmt.Sprintf("the backup ends at %s, and the server at %s", e.zxid, last)
	}
	return facts
}

// collect is like beside, and adds whether the server's files s pass through the end of the backup.
// The zxid alone does not tell, since a server that was emptied uses it again.
func (e end) collect(s *survey, last proto.Zxid) (evidence.Evidence, error) {
	facts := e.beside(s.lineage, last)
	if e.zxid == none || last < e.zxid || s.latest(e.zxid) != e.zxid {
		return facts, nil
	}
	if e.marks == nil { // the user has named the zxid
		facts.Continued = true
		return facts, nil
	}
	theirs, err := s.marksAt(e.zxid)
	if err != nil {
		return facts, err
	}
	if e.marks.isRestoreOtherThan(theirs) || theirs.isRestoreOtherThan(e.marks) {
		facts.Conflict = fmt.Sprintf("only one of them comes from the restore at %s", e.zxid)
		return facts, nil
	}
	for _, kind := range []string{"transactions", "digests", "znodes"} {
		if e.marks[kind] == "" || theirs[kind] == "" {
			continue
		}
		facts.Continued = e.marks[kind] == theirs[kind]
		if !facts.Continued {
			facts.Conflict = fmt.Sprintf("their %s differ at %s", kind, e.zxid)
		}
		break
	}
	return facts, nil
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

// isRestoreOtherThan reports whether m ends in a restore that other lacks. Equal trees do not show that: the original
// can open a session with the zxid of a restore, and each other restore of the same data takes that zxid too.
func (m marks) isRestoreOtherThan(other marks) bool {
	if m["restore"] == "" {
		return false
	}
	return other["transactions"] != "" || other["restore"] != "" && other["restore"] != m["restore"]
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
	if s.isRestoredAt(z) && z != 0 && m["transactions"] == "" {
		// Members get the snapshot at different times, but share the lineage that it begins.
		written := strconv.FormatInt(s.written(s.snapshots[i].Path).UnixMilli(), 10)
		m["restore"] = cmp.Or(s.lineage.ID, written)
	}
	// Apache's server writes the zxid 0 for no digest.
	if d := facts.Digest; d != nil && d.Version == proto.DigestVersion && d.Zxid == z && z != 0 {
		m["digests"] = fmt.Sprint(d.Tree)
	}
	return nil
}
