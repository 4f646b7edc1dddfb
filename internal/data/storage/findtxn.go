// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"io/fs"

	"paddock/internal/data/lineage"
	"paddock/proto"
)

// FindTxn returns the logged transaction z. ok is false if the log lacks it. FindTxn reads at most one
// file, and may run concurrently with the Log's goroutine and Purge.
func (s *Store) FindTxn(z proto.Zxid) (t lineage.Txn, ok bool, err error) {
	return findTxn(z, func(each func(Entry) error) error {
		_, err := s.readDurable(z, each)
		return err
	})
}

// FindTxn is like Store.FindTxn.
func (s *Source) FindTxn(z proto.Zxid) (t lineage.Txn, ok bool, err error) {
	return findTxn(z, func(each func(Entry) error) error {
		logs, err := s.Logs()
		if err != nil || len(logs) == 0 {
			return err
		}
		_, err = s.store.readLog(Plan{Logs: logs}.From(z)[0].Path, each)
		return err
	})
}

// findTxn looks for z among the entries that read gives in their order.
func findTxn(z proto.Zxid, read func(each func(Entry) error) error) (t lineage.Txn, ok bool, err error) {
	errReached := errors.New("reached")
	err = read(func(e Entry) error {
		if e.Zxid < z {
			return nil
		}
		if e.Zxid == z {
			t, ok = lineage.TxnOf(z, e.Payload)
		}
		return errReached
	})
	if errors.Is(err, errReached) || errors.Is(err, fs.ErrNotExist) { // a purge may have removed the file
		err = nil
	}
	return t, ok, err
}
