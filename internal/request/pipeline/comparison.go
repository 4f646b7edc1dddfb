// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"paddock/proto"
)

// Comparison compares the tree with the digests that the leader has predicted
// (docs/protocol/storage.md#tree-digest). Any goroutine may call its exported methods.
//
// A learner whose tree is not the leader's serves no clients (docs/internals/consensus.md#digest-mismatches).
// The last comparison counts. While a learner catches up, a fuzzy tree differs for a time, but it is
// exact when the role begins.
type Comparison struct {
	enabled    bool // Options.Digest
	logger     *slog.Logger
	mismatches *atomic.Int64

	guard, leads atomic.Bool
	wrong        atomic.Bool // at the last comparison, whether excused or not
	expected     atomic.Pointer[Digest]

	// The applier owns these.
	last    Digest     // of the tree
	since   proto.Zxid // the tree has been the same since then: later transactions are failed requests
	at      proto.Zxid // of the last comparison
	vouched bool       // the tree was compared with the leader's when the role began
	excused int        // transactions that may still differ without a report, because the tree was fuzzy
	logged  bool       // the difference is in the log

	mu       sync.Mutex
	shown    Digest // last, for other goroutines
	exact    bool   // the tree has no part of a later transaction
	recorded []Digest
	shownAt  proto.Zxid // at, for other goroutines
	differs  bool       // wrong, as it was at shownAt
}

// Digest is the tree's digest after a transaction.
type Digest struct {
	Zxid proto.Zxid
	Tree uint64
}

// Match is how the tree compares with that of the leader of Epoch.
type Match struct {
	Epoch   int64
	Zxid    proto.Zxid // of the last comparison; -1 if nothing of this leader has been compared, and Differs is older
	Differs bool
}

// Changed reports whether m has news since was, apart from the tree's progress.
func (m Match) Changed(was Match) bool {
	return m.Differs != was.Differs || m.Zxid < 0 != (was.Zxid < 0)
}

const (
	// Apache's server records at the same zxids, so an operator can compare all members.
	digestEvery, digestsKept = 128, 1024

	excusedWhenFuzzy = 1 << 17 // transactions

	// proofMark begins the data of a paddock's UPTODATE (docs/protocol/quorum.md#packet-types).
	proofMark = "digest"

	whyDiffers = "the server has a digest mismatch with the leader"
)

func (m *Comparison) init(opt *Options, mismatches *atomic.Int64) {
	m.enabled = opt.Digest
	m.logger = opt.Logger
	m.mismatches = mismatches
}

// Guard sets whether a difference shuts the clients out.
func (m *Comparison) Guard(on bool) { m.guard.Store(on) }

// Distrust makes the tree count as different until a comparison succeeds. Call it before
// Pipeline.StartEnsemble.
func (m *Comparison) Distrust() { m.wrong.Store(true) }

// Shut reports whether clients are refused because the tree differs.
func (m *Comparison) Shut() bool { return m.wrong.Load() && m.guard.Load() && !m.leads.Load() }

// Proof returns the tree's zxid and digest, for a learner's Expect, or nil. It waits for no request.
func (m *Comparison) Proof() []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.enabled || !m.exact {
		return nil
	}
	proof := binary.BigEndian.AppendUint64([]byte(proofMark), uint64(m.shown.Zxid))
	return binary.BigEndian.AppendUint64(proof, m.shown.Tree)
}

// Expect takes the data of an UPTODATE. Pipeline.Learn compares the tree with it, unless the tree has changed since.
// In that case there are transactions to compare with.
func (m *Comparison) Expect(proof []byte) {
	var d *Digest
	if b, ok := bytes.CutPrefix(proof, []byte(proofMark)); ok && len(b) >= 16 {
		d = &Digest{proto.Zxid(binary.BigEndian.Uint64(b)), binary.BigEndian.Uint64(b[8:])}
	}
	m.expected.Store(d)
}

// Recorded returns the latest digests for the word hash, oldest first.
func (m *Comparison) Recorded() []Digest {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.recorded)
}

