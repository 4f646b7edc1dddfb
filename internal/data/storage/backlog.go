// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"encoding/binary"

	"paddock/proto"
)

// A Backlog measures a part of the log by what its replay takes.
type Backlog struct {
	Txns int64
	// Steps counts each operation of a multi, and each znode that the end of a session
	// deletes. Any other transaction is one step.
	Steps int64
	Bytes int64
}

// count adds one encoded transaction.
func (b *Backlog) count(payload []byte) {
	b.add(Backlog{1, steps(payload), int64(entryHead + len(payload) + entryTail)})
}

func (b *Backlog) add(more Backlog) {
	b.Txns += more.Txns
	b.Steps += more.Steps
	b.Bytes += more.Bytes
}

// steps reads the length of the list that the body of a multi or a closeSession begins with. A
// closeSession without a list has the version of its digest there, which is small.
func steps(payload []byte) int64 {
	if len(payload) >= txnHeaderSize+4 {
		switch proto.OpCode(binary.BigEndian.Uint32(payload[txnHeaderSize-4:])) {
		case proto.OpMulti, proto.OpCloseSession:
			return max(1, int64(int32(binary.BigEndian.Uint32(payload[txnHeaderSize:]))))
		}
	}
	return 1
}
