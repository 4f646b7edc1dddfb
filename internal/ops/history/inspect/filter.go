// SPDX-License-Identifier: Apache-2.0

// Package inspect reads, checks, compares and repairs logs and snapshots as they are, damage
// included. It is behind `paddock log` and `paddock snapshot` (docs/recovery/repair.md).
//
// No function changes or locks what it reads, so a server may be running. Chop and repair
// write new files and replace none. A function ends early if its context does.
package inspect

import (
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"paddock/internal/data/change"
	"paddock/internal/data/tree"
	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// A Filter selects transactions or znodes. The zero value selects all. Its Set methods parse flags.
type Filter struct {
	past.Query
	zxids past.Query // a second range, which a record must pass too
}

// SetPath selects a znode and its descendants.
func (f *Filter) SetPath(s string) error {
	if !strings.HasPrefix(s, "/") {
		return errors.New("the path must begin with a slash")
	}
	f.Path = strings.TrimSuffix(path.Clean(s), "/")
	return nil
}

// SetZxids selects one zxid, or a range "FIRST..LAST" that may lack either end.
func (f *Filter) SetZxids(s string) error {
	f.zxids = past.Query{}
	first, last, isRange := strings.Cut(s, "..")
	if !isRange {
		last = first
	}
	for end, text := range map[*past.Moment]string{&f.zxids.Since: first, &f.zxids.Until: last} {
		if text == "" && isRange {
			continue
		}
		z, err := past.ParseZxid(text)
		if err != nil {
			return err
		}
		*end = past.AtZxid(z)
	}
	if first, last := f.zxids.Zxids(); first > last {
		return errors.New("the range ends before it begins")
	}
	return nil
}

// warnOfPath is for a search that has found nothing, perhaps because the path is misspelt.
func (f *Filter) warnOfPath(files *past.Files) {
	if f.Path != "" {
		files.Warnf("nothing at or below %s matches the filters", f.Path)
	}
}

// hasChange applies all filters but the path.
func (f *Filter) hasChange(z proto.Zxid, ms, session int64) bool {
	p := past.Point{Zxid: z, Time: time.UnixMilli(ms)}
	return f.HasSession(session) && f.HasPoint(p) && f.zxids.HasPoint(p)
}

// hasOpenSession is the filter for a snapshot's sessions, which have no path, time or zxid.
func (f *Filter) hasOpenSession(id int64) bool {
	unlimited := func(q past.Query) bool { return q.Path == "" && q.Since.IsLatest() && q.Until.IsLatest() }
	return unlimited(f.Query) && unlimited(f.zxids) && f.HasSession(id)
}

// An Op is a transaction, or one operation of a multi.
type Op struct {
	proto.SubTxn
	Txn    *proto.Txn
	Index  int  // in the multi, or -1
	Failed bool // the multi has changed nothing
}

// ops returns the operations of a transaction that pass the filter. txn may be nil.
func (f *Filter) ops(txn *proto.Txn) (ops []Op) {
	if txn == nil || !f.hasChange(txn.Zxid, txn.Time, txn.Session) {
		return nil
	}
	steps, failed := []proto.SubTxn{{Type: txn.Type, Body: txn.Body}}, false
	multi, _ := txn.Body.(*proto.MultiTxn)
	if multi != nil && len(multi.Ops) > 0 {
		steps, failed = multi.Ops, multi.Failed()
	}
	for i, step := range steps {
		if multi == nil {
			i = -1
		}
		if f.Path == "" || slices.ContainsFunc(paths(step), func(p string) bool { return tree.Contains(f.Path, p) }) {
			ops = append(ops, Op{step, txn, i, failed})
		}
	}
	return ops
}

// paths returns the paths that an operation names.
func paths(op proto.SubTxn) []string {
	switch b := op.Body.(type) {
	case *proto.CheckTxn:
		return []string{b.Path}
	case *proto.CloseSessionTxn:
		return b.Paths
	}
	c, _ := change.Of(op.Body, 0)
	return []string{c.Path} // "" is below no znode
}
