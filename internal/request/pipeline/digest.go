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

// DigestChecker compares the tree with the digests that the leader has predicted
// (docs/protocol/storage.md#tree-digest). Any goroutine may call its exported methods.
//
// A learner whose tree is not the leader's serves no clients (docs/internals/consensus.md#digest-mismatches).
// The last comparison counts. While a learner catches up, a fuzzy tree differs for a time, but it is
// exact when the role begins.
type DigestChecker struct {
	enabled    bool // Options.Digest
	logger     *slog.Logger
	mismatches *atomic.Int64

	guard, leads atomic.Bool
	mismatch     atomic.Bool // at the last comparison, whether excused or not
	expected     atomic.Pointer[Digest]

	// The applier owns these.
	last           Digest     // of the tree
	unchangedSince proto.Zxid // the tree has been the same since then: later transactions are failed requests
	comparedAt     proto.Zxid // of the last comparison
	checkedAtStart bool       // the tree was compared with the leader's when the role began
	tolerated      int        // transactions that may still differ without a report, because the tree was fuzzy
	logged         bool       // the difference is in the log

	mu                sync.Mutex
	published         Digest // last, for other goroutines
	exact             bool   // the tree has no part of a later transaction
	recorded          []Digest
	publishedAt       proto.Zxid // at, for other goroutines
	publishedMismatch bool       // wrong, as it was at publishedAt
}

// Digest is the tree's digest after a transaction.
type Digest struct {
	Zxid proto.Zxid
	Tree uint64
}

// DigestResult is how the tree compares with that of the leader of Epoch.
type DigestResult struct {
	Epoch   int64
	Zxid    proto.Zxid // of the last comparison; -1 if nothing of this leader has been compared, and Differs is older
	Differs bool
}

// Changed reports whether m has news since was, apart from the tree's progress.
func (m DigestResult) Changed(was DigestResult) bool {
	return m.Differs != was.Differs || m.Zxid < 0 != (was.Zxid < 0)
}

const (
	// Apache's server records at the same zxids, so an operator can compare all members.
	digestEvery, digestsKept = 128, 1024

	toleratedWhenFuzzy = 1 << 17 // transactions

	// digestPrefix begins the data of a paddock's UPTODATE (docs/protocol/quorum.md#packet-types).
	digestPrefix = "digest"

	whyDigestMismatch = "the server has a digest mismatch with the leader"
)

func (dc *DigestChecker) init(opt *Options, mismatches *atomic.Int64) {
	dc.enabled = opt.Digest
	dc.logger = opt.Logger
	dc.mismatches = mismatches
}

// Guard sets whether a difference shuts the clients out.
func (dc *DigestChecker) Guard(on bool) { dc.guard.Store(on) }

// Distrust makes the tree count as different until a comparison succeeds. Call it before
// Pipeline.StartEnsemble.
func (dc *DigestChecker) Distrust() { dc.mismatch.Store(true) }

// RefusesClients reports whether clients are refused because the tree differs.
func (dc *DigestChecker) RefusesClients() bool {
	return dc.mismatch.Load() && dc.guard.Load() && !dc.leads.Load()
}

// EncodedDigest returns the tree's zxid and digest, for a learner's Expect, or nil. It waits for no request.
func (dc *DigestChecker) EncodedDigest() []byte {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	if !dc.enabled || !dc.exact {
		return nil
	}
	encoded := binary.BigEndian.AppendUint64([]byte(digestPrefix), uint64(dc.published.Zxid))
	return binary.BigEndian.AppendUint64(encoded, dc.published.Tree)
}

// Expect takes the data of an UPTODATE. Pipeline.Learn compares the tree with it, unless the tree has changed since.
// In that case there are transactions to compare with.
func (dc *DigestChecker) Expect(encoded []byte) {
	var d *Digest
	if b, ok := bytes.CutPrefix(encoded, []byte(digestPrefix)); ok && len(b) >= 16 {
		d = &Digest{proto.Zxid(binary.BigEndian.Uint64(b)), binary.BigEndian.Uint64(b[8:])}
	}
	dc.expected.Store(d)
}

// Recorded returns the latest digests for the word hash, oldest first.
func (dc *DigestChecker) Recorded() []Digest {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	return slices.Clone(dc.recorded)
}

// Last returns the zxid and the result of the last comparison. The zxid is 0 if there was none.
func (dc *DigestChecker) Last() (at proto.Zxid, differs bool) {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	return dc.publishedAt, dc.publishedMismatch
}

