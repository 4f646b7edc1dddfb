// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// ReadLogs calls each for the operations that pass the filter, in order.
func ReadLogs(ctx context.Context, files *past.Files, f *Filter, each func(Op) error) error {
	found := false
	err := f.readLogs(ctx, files, func(txn *proto.Txn) error {
		for _, op := range f.ops(txn) {
			found = true
			if err := each(op); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil && !found {
		f.warnOfPath(files)
	}
	return err
}

var errStop = errors.New("no more transactions are needed")

// readLogs passes transactions to each until it returns an error or errStop. It skips the
// files outside the filter's zxids.
func (f *Filter) readLogs(ctx context.Context, files *past.Files, each func(*proto.Txn) error) error {
	src, err := files.Source(ctx)
	if err != nil {
		return err
	}
	logs, err := src.Logs()
	if err != nil {
		return err
	}
	if len(logs) == 0 {
		return noLogs(files)
	}
	first, last := f.Zxids()
	first2, last2 := f.zxids.Zxids()
	begun := false
	for _, log := range (storage.Plan{Logs: logs}).From(max(first, first2)) {
		switch err := readLog(ctx, files, log.Path, min(last, last2), each); {
		case err == nil:
			begun = true
		case err == errStop:
			return nil
		case begun || !src.Purged(log, err): // a purge of the first logs leaves no hole in the output
			return err
		}
	}
	return nil
}

func readLog(ctx context.Context, files *past.Files, path string, last proto.Zxid, each func(*proto.Txn) error) error {
	end, err := storage.ScanLog(files.FS(ctx), path, func(e storage.Entry) error {
		txn, err := decode(path, e)
		if err = cmp.Or(ctx.Err(), err); err == nil {
			err = each(&txn)
		}
		if err == nil && e.Zxid >= last {
			return errStop
		}
		return err
	}, nil)
	if end.Torn != "" {
		files.Warnf("%s has a torn tail at offset %d: %s", path, end.Offset, end.Torn)
	}
	return err
}

func decode(path string, e storage.Entry) (proto.Txn, error) {
	txn, err := e.Txn()
	if err != nil {
		return txn, &storage.CorruptError{File: path, Offset: e.Offset, What: "transaction " + e.Zxid.String(), Err: err}
	}
	return txn, nil
}

func noLogs(files *past.Files) error {
	return fmt.Errorf("%s has no logs (if they are elsewhere, write DATADIR,DATALOGDIR)", files)
}

// A Tally counts the records of a comparison.
type Tally struct{ Same, Different int }

// CompareLogs calls differ with the operations of each transaction in which the logs differ.
// With overlap, it compares only the range of zxids that both have.
func CompareLogs(ctx context.Context, a, b *past.Files, f *Filter, overlap bool, differ func(a, b []Op) error) (n Tally, err error) {
	left, right := f.cursor(ctx, a), f.cursor(ctx, b)
	defer left.stop()
	defer right.stop()
	for err == nil && left.err == nil && right.err == nil && (left.txn != nil || right.txn != nil) {
		z := min(left.zxid(), right.zxid())
		x, y := left.at(z), right.at(z)
		switch xs, ys := f.ops(x), f.ops(y); {
		case overlap && !(left.spans(z) && right.spans(z)), xs == nil && ys == nil:
		case x != nil && y != nil && sameTxn(*x, *y):
			n.Same++
		default:
			n.Different++
			err = differ(xs, ys)
		}
		left.pass(z)
		right.pass(z)
	}
	if err = errors.Join(err, left.err, right.err); err == nil && overlap && n == (Tally{}) {
		err = errors.New("the two sets of logs have no transactions in common")
	}
	if err == nil && n == (Tally{}) {
		f.warnOfPath(a)
	}
	return n, err
}

// sameTxn compares digests only if both have one: a member may log a transaction without it.
func sameTxn(a, b proto.Txn) bool {
	if a.Digest.Version != b.Digest.Version {
		a.Digest = b.Digest
	}
	return bytes.Equal(a.Append(nil), b.Append(nil))
}

// A cursor is a position in the logs of a source.
type cursor struct {
	txn   *proto.Txn // nil at the end
	first proto.Zxid
	err   error
	next  func() (*proto.Txn, bool)
	stop  func()
}

func (f *Filter) cursor(ctx context.Context, files *past.Files) *cursor {
	c := new(cursor)
	c.next, c.stop = iter.Pull(func(yield func(*proto.Txn) bool) {
		c.err = f.readLogs(ctx, files, func(txn *proto.Txn) error {
			if !yield(txn) {
				return errStop
			}
			return nil
		})
	})
	c.txn, _ = c.next()
	c.first = c.zxid()
	return c
}

func (c *cursor) zxid() proto.Zxid {
	if c.txn == nil {
		return storage.Latest
	}
	return c.txn.Zxid
}

// at returns the current transaction if its zxid is z.
func (c *cursor) at(z proto.Zxid) *proto.Txn {
	if c.zxid() != z {
		return nil
	}
	return c.txn
}

func (c *cursor) spans(z proto.Zxid) bool { return c.first <= z && c.txn != nil }

// pass moves beyond z, and so beyond transactions that Apache's 3.8 has logged twice.
func (c *cursor) pass(z proto.Zxid) {
	for c.txn != nil && c.txn.Zxid <= z {
		c.txn, _ = c.next()
	}
}