// Last returns the zxid and the result of the last comparison. The zxid is 0 if there was none.
func (m *Comparison) Last() (at proto.Zxid, differs bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.shownAt, m.differs
}

// reset is called for a new tree. shows is the last zxid of which the tree has a part.
func (m *Comparison) reset(tree Digest, shows proto.Zxid, fuzzy bool) {
	m.last = tree
	m.since = tree.Zxid
	m.at = 0
	m.logged = false
	m.excused = 0
	if fuzzy || shows > tree.Zxid {
		m.excused = excusedWhenFuzzy
	}
	m.publish(shows)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.recorded = nil
}

// publish shows the tree's digest to other goroutines. shows is as for reset.
func (m *Comparison) publish(shows proto.Zxid) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.shown = m.last
	m.exact = shows <= m.last.Zxid
	m.shownAt = m.at
	m.differs = m.wrong.Load()
}

// applied takes the tree's digest after t.
func (m *Comparison) applied(got uint64, t *proto.Txn) {
	hasDigest := t.Digest.Version == proto.DigestVersion
	if hasDigest {
		m.report(got, t)
	}
	if t.Zxid%digestEvery == 0 && m.enabled && m.excused == 0 {
		m.record(Digest{t.Zxid, got})
	}
	m.last.Zxid = t.Zxid
	if t.Type == proto.OpError {
		// A failed request has no digest, so the followers compare nothing. If the leader's next proof
		// had a newer digest than they have seen, they would seem to confirm a tree that went wrong since.
		return
	}
	m.last.Tree = got
	m.since = t.Zxid
	if !hasDigest {
		return
	}
	m.at = t.Zxid
	if wrong := got != t.Digest.Tree; wrong != m.wrong.Load() {
		m.wrong.Store(wrong)
	}
}

// report counts a difference. It logs it once, until the digests agree again.
func (m *Comparison) report(got uint64, t *proto.Txn) {
	switch {
	case got == t.Digest.Tree:
		m.excused = 0
		m.logged = false
	case m.excused > 0:
		m.excused--
	default:
		m.mismatches.Add(1)
		if !m.logged {
			m.logDifference(t.Zxid, got, t.Digest.Tree)
		}
		m.logged = true
	}
}

func (m *Comparison) logDifference(z proto.Zxid, got, want uint64) {
	const text = "digest mismatch: after transaction %s this server's digest is %#x, the leader's was %#x"
	m.logger.Error(fmt.Sprintf(text, z, got, want))
}

func (m *Comparison) record(d Digest) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.recorded = append(m.recorded, d)
	if len(m.recorded) > digestsKept {
		m.recorded = m.recorded[1:]
	}
}

// beginRole compares the tree at the start of a role. shows is as for reset.
func (m *Comparison) beginRole(next role, shows proto.Zxid) {
	_, leads := next.(*leader)
	_, learns := next.(*learner)
	m.leads.Store(leads)
	want := m.expected.Load()
	// The leader may not have applied the latest failed requests yet. They bring no digest, so without the
	// proof a wrong tree would serve until the next write.
	sameTree := want != nil && m.since <= want.Zxid && want.Zxid <= m.last.Zxid && shows <= want.Zxid
	m.vouched = leads || (learns && sameTree)
	if !m.vouched {
		return
	}
	m.at = m.last.Zxid
	wrong := learns && want.Tree != m.last.Tree
	m.wrong.Store(wrong)
	if wrong {
		m.mismatches.Add(1)
		m.logDifference(want.Zxid, m.last.Tree, want.Tree)
	}
}

// match returns the result of the last comparison, under the leader of epoch.
func (m *Comparison) match(epoch proto.Zxid) Match {
	// A failed request has no digest and changes no znode, so a comparison holds up to the tree's zxid.
	// With an earlier zxid, this server could never confirm the leader to a learner that was compared there.
	got := Match{int64(epoch.Epoch()), m.last.Zxid, m.wrong.Load()}
	if !m.vouched && m.at < epoch {
		got.Zxid = -1
	}
	return got
}