// reset is called for a new tree. shows is the last zxid of which the tree has a part.
func (dc *DigestChecker) reset(tree Digest, fuzzyUpTo proto.Zxid, fuzzy bool) {
	dc.last = tree
	dc.unchangedSince = tree.Zxid
	dc.comparedAt = 0
	dc.logged = false
	dc.tolerated = 0
	if fuzzy || fuzzyUpTo > tree.Zxid {
		dc.tolerated = toleratedWhenFuzzy
	}
	dc.publish(fuzzyUpTo)
	dc.mu.Lock()
	defer dc.mu.Unlock()
	dc.recorded = nil
}

// publish shows the tree's digest to other goroutines. shows is as for reset.
func (dc *DigestChecker) publish(fuzzyUpTo proto.Zxid) {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	dc.published = dc.last
	dc.exact = fuzzyUpTo <= dc.last.Zxid
	dc.publishedAt = dc.comparedAt
	dc.publishedMismatch = dc.mismatch.Load()
}

// applied takes the tree's digest after t.
func (dc *DigestChecker) applied(got uint64, t *proto.Txn) {
	hasDigest := t.Digest.Version == proto.DigestVersion
	if hasDigest {
		dc.report(got, t)
	}
	if t.Zxid%digestEvery == 0 && dc.enabled && dc.tolerated == 0 {
		dc.record(Digest{t.Zxid, got})
	}
	dc.last.Zxid = t.Zxid
	if t.Type == proto.OpError {
		// A failed request has no digest, so the followers compare nothing. If the leader's next proof
		// had a newer digest than they have seen, they would seem to confirm a tree that went wrong since.
		return
	}
	dc.last.Tree = got
	dc.unchangedSince = t.Zxid
	if !hasDigest {
		return
	}
	dc.comparedAt = t.Zxid
	if wrong := got != t.Digest.Tree; wrong != dc.mismatch.Load() {
		dc.mismatch.Store(wrong)
	}
}

// report counts a difference. It logs it once, until the digests agree again.
func (dc *DigestChecker) report(got uint64, t *proto.Txn) {
	switch {
	case got == t.Digest.Tree:
		dc.tolerated = 0
		dc.logged = false
	case dc.tolerated > 0:
		dc.tolerated--
	default:
		dc.mismatches.Add(1)
		if !dc.logged {
			dc.logDifference(t.Zxid, got, t.Digest.Tree)
		}
		dc.logged = true
	}
}

func (dc *DigestChecker) logDifference(z proto.Zxid, got, want uint64) {
	const text = "digest mismatch: after transaction %s this server's digest is %#x, the leader's was %#x"
	dc.logger.Error(fmt.Sprintf(text, z, got, want))
}

func (dc *DigestChecker) record(d Digest) {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	dc.recorded = append(dc.recorded, d)
	if len(dc.recorded) > digestsKept {
		dc.recorded = dc.recorded[1:]
	}
}

// beginRole compares the tree at the start of a role. shows is as for reset.
func (dc *DigestChecker) beginRole(next role, fuzzyUpTo proto.Zxid) {
	_, leads := next.(*leader)
	_, learns := next.(*learner)
	dc.leads.Store(leads)
	want := dc.expected.Load()
	// The leader may not have applied the latest failed requests yet. They bring no digest, so without the
	// proof a wrong tree would serve until the next write.
	sameTree := want != nil && dc.unchangedSince <= want.Zxid && want.Zxid <= dc.last.Zxid && fuzzyUpTo <= want.Zxid
	dc.checkedAtStart = leads || (learns && sameTree)
	if !dc.checkedAtStart {
		return
	}
	dc.comparedAt = dc.last.Zxid
	wrong := learns && want.Tree != dc.last.Tree
	dc.mismatch.Store(wrong)
	if wrong {
		dc.mismatches.Add(1)
		dc.logDifference(want.Zxid, dc.last.Tree, want.Tree)
	}
}

// result returns the result of the last comparison, under the leader of epoch.
func (dc *DigestChecker) result(epoch proto.Zxid) DigestResult {
	// A failed request has no digest and changes no znode, so a comparison holds up to the tree's zxid.
	// With an earlier zxid, this server could never confirm the leader to a learner that was compared there.
	got := DigestResult{int64(epoch.Epoch()), dc.last.Zxid, dc.mismatch.Load()}
	if !dc.checkedAtStart && dc.comparedAt < epoch {
		got.Zxid = -1
	}
	return got
}
