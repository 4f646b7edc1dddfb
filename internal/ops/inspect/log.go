// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"bytes"
	"errors"
	"fmt"
	"iter"

	"paddock/internal/data/storage"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// PrintLog prints the transactions of each source.
func (t *Tool) PrintLog(sources []string) error {
	for _, name := range sources {
		err := t.readLogs(name, func(txn *proto.Txn) error { return t.printTxn(txn) })
		if err != nil {
			return err
		}
	}
	return nil
}

func (t *Tool) printTxn(txn *proto.Txn, first ...any) error {
	for _, r := range t.txnRecords(txn) {
		if err := t.print(append(first, r...)...); err != nil {
			return err
		}
	}
	return nil
}

var errStop = errors.New("no more transactions are needed")

// readLogs passes transactions to each until it returns an error or errStop. It skips the
// files outside the filter's zxids.
func (t *Tool) readLogs(name string, each func(*proto.Txn) error) error {
	src, err := open(name)
	if err != nil {
		return err
	}
	logs, err := src.Logs()
	if err != nil {
		return err
	}
	if len(logs) == 0 {
		return noLogs(name)
	}
	begun := false
	for _, f := range (storage.Plan{Logs: logs}).From(t.first.value) {
		switch err := t.readLog(f.Path, each); {
		case err == nil:
			begun = true
		case err == errStop:
			return nil
		case begun || !src.Purged(f, err): // a purge of the first logs leaves no hole in the output
			return err
		}
	}
	return nil
}

func (t *Tool) readLog(path string, each func(*proto.Txn) error) error {
	end, err := storage.ScanLog(vfs.OS, path, func(e storage.Entry) error {
		txn, err := decode(path, e)
		if err == nil {
			err = each(&txn)
		}
		if err == nil && e.Zxid >= t.last.orLatest() {
			return errStop
		}
		return err
	}, nil)
	if end.Torn != "" {
		t.warn("%s has a torn tail at offset %d: %s", path, end.Offset, end.Torn)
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

func noLogs(name string) error {
	return fmt.Errorf("%s has no logs (if they are elsewhere, write DATADIR,DATALOGDIR)", name)
}

// CompareLogs prints the transactions in which two sources differ.
func (t *Tool) CompareLogs(sources []string) error {
	left, right := t.cursor(sources[0]), t.cursor(sources[1])
	defer left.stop()
	defer right.stop()
	same, different := 0, 0
	for left.err == nil && right.err == nil && (left.txn != nil || right.txn != nil) {
		z := min(left.zxid(), right.zxid())
		a, b := left.at(z), right.at(z)
		switch {
		case t.Overlap && !(left.spans(z) && right.spans(z)), !t.selects(a) && !t.selects(b):
		case a != nil && b != nil && sameTxn(*a, *b):
			same++
		default:
			different++
			left.report(t, z, "left")
			right.report(t, z, "right")
		}
		left.pass(z)
		right.pass(z)
	}
	if err := errors.Join(left.err, right.err); err != nil {
		return err
	}
	if t.Overlap && same+different == 0 {
		return errors.New("the two have no transactions in common")
	}
	return t.comparison(same, different)
}

func (t *Tool) selects(txn *proto.Txn) bool { return txn != nil && len(t.txnRecords(txn)) > 0 }

// sameTxn compares digests only if both have one: a member may log a transaction without it.
func sameTxn(a, b proto.Txn) bool {
	if a.Digest.Version != b.Digest.Version {
		a.Digest = b.Digest
	}
	return bytes.Equal(a.Append(nil), b.Append(nil))
}

// comparison prints the last line of a comparison.
func (t *Tool) comparison(same, different int) error {
	t.print("type", "summary", "same", same, "different", different)
	if different > 0 {
		return ErrDifferent
	}
	return nil
}

// A cursor is a position in the logs of a source.
type cursor struct {
	txn   *proto.Txn // nil at the end
	first proto.Zxid
	err   error
	next  func() (*proto.Txn, bool)
	stop  func()
}

func (t *Tool) cursor(name string) *cursor {
	c := new(cursor)
	c.next, c.stop = iter.Pull(func(yield func(*proto.Txn) bool) {
		c.err = t.readLogs(name, func(txn *proto.Txn) error {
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

func (c *cursor) report(t *Tool, z proto.Zxid, side string) {
	if txn := c.at(z); txn != nil {
		t.printTxn(txn, "side", side)
	}
}

// pass moves beyond z, and so beyond transactions that Apache's 3.8 has logged twice.
func (c *cursor) pass(z proto.Zxid) {
	for c.txn != nil && c.txn.Zxid <= z {
		c.txn, _ = c.next()
	}
}
