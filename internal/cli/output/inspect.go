// SPDX-License-Identifier: Apache-2.0

package output

import (
	"errors"
	"fmt"
	"io/fs"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/internal/ops/history/inspect"
	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// ErrDamaged means that a check has done its work, and has printed damage.
var ErrDamaged = errors.New("the files are corrupt")

// AdviseOnKind replaces the advice to repair or wipe if a file has the wrong magic number.
// Most often the file is intact, and the command is the wrong one.
func AdviseOnKind(err error) error {
	e, ok := errors.AsType[*storage.CorruptError](err)
	switch {
	case !ok || e.Magic == "":
		return err
	case e.IsSnapshot():
		return fmt.Errorf("%s is a snapshot, not a transaction log: use paddock snapshot print", e.File)
	case e.IsLog():
		return fmt.Errorf("%s is a transaction log, not a snapshot: use paddock log print", e.File)
	}
	e.Hint = "it may be another kind of file: paddock log reads logs, and paddock snapshot reads snapshots"
	return e // the text of a wrapper has the old advice
}

// Op prints the fields in first, and then an operation of a log.
func (r *Records) Op(op inspect.Op, first ...any) error {
	t := op.Txn
	fields := append(first, "zxid", t.Zxid.String(), "time", past.Stamp(t.Time), "session", sessionField(t.Session), "cxid", t.Cxid)
	if op.Index >= 0 {
		fields = append(fields, "multi", op.Index, "failed", op.Failed)
	}
	fields = append(fields, "type", op.Type.String())
	c, ok := change.Of(op.Body, t.Session)
	if ok {
		fields = append(fields, "path", c.Path)
	}
	if c.Op == change.Create || c.Op == change.SetACL {
		fields = append(fields, "acl", aclEntries(c.ACL))
	}
	switch b := op.Body.(type) {
	case *proto.CreateTxn:
		fields = append(fields, "ephemeral", b.Ephemeral)
	case *proto.CreateTTLTxn:
		fields = append(fields, "ttl", b.TTL)
	case *proto.SetDataTxn:
		fields = append(fields, "version", b.Version)
	case *proto.SetACLTxn:
		fields = append(fields, "aversion", b.Version)
	case *proto.CheckTxn:
		fields = append(fields, "path", b.Path, "version", b.Version)
	case *proto.CreateSessionTxn:
		fields = append(fields, "timeout", b.TimeOut)
	case *proto.CloseSessionTxn:
		fields = append(fields, "paths", append([]string{}, b.Paths...))
	case *proto.ErrorTxn:
		fields = append(fields, "code", int32(b.Err), "error", b.Err.Error())
	}
	if c.Op == change.Create || c.Op == change.SetData {
		fields = r.withData(fields, "data", c.Data)
	}
	return r.print(fields...)
}

// Ops prints the two sides of a transaction that differs.
func (r *Records) Ops(left, right []inspect.Op) (err error) {
	for _, op := range left {
		err = r.Op(op, "side", "left")
	}
	for _, op := range right {
		err = r.Op(op, "side", "right")
	}
	return err
}

// Item prints the fields in first, and then a znode or a session. It prints nothing for the zero Item.
func (r *Records) Item(item inspect.Item, first ...any) error {
	if s := item.Session; s != nil {
		return r.print(append(first, "type", "session", "session", sessionField(s.ID), "timeout", s.Timeout, "ephemerals", s.Ephemerals)...)
	} else if item.Znode != nil {
		return r.znode(item.Znode, append(first, "type", "znode")...)
	}
	return nil
}

// Items prints the two sides of a znode or a session that differs.
func (r *Records) Items(left, right inspect.Item) error {
	if err := r.Item(left, "side", "left"); err != nil {
		return err
	}
	return r.Item(right, "side", "right")
}

// Tally prints the last line of a comparison, unless that has failed with err.
func (r *Records) Tally(n inspect.Tally, err error) error {
	if err != nil {
		return err
	}
	return r.comparison(n.Different, "type", "summary", "same", n.Same)
}

func (r *Records) comparison(different int, first ...any) error {
	if err := r.print(append(first, "different", different)...); err != nil || different == 0 {
		return err
	}
	return ErrDifferent
}

// LogCheck prints the result of checking a log.
func (r *Records) LogCheck(c storage.LogCheck) error {
	fields := []any{"file", c.Path, "transactions", c.Entries}
	if c.Entries > 0 {
		fields = append(fields, "first", c.First.String(), "last", c.Last.String())
	}
	if c.Torn != "" {
		fields = append(fields, "torn", c.Torn)
	}
	if c.Gap != "" {
		fields = append(fields, "gap", c.Gap)
	}
	return r.verdict(c.Err, fields)
}

// TreeCheck prints the result of checking a snapshot or a directory.
func (r *Records) TreeCheck(c inspect.TreeCheck) error {
	fields := []any{"file", c.Name}
	if c.IsDir {
		fields[0] = "directory"
	}
	if s := c.Summary; s != nil {
		fields = withSummary(*s, append(fields, "zxid", s.Zxid.String())...)
	}
	return r.verdict(c.Err, fields)
}

// verdict prints the result of a check, and returns ErrDamaged if there is a problem.
func (r *Records) verdict(problem error, fields []any) error {
	if problem == nil {
		return r.print(append([]any{"status", "ok"}, fields...)...)
	}
	if _, unreadable := errors.AsType[*fs.PathError](problem); unreadable {
		return problem
	}
	r.print(append(append([]any{"status", "damaged"}, fields...), "error", AdviseOnKind(problem).Error())...)
	return ErrDamaged
}

// LogCopy prints the repairs of a log, and then the new file unless the copy has failed with err.
func (r *Records) LogCopy(file string, c inspect.Copy, err error) error {
	for _, fix := range c.Repairs {
		if fix.Reason == "" {
			r.print("repair", fix.Kind, "offset", fix.Offset, "zxid", fix.Zxid.String())
		} else {
			r.print("repair", fix.Kind, "offset", fix.Offset, "reason", fix.Reason)
		}
	}
	if err != nil {
		return err
	}
	return r.print("file", file, "transactions", c.Transactions, "last", c.Last.String())
}

// Rebuilt prints the summary of a new data directory.
func (r *Records) Rebuilt(dir string, s past.Summary) error {
	return r.print(withSummary(s, "directory", dir, "zxid", s.Zxid.String())...)
}

func withSummary(s past.Summary, first ...any) []any {
	return append(first, "znodes", s.Znodes, "sessions", s.Sessions, "digest", fmt.Sprintf("%#x", s.Digest))
}
