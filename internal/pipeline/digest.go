// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"fmt"
	"slices"
	"sync"

	"paddock/proto"
)

// digestCheck compares the tree with the digests that the leader has predicted
// (docs/protocol/storage.md#tree-digest).
type digestCheck struct {
	excused int  // transactions that may still differ, because the tree was fuzzy
	differs bool // at the last comparison
}

// reset is called for a new tree.
func (d *digestCheck) reset(fuzzy bool) {
	*d = digestCheck{}
	if fuzzy {
		d.excused = 1 << 17
	}
}

// compare is called after t is applied. It logs a difference once, until the digests
// agree again.
func (d *digestCheck) compare(srv *shared, got uint64, t *proto.Txn) {
	switch {
	case t.Digest.Version != proto.DigestVersion:
	case got == t.Digest.Tree:
		*d = digestCheck{}
	case d.excused > 0:
		d.excused--
	default:
		srv.counts.DigestMismatches.Add(1)
		if !d.differs {
			srv.opt.Logger.Error(fmt.Sprintf("the tree differs from the leader's: after transaction %s its digest is %#x, the leader's was %#x", t.Zxid, got, t.Digest.Tree))
		}
		d.differs = true
	}
}

// Digest is the tree's digest after a transaction.
type Digest struct {
	Zxid proto.Zxid
	Tree uint64
}

// Apache's server records at the same zxids, so an operator can compare all members.
const digestEvery, digestsKept = 128, 1024

// digestLog holds the digests for the word hash.
type digestLog struct {
	mu   sync.Mutex
	list []Digest
}

func (l *digestLog) add(d Digest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.list = append(l.list, d); len(l.list) > digestsKept {
		l.list = l.list[1:]
	}
}

func (l *digestLog) clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list = nil
}

func (l *digestLog) all() []Digest {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.list)
}
