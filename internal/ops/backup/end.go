// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"fmt"
	"slices"

	"paddock/internal/data/storage"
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
	files    *survey    // nil if they are elsewhere
	logBytes int64      // after its newest snapshot
}

func (r *run) readEnd(dir string) (end, error) {
	r.Progress.Start("checking the backup", 0, "bytes")
	src, err := storage.OpenSource(r.pace, dir, "")
	if err != nil {
		return end{}, err
	}
	s := &survey{fs: r.pace}
	if s.snapshots, err = src.Snapshots(); err != nil {
		return end{}, err
	}
	logs, err := src.Logs()
	if err != nil || len(logs)+len(s.snapshots) == 0 {
		return end{zxid: none}, err
	}
	e, err := s.checkedEnd(logs)
	if damage, ok := errors.AsType[*storage.CorruptError](err); ok {
		damage.Hint = adviceNewDir
	}
	return e, err
}

const adviceNewDir = "back up into a new directory"

// checkedEnd returns the end of a backup if its logs lead there from its newest snapshot.
// Otherwise nothing that a run adds could be restored.
func (s *survey) checkedEnd(logs []storage.File) (end, error) {
	base := none
	for _, f := range s.snapshots {
		if f.Usable {
			base = f.Zxid
		}
	}
	if base == none {
		return end{}, errors.New("the backup has no whole snapshot: " + adviceNewDir)
	}
	if err := s.scan(logs, base, storage.Latest); err != nil {
		return end{}, err
	}
	e := end{zxid: s.latest(storage.Latest), files: s}
	if _, after := s.leadingTo(e.zxid); after > base {
		return end{}, fmt.Errorf("the backup has lost transactions between %s and %s: %s", base, after+1, adviceNewDir)
	}
	for _, f := range logs {
		if f.Zxid > e.zxid {
			return end{}, fmt.Errorf("%s has no transaction: remove it", f.Path)
		}
		if f.Zxid > base {
			e.logBytes += f.Size
		}
	}
	return e, nil
}

// isIn reports whether the server's files s are known to pass through the end of the backup. The zxid alone
// does not tell, since a server that was emptied uses it again. The error says that they are known not to.
func (e end) isIn(s *survey) (bool, error) {
	if e.zxid == none || s.latest(e.zxid) != e.zxid {
		return false, nil
	}
	if e.files == nil {
		return true, nil
	}
	ours, theirs := marks{}, marks{}
	for _, read := range []func(marks, *survey, proto.Zxid) error{marks.readLog, marks.readSnapshot} {
		if err := errors.Join(read(ours, e.files, e.zxid), read(theirs, s, e.zxid)); err != nil {
			return false, err
		}
		for _, kind := range []string{"transactions", "digests", "znodes"} {
			switch a, b := ours[kind], theirs[kind]; {
			case a == nil || b == nil:
			case a == b:
				return true, nil
			default:
				return false, otherHistory("their %s differ at %s", kind, e.zxid)
			}
		}
	}
	return false, nil
}

// marks tell histories apart at one zxid. Which kinds there are depends on the files.
type marks map[string]any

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
	m["transactions"] = [...]any{t.Session, t.Cxid, t.Time, t.Type} // the body of a failed one may differ between members
	if t.Digest.Version == proto.DigestVersion {
		m["digests"] = t.Digest.Tree
	}
	return err
}

func (m marks) readSnapshot(s *survey, z proto.Zxid) error {
	i := slices.IndexFunc(s.snapshots, func(f storage.File) bool { return f.Zxid == z && f.Usable })
	if i < 0 {
		return nil
	}
	facts, err := readSnapshot(s.fs, s.snapshots[i])
	m["znodes"] = facts.sum
	// Apache's server writes the zxid 0 for no digest.
	if d := facts.Digest; d != nil && d.Version == proto.DigestVersion && d.Zxid == z && z != 0 {
		m["digests"] = d.Tree
	}
	return err
}
