// SPDX-License-Identifier: Apache-2.0

package search

import (
	"encoding/binary"
	"fmt"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/internal/data/lineage"
	"paddock/proto"
)

// A txn is a transaction, and stands for the history that ends with it. Equal histories are one pointer.
type txn struct {
	origin
	id    int
	depth int
	data  []byte // its header, which has the id as its time

	// eldest is the transaction that created the oldest znode: the first one, or with Bound.Churn the last one.
	eldest lineage.Txn
}

// origin is what tells a transaction from all others.
type origin struct {
	parent *txn
	zxid   proto.Zxid
	writer int64          // its sid; negative for a single server
	config *quorum.Config // of a reconfig
}

// histories has all transactions of one search.
type histories struct {
	empty    *txn
	byOrigin map[origin]*txn
	byID     []*txn
	churn    bool // see Bound.Churn
}

func newHistories(churn bool) *histories {
	empty := new(txn)
	return &histories{empty: empty, byOrigin: map[origin]*txn{}, byID: []*txn{empty}, churn: churn}
}

// The places of the fields in a transaction's header.
const (
	zxidAt = 12
	timeAt = 20
	typeAt = 28
)

func (h *histories) txn(o origin) *txn {
	if t := h.byOrigin[o]; t != nil {
		return t
	}
	t := &txn{origin: o, id: len(h.byID), depth: o.parent.depth + 1, data: make([]byte, lineage.HeaderBytes)}
	binary.BigEndian.PutUint64(t.data[zxidAt:], uint64(o.zxid))
	binary.BigEndian.PutUint64(t.data[timeAt:], uint64(t.id))
	binary.BigEndian.PutUint32(t.data[typeAt:], uint32(proto.OpSetData))
	t.eldest = o.parent.eldest
	if t.depth == 1 || h.churn {
		t.eldest = lineage.Txn{Zxid: t.zxid, Time: int64(t.id)}
	}
	h.byOrigin[o] = t
	h.byID = append(h.byID, t)
	return t
}

func (h *histories) of(e zab.Entry) *txn { return h.byID[binary.BigEndian.Uint64(e.Data[timeAt:])] }

func (t *txn) entry() zab.Entry { return zab.Entry{Zxid: t.zxid, Data: t.data, Config: t.config} }

// at returns the part of the history that has at most that many transactions.
func (t *txn) at(depth int) *txn {
	for t.depth > depth {
		t = t.parent
	}
	return t
}

// upTo returns the part of the history that ends at z or before.
func (t *txn) upTo(z proto.Zxid) *txn {
	for t.depth > 0 && t.zxid > z {
		t = t.parent
	}
	return t
}

// has reports whether o is a part of t's history.
func (t *txn) has(o *txn) bool { return t.at(o.depth) == o }

// beyond returns the transactions of t's history that o's lacks.
func (t *txn) beyond(o *txn) (extra []*txn) {
	for ; !o.has(t); t = t.parent {
		extra = append(extra, t)
	}
	return extra
}

// strangerShift places plan.stranger in the writer of a transaction.
const strangerShift = 8

// isStrangers reports whether another ensemble has written the transaction.
func (t *txn) isStrangers() bool { return t.writer>>strangerShift > 0 }

func (t *txn) digest() uint64 { return uint64(t.id) }

func (t *txn) String() string {
	if t.depth == 0 {
		return ""
	}
	return fmt.Sprintf("%s %x:%x#%d", t.parent, t.zxid.Epoch(), t.zxid.Counter(), t.id)
}
