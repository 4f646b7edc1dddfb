// SPDX-License-Identifier: Apache-2.0

package provenance

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"paddock/internal/data/storage"
	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// A search looks for a server's evidence in files. It reads the newest files first, and no more than it needs.
type search struct {
	ctx             context.Context
	files           *past.Files
	fs              vfs.FS
	source          *storage.Source
	snapshots, logs []storage.File // ascending
	session         int64

	end        proto.Zxid           // the last transaction of the files
	wanted     map[Txn]bool         // the sample; true once the files have shown that transaction
	times      map[proto.Zxid]int64 // of the sample's transactions
	unreadable bool                 // so a znode that was not found may still be there

	sessionLogged bool
	common        bool
	contradicted  []Txn // of the sample; a log has another transaction at their zxids
}

func newSearch(ctx context.Context, files *past.Files, session proto.SessionID) (*search, error) {
	s := &search{ctx: ctx, files: files, session: int64(session)}
	s.fs = vfs.Counted(ctx, cmp.Or(files.Disk, vfs.OS), func(int64) {})
	source, err := storage.OpenSource(s.fs, files.DataDir, files.LogDir)
	if err != nil {
		return nil, err
	}
	snapshots, err := source.Snapshots()
	if err != nil {
		return nil, err
	}
	s.source = source
	s.snapshots = slices.DeleteFunc(snapshots, func(f storage.File) bool { return !f.Usable })
	s.logs, err = s.source.Logs()
	return s, err
}

// collect looks for the caller's session, and then for a sample of the server's znodes.
func (s *search) collect(server Server) (evidence.Evidence, error) {
	// This comes before the sample, so that the server cannot be behind its own files.
	s.readEnd()
	if s.sessionLogged {
		return evidence.Evidence{Continued: true}, nil
	}
	sample, err := server.sampleAfter(s.ctx, s.end)
	if err != nil {
		return evidence.Evidence{}, err
	}
	s.lookFor(sample)
	e := evidence.Evidence{Continued: s.sessionLogged, Common: s.common, Conflict: s.conflict(sample)}
	if s.end > sample.Zxid {
		e.Behind = fmt.Sprintf("the data files end at zxid %s, but the server is only at %s", s.end, sample.Zxid)
	}
	return e, s.ctx.Err()
}

// readEnd finds the last transaction. A session that is new is in the same log.
func (s *search) readEnd() {
	if n := len(s.snapshots); n > 0 {
		s.end = s.snapshots[n-1].Zxid
	}
	if n := len(s.logs); n > 0 {
		s.readLog(s.logs[n-1], func(e storage.Entry) { s.end = max(s.end, e.Zxid) })
	}
}

// lookFor reads the logs that have the zxids of the sample, and then snapshots until no znode is missing or contradicted.
func (s *search) lookFor(sample Sample) {
	s.wanted, s.times = map[Txn]bool{}, map[proto.Zxid]int64{}
	for _, t := range slices.Concat(sample.Created, sample.Changed) {
		s.wanted[t], s.times[t.Zxid] = false, t.Time
	}
	next := s.end + 1
	for i, f := range slices.Backward(s.logs) {
		// The log before the last may have the session: a snapshot has just begun a new log.
		mayHaveSession := s.session != 0 && i == len(s.logs)-2
		if !s.sessionLogged && (mayHaveSession || s.wantsBetween(f.Zxid, next)) {
			s.readLog(f, s.compareEntry)
		}
		next = f.Zxid
	}
	for _, f := range slices.Backward(s.snapshots) {
		_, lacks := s.missing(sample)
		_, contradicts := s.contradiction()
		if s.sessionLogged || (!lacks && !contradicts) {
			return
		}
		_, err := storage.ReadSnapshot(s.fs, f.Path, storage.AnyLength, s)
		s.unreadable = s.unreadable || err != nil
	}
}

// These methods make a search a storage.TreeSink, which notes the creation and the last change of each znode.

func (*search) LoadSession(int64, int32)   {}
func (*search) LoadACL(int64, []proto.ACL) {}

func (s *search) LoadNode(_, _ []byte, _ int64, st *proto.StatPersisted) error {
	s.note(Txn{Zxid: st.Czxid, Time: st.Ctime})
	s.note(Txn{Zxid: st.Mzxid, Time: st.Mtime})
	return nil
}

func (s *search) wantsBetween(first, next proto.Zxid) bool {
	for z := range s.times {
		if first <= z && z < next {
			return true
		}
	}
	return false
}

var errEnough = errors.New("enough")

// readLog calls each for the entries of a log, up to the first of the session.
func (s *search) readLog(f storage.File, each func(storage.Entry)) {
	_, err := storage.ScanLog(s.fs, f.Path, func(e storage.Entry) error {
		if _, ok := timeOf(e); !ok {
			return nil
		}
		if s.session != 0 && s.session == int64(binary.BigEndian.Uint64(e.Payload)) {
			s.sessionLogged = true
			return errEnough
		}
		each(e)
		return nil
	}, nil)
	s.unreadable = s.unreadable || (err != nil && err != errEnough)
}

func (s *search) compareEntry(e storage.Entry) {
	when, wanted := s.times[e.Zxid]
	if !wanted {
		return
	}
	logged, _ := timeOf(e)
	s.note(Txn{Zxid: e.Zxid, Time: logged})
	if logged != when {
		s.contradicted = append(s.contradicted, Txn{Zxid: e.Zxid, Time: when})
	}
}

func (s *search) note(t Txn) {
	if _, wanted := s.wanted[t]; wanted {
		s.wanted[t], s.common = true, true
	}
}

// missing returns the creation of a znode that the files have not shown, though they reach beyond it.
// The server still has that znode, so the files of its ensemble have it too.
func (s *search) missing(sample Sample) (Txn, bool) {
	for _, t := range sample.Created {
		if t.Zxid <= s.end && !s.wanted[t] {
			return t, true
		}
	}
	return Txn{}, false
}

// contradiction returns a transaction of the server in whose place the files have only another. After a restore from
// another ensemble they have both: the old logs stay, and the restored znodes bring the same zxids along.
func (s *search) contradiction() (Txn, bool) {
	for _, t := range s.contradicted {
		if !s.wanted[t] {
			return t, true
		}
	}
	return Txn{}, false
}

// conflict says why the files are no earlier state of the server, or returns "".
func (s *search) conflict(sample Sample) string {
	created, lacks := s.missing(sample)
	contradicted, contradicts := s.contradiction()
	switch {
	case lacks && !s.unreadable && len(s.snapshots) > 0:
		return fmt.Sprintf("the server has a znode created at zxid %s (%s), "+
			"but the data files have no record of that transaction", created.Zxid, past.Stamp(created.Time))
	case contradicts:
		return fmt.Sprintf("the data files and the server have different transactions at zxid %s", contradicted.Zxid)
	}
	return ""
}

// lineage returns that of a member's files or of a backup.
func (s *search) lineage() evidence.Lineage {
	if l := LineageOfFiles(s.source); l.ID != "" {
		return l
	}
	report, err := s.files.Check(s.ctx)
	if err != nil {
		return evidence.Lineage{}
	}
	return LineageOfBackup(report.Manifest)
}
