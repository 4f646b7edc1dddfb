// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"bytes"
	"encoding/binary"

	"paddock/proto"
)

// A learner whose tree is not the leader's serves no clients (docs/internals/consensus.md#a-tree-that-differs).
// The last comparison counts. While a learner catches up, a fuzzy tree differs for a time, but it is
// exact when the role begins.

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

// Guard sets whether a difference shuts the clients out. Any goroutine may call it.
func (p *Pipeline) Guard(on bool) { p.match.guard.Store(on) }

// Distrust makes the tree count as different until a comparison succeeds. Call it before
// StartEnsemble.
func (p *Pipeline) Distrust() { p.match.wrong.Store(true) }

// Shut reports whether clients are refused because the tree differs. Any goroutine may call it.
func (p *Pipeline) Shut() bool { return p.match.shut() }

// Match returns the result of the last comparison, and disconnects the clients if it is bad. ok is
// false during an election. The applier calls it after Commit, Learn, Lead and Guard.
func (p *Pipeline) Match() (_ Match, ok bool) {
	m := &p.match
	m.publish(p.tree.Shows())
	if p.paused.Load() {
		return Match{}, false
	}
	if m.shut() {
		p.mu.Lock()
		p.dropAll(whyDiffers)
		p.mu.Unlock()
	}
	// A failed request has no digest and changes no znode, so a comparison holds up to the tree's zxid.
	// With an earlier zxid, this server could never confirm the leader to a learner that was compared there.
	got := Match{int64(p.epoch.Epoch()), m.last.Zxid, m.wrong.Load()}
	if !m.vouched && m.at < p.epoch {
		got.Zxid = -1
	}
	return got, true
}

// proofMark begins the data of a paddock's UPTODATE (docs/protocol/quorum.md#packet-types).
const proofMark = "digest"

// Proof returns the tree's zxid and digest, for a learner's Expect, or nil. It waits for no request.
func (p *Pipeline) Proof() []byte {
	m := &p.match
	m.mu.Lock()
	defer m.mu.Unlock()
	if !p.opt.Digest || !m.exact {
		return nil
	}
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte(proofMark), uint64(m.shown.Zxid)), m.shown.Tree)
}

// Expect takes the data of an UPTODATE. Learn compares the tree with it if the zxids are equal.
// Otherwise there are transactions to compare with. Any goroutine may call it.
func (p *Pipeline) Expect(proof []byte) {
	var d *Digest
	if b, ok := bytes.CutPrefix(proof, []byte(proofMark)); ok && len(b) >= 16 {
		d = &Digest{proto.Zxid(binary.BigEndian.Uint64(b)), binary.BigEndian.Uint64(b[8:])}
	}
	p.match.expected.Store(d)
}

// matchFor compares the tree at the start of the role next. p.mu is held.
func (p *Pipeline) matchFor(next role) {
	m := &p.match
	_, leads := next.(*leader)
	_, learns := next.(*learner)
	m.leads.Store(leads)
	switch want := m.expected.Load(); {
	case leads:
		m.vouched, m.at = true, m.last.Zxid
		m.wrong.Store(false)
	case learns && want != nil && want.Zxid == m.last.Zxid && p.tree.Shows() <= want.Zxid:
		m.vouched, m.at = true, want.Zxid
		if m.wrong.Store(want.Tree != m.last.Tree); m.wrong.Load() {
			p.counts.DigestMismatches.Add(1)
			logDifference(&p.shared, want.Zxid, m.last.Tree, want.Tree)
		}
	default:
		m.vouched = false
	}
	if m.shut() {
		p.dropAll(whyDiffers)
	}
}
