// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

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
			logDifference(srv, t.Zxid, got, t.Digest.Tree)
		}
		d.differs = true
	}
}

func logDifference(srv *shared, z proto.Zxid, got, want uint64) {
	srv.opt.Logger.Error(fmt.Sprintf("the tree differs from the leader's: after transaction %s its digest is %#x, the leader's was %#x", z, got, want))
}

// match is the outcome of the last comparison, whether excused or not: see match.go.
type match struct {
	guard, wrong, leads atomic.Bool
	expected            atomic.Pointer[Digest]

	// The applier owns these.
	last    Digest     // of the tree
	at      proto.Zxid // of the last comparison
	vouched bool       // the tree was compared with the leader's when the role began

	mu    sync.Mutex
	shown Digest // last, for other goroutines
	exact bool
}

const whyDiffers = "the server's tree differs from the leader's"

// applied is called after t is applied.
func (m *match) applied(got uint64, t *proto.Txn) {
	m.last.Zxid = t.Zxid
	if t.Type == proto.OpError {
		// A failed request has no digest, so the followers compare nothing. If the leader's next proof
		// had a newer digest than they have seen, they would seem to confirm a tree that went wrong since.
		return
	}
	m.last.Tree = got
	if t.Digest.Version != proto.DigestVersion {
		return
	}
	m.at = t.Zxid
	if wrong := got != t.Digest.Tree; wrong != m.wrong.Load() {
		m.wrong.Store(wrong)
	}
}

func (m *match) shut() bool { return m.wrong.Load() && m.guard.Load() && !m.leads.Load() }

// publish takes the last zxid of which the tree shows a part.
func (m *match) publish(shows proto.Zxid) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.shown, m.exact = m.last, shows <= m.last.Zxid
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
