// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"paddock/internal/data/lineage"
	"paddock/proto"
)

// Standing is a server's lineage, for operators.
type Standing struct {
	Lineage *lineage.Lineage
	Last    proto.Zxid // logged; only while the server looks for a leader
	Outside string     // why the server stays out of its ensemble, or ""
	Remedy  string     // what ends that
	Empty   bool       // it has managed members, and waits for its first data
	Wishes  bool       // it has managed members, and may still move them to its list

	// With managed members, the servers that stand in the way of a change; 0: none.
	Fixed    int64 // of a reconfig: see fixedVoter
	Unfenced int64 // likewise: see Managed
	LeftOut  int64 // of a recovery: see leftOut
}

// Hides reports whether the server must not show its tree to read-only clients, since it may be
// another history than theirs. A single server's data has been served, and is not ahead of them.
func (s Standing) Hides() bool {
	return s.Empty || s.Outside != "" || s.Lineage != nil && s.Lineage.Seed() && s.Lineage.Origin.Kind != lineage.Single
}

// stand reports a change of this server's standing, and logs a new conflict.
func (p *Peer) stand() {
	if p.descent.check == nil {
		return
	}
	s := Standing{Lineage: p.descent.note, Fixed: p.fixedVoter(), Unfenced: p.unfenced(), LeftOut: p.leftOut()}
	if m := p.managed; m != nil {
		s.Wishes = m.Wish.Pending || m.Wish.Returned
	}
	if p.role == proto.Looking {
		s.Last, s.Empty = p.last, p.managed != nil && p.last <= 0 && p.current == 0
	}
	s.Outside, s.Remedy = p.descent.reportConflict()
	if s != p.standing {
		p.standing = s
		p.out.Standing = &s
	}
}
