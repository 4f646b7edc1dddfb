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

// DigestChecker compares the tree's digest with the leader's (docs/protocol/storage-format.md#tree-digest). It does so
// after every transaction that carries a digest (applied), and when a learner's term begins (beginRole). Any goroutine
// may call its exported methods.
//
// A mismatch has two independent effects:
//
//   - It sets mismatch, until a later comparison succeeds. A learner refuses clients meanwhile, and
//     Pipeline.EnforceDigest tells the driver (docs/internals/consensus.md#digest-mismatches).
//   - It alerts the operator, with a metric and a log line. Alerts are skipped while a tree from a fuzzy
//     snapshot catches up, because it is expected to differ then.
type DigestChecker struct {
	// Immutable.
	enabled    bool // Options.Digest
	logger     *slog.Logger
	mismatches *atomic.Int64

	// RefusesClients combines these three.
	mismatch         atomic.Bool // the last comparison failed
	refuseOnMismatch atomic.Bool
	leads            atomic.Bool // this server is the leader, whose tree is the reference

	expected atomic.Pointer[Digest] // the leader's digest from UPTODATE; see Expect

	// The applier owns these, except while Restore replaces the tree.
	// In zxid order, comparedAt and unchangedSince are at most tree.Zxid.
	tree           Digest     // the last applied zxid, and the tree's digest
	comparedAt     proto.Zxid // zxid of the last comparison
	unchangedSince proto.Zxid // only error transactions have followed this one
	checkedAtStart bool       // beginRole could compare the tree, or this server leads

	// The applier owns these too. They affect only the alerts and history.
	alertsToSkip int  // above 0 while the tree may still be fuzzy
	logged       bool // the current mismatch has been logged

	// publish copies the applier's fields here, as one consistent set for other goroutines.
	mu                  sync.Mutex
	publishedTree       Digest
	publishedComparedAt proto.Zxid
	publishedMismatch   bool
	publishedIsExact    bool     // the tree contained no part of a transaction after publishedTree.Zxid
	history             []Digest // see Recorded
}

// Digest is the tree's digest after a transaction.
type Digest struct {
	Zxid proto.Zxid
	Tree uint64
}

// DigestResult says whether the tree matches that of the leader of Epoch.
type DigestResult struct {
	Epoch   int64
	Zxid    proto.Zxid // up to where Differs holds, or notCompared
	Differs bool
}

// notCompared means that nothing was compared under this leader yet, so Differs is from an earlier epoch.
const notCompared proto.Zxid = -1

func (m DigestResult) isCompared() bool { return m.Zxid > notCompared }

// Changed reports whether m differs from was in more than the progress of Zxid.
func (m DigestResult) Changed(was DigestResult) bool {
	return m.Differs != was.Differs || m.isCompared() != was.isCompared()
}

const (
	// Apache ZooKeeper records digests at the same zxids, so an operator can compare all members.
	digestEvery, digestsKept = 128, 1024

	alertsSkippedWhenFuzzy = 1 << 17 // at most; they end at the first match

	// digestPrefix marks the digest in the data of an UPTODATE packet (docs/protocol/quorum.md#packet-types).
	digestPrefix = "digest"

	whyDigestMismatch = "the server has a digest mismatch with the leader"
)

func (dc *DigestChecker) init(opt *Options, mismatches *atomic.Int64) {
	dc.enabled = opt.Digest
	dc.logger = opt.Logger
	dc.mismatches = mismatches
}

// SetRefuseOnMismatch sets whether a mismatch makes the server refuse clients.
func (dc *DigestChecker) SetRefuseOnMismatch(on bool) { dc.refuseOnMismatch.Store(on) }

// AssumeMismatch assumes a mismatch until a comparison succeeds. Call it before Pipeline.StartEnsemble.
func (dc *DigestChecker) AssumeMismatch() { dc.mismatch.Store(true) }

// RefusesClients reports whether the server refuses clients because of a mismatch. A leader never does.
func (dc *DigestChecker) RefusesClients() bool {
	return dc.mismatch.Load() && dc.refuseOnMismatch.Load() && !dc.leads.Load()
}

// EncodedDigest returns the tree's zxid and digest for a leader to send in UPTODATE. It returns nil if digests are off
// or the tree is fuzzy. It never waits for a request.
func (dc *DigestChecker) EncodedDigest() []byte {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	if !dc.enabled || !dc.publishedIsExact {
		return nil
	}
	encoded := binary.BigEndian.AppendUint64([]byte(digestPrefix), uint64(dc.publishedTree.Zxid))
	return binary.BigEndian.AppendUint64(encoded, dc.publishedTree.Tree)
}

// Expect stores the leader's EncodedDigest from UPTODATE, for beginRole to compare. If the tree changes before then,
// the digests of those transactions are compared instead.
func (dc *DigestChecker) Expect(encoded []byte) {
	var d *Digest
	if b, ok := bytes.CutPrefix(encoded, []byte(digestPrefix)); ok && len(b) >= 16 {
		d = &Digest{proto.Zxid(binary.BigEndian.Uint64(b)), binary.BigEndian.Uint64(b[8:])}
	}
	dc.expected.Store(d)
}

