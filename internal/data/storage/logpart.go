// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"bytes"
	"io"

	"paddock/proto"
)

// End returns the offset after the entry.
func (e Entry) End() int64 { return e.Offset + int64(entryHead+len(e.Payload)+entryTail) }

// LogPart returns the content of a log that has the entries of another between two offsets, and its size.
func LogPart(log io.ReaderAt, from, to int64) (io.Reader, int64) {
	return io.MultiReader(bytes.NewReader(logHeader), io.NewSectionReader(log, from, to-from)), logHeaderSize + to - from
}

// TxnAt decodes the entry that a scan has found between two offsets of a log.
func TxnAt(log io.ReaderAt, from, to int64) (proto.Txn, error) {
	payload := make([]byte, to-from-entryHead-entryTail)
	if _, err := log.ReadAt(payload, from+entryHead); err != nil {
		return proto.Txn{}, err
	}
	return proto.DecodeTxn(payload)
}