// Recorded returns the recent digests for the four-letter word hash, oldest first.
func (dc *DigestChecker) Recorded() []Digest {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	return slices.Clone(dc.history)
}

// Last returns the zxid and the result of the last comparison. The zxid is 0 if there was none.
func (dc *DigestChecker) Last() (at proto.Zxid, differs bool) {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	return dc.publishedComparedAt, dc.publishedMismatch
}

// reset starts over with a newly loaded tree, which may contain parts of transactions up to fuzzyUpTo.
func (dc *DigestChecker) reset(tree Digest, fuzzyUpTo proto.Zxid, fuzzy bool) {
	dc.tree = tree
	dc.unchangedSince = tree.Zxid
	dc.comparedAt = 0
	dc.logged = false
	dc.alertsToSkip = 0
	if fuzzy || fuzzyUpTo > tree.Zxid {
		dc.alertsToSkip = alertsSkippedWhenFuzzy
	}
	dc.publish(fuzzyUpTo)
	dc.mu.Lock()
	defer dc.mu.Unlock()
	dc.history = nil
}

// publish copies the applier's state for other goroutines. fuzzyUpTo is as for reset.
func (dc *DigestChecker) publish(fuzzyUpTo proto.Zxid) {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	dc.publishedTree = dc.tree
	dc.publishedIsExact = fuzzyUpTo <= dc.tree.Zxid
	dc.publishedComparedAt = dc.comparedAt
	dc.publishedMismatch = dc.mismatch.Load()
}

// applied takes got, the digest of the tree after t. If t carries the digest that the leader predicted, it compares the
// two: first for the alert, and at the end for the mismatch flag.
func (dc *DigestChecker) applied(got uint64, t *proto.Txn) {
	hasDigest := t.Digest.Version == proto.DigestVersion
	if hasDigest {
		dc.alertOnMismatch(got, t)
	}
	if t.Zxid%digestEvery == 0 && dc.enabled && dc.alertsToSkip == 0 {
		dc.record(Digest{t.Zxid, got})
	}
	dc.tree.Zxid = t.Zxid
	if t.Type == proto.OpError {
		// Keep the previous digest. An error transaction carries none, so followers compare nothing here. If a leader's
		// tree were corrupted now and it published the new digest, they would appear to have confirmed it.
		return
	}
	dc.tree.Tree = got
	dc.unchangedSince = t.Zxid
	if !hasDigest {
		return
	}
	dc.comparedAt = t.Zxid
	wrong := got != t.Digest.Tree
	if wrong != dc.mismatch.Load() { // a store costs more than a load
		dc.mismatch.Store(wrong)
	}
}

// alertOnMismatch counts a mismatch, and logs the first one since the digests last agreed. The first agreement also
// shows that a fuzzy tree has caught up.
func (dc *DigestChecker) alertOnMismatch(got uint64, t *proto.Txn) {
	switch {
	case got == t.Digest.Tree:
		dc.alertsToSkip = 0
		dc.logged = false
	case dc.alertsToSkip > 0:
		dc.alertsToSkip--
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
	dc.history = append(dc.history, d)
	if len(dc.history) > digestsKept {
		dc.history = dc.history[1:]
	}
}

// beginRole compares the tree with the digest from Expect, if both describe the same state. fuzzyUpTo is as for reset.
func (dc *DigestChecker) beginRole(next role, fuzzyUpTo proto.Zxid) {
	_, leads := next.(*leader)
	_, learns := next.(*learner)
	dc.leads.Store(leads)
	want := dc.expected.Load()
	// The digests are comparable if this tree has not changed since the leader's zxid, and is not fuzzy there. That
	// zxid may lag behind by some error transactions, which change nothing. Without a comparison here, a corrupt tree
	// would serve clients until the next write.
	sameTree := want != nil && dc.unchangedSince <= want.Zxid && want.Zxid <= dc.tree.Zxid && fuzzyUpTo <= want.Zxid
	dc.checkedAtStart = leads || (learns && sameTree)
	if !dc.checkedAtStart {
		return
	}
	dc.comparedAt = dc.tree.Zxid
	wrong := learns && want.Tree != dc.tree.Tree
	dc.mismatch.Store(wrong)
	if wrong {
		dc.mismatches.Add(1)
		dc.logDifference(want.Zxid, dc.tree.Tree, want.Tree)
	}
}

// result returns the outcome of the last comparison under the leader of epoch.
func (dc *DigestChecker) result(epoch proto.Zxid) DigestResult {
	// Report the tree's zxid, not comparedAt: only error transactions lie between them. With the earlier zxid, this
	// server could never confirm the leader's digest to a learner that compared at the later one.
	got := DigestResult{int64(epoch.Epoch()), dc.tree.Zxid, dc.mismatch.Load()}
	if !dc.checkedAtStart && dc.comparedAt < epoch {
		got.Zxid = notCompared
	}
	return got
}
