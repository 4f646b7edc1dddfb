// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"maps"
	"slices"

	"paddock/internal/data/lineage"
	"paddock/proto"
)

// kin keeps a server away from leaders of another history (docs/internals/consensus.md#lineage). This file
// has its part in elections, and naming.go its part on the quorum port.
type kin struct {
	own   *lineage.Lineage       // as on disk, or queued for it; nil: this server knows no lineages
	cards map[int64]lineage.Card // of the members that were heard since the last role
	shown Standing
	said  string // the conflict that was last logged
}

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

// card returns what this server says of its data. kin.own is not nil.
func (p *Peer) card() lineage.Card { return p.kin.own.Card(p.last, p.current) }

// keep makes l this server's lineage in an epoch. then runs when it is durable, unless the role ends.
func (p *Peer) keep(l lineage.Lineage, epoch int64, then func()) {
	if l.Joined = epoch; l.ID == p.card().ID {
		l.Joined = p.kin.own.Joined
	}
	p.kin.own = &l
	p.disk(DiskOp{Lineage: &l}, 0, then)
}

// addCards adds this server's card to a vote. It adds the candidate's too, which may be slower to arrive.
func (p *Peer) addCards(v *Vote) {
	if p.kin.own == nil {
		return
	}
	own := p.card()
	v.Extra.Card = &own
	if c, ok := p.kin.cards[v.Note.Leader]; ok && v.Note.State == proto.Looking {
		v.Extra.Candidate = &c
	}
}

// rejects reports whether this server must neither vote for another nor follow it.
func (p *Peer) rejects(sid int64) bool {
	c, ok := p.kin.cards[sid]
	return ok && !p.card().Accepts(p.sid, c)
}

// foreign reports whether another server has a history that can never join this one's.
func (p *Peer) foreign(sid int64) bool {
	return p.rejects(sid) && !p.kin.cards[sid].Accepts(sid, p.card())
}

// hearCards records the cards of an election message.
func (p *Peer) hearCards(ev Notified) {
	if p.kin.own == nil || ev.From == p.sid {
		return
	}
	k, candidate := &p.kin, ev.Note.Leader
	was, known := k.cards[ev.From]
	delete(k.cards, ev.From)
	if x := ev.Extra; x != nil && x.Card != nil {
		if len(k.cards) >= maxAnswered {
			clear(k.cards)
		}
		k.cards[ev.From] = *x.Card
		if _, ok := k.cards[candidate]; !ok && x.Candidate != nil && candidate != p.sid && p.election.isVoter(candidate) {
			k.cards[candidate] = *x.Candidate
		}
	}
	// A candidate that was emptied or restored has no claim to the votes for its former data.
	is := k.cards[ev.From]
	replaced := known && ev.From == p.election.proposal.leader && is.Zxid < was.Zxid && is.Origin != was.Origin
	if p.election.looking && (replaced || p.rejects(p.election.proposal.leader)) {
		p.heir = 0
		p.election.begin(p.now, p.ownVote())
	}
}

// lostCard handles the loss of a server. Members that reject it would never join a vote for it,
// and so never end the round in which others are bound to it.
func (p *Peer) lostCard(sid int64) {
	c, known := p.kin.cards[sid]
	delete(p.kin.cards, sid)
	if !known || !p.election.looking || p.election.proposal.leader != sid {
		return
	}
	for id, other := range p.kin.cards {
		if !other.Accepts(id, c) {
			p.election.begin(p.now, p.ownVote())
			return
		}
	}
}

// stand reports a change of this server's standing, and logs a new conflict.
func (p *Peer) stand() {
	k := &p.kin
	if k.own == nil {
		return
	}
	s := Standing{Lineage: k.own, Fixed: p.fixedVoter(), Unfenced: p.unfenced(), LeftOut: p.leftOut()}
	if m := p.managed; m != nil {
		s.Wishes = m.Wish.Pending || m.Wish.Returned
	}
	if p.role == proto.Looking {
		s.Last, s.Empty = p.last, p.managed != nil && p.last <= 0 && p.current == 0
	}
	if sid, out, ok := p.conflict(); ok {
		own, other, name := p.card(), k.cards[sid], fmt.Sprint("server ", sid)
		conflict, remedy := lineage.Conflict(own, name, other), lineage.Remedies(own, name, other, out)
		text := name + " has another history, so this server does not vote for it"
		if out {
			text, s.Outside, s.Remedy = "this server stays out of its ensemble, which has another history", conflict, remedy
		}
		if key := fmt.Sprint(out, other.ID, other.Origin); key != k.said {
			k.said = key
			p.line(true, text+": "+conflict+". Nothing was changed. "+remedy)
		}
	}
	if s != k.shown {
		k.shown, p.out.Standing = s, &s
	}
}

// conflict returns a voter with another history, while this server looks for a leader. out says
// that such a voter leads, or that there is no quorum without them.
func (p *Peer) conflict() (sid int64, out, ok bool) {
	if p.role != proto.Looking {
		return 0, false, false
	}
	against := func(id int64) bool { // a new empty server votes for this one
		c := p.kin.cards[id]
		return p.election.isVoter(id) && p.rejects(id) && (c.ID != "" || !c.Blank())
	}
	for _, id := range slices.Sorted(maps.Keys(p.kin.cards)) {
		switch {
		case !against(id):
		case p.election.rejectedLeaders[id]:
			return id, true, true
		case !ok:
			sid, ok = id, true
		}
	}
	return sid, ok && !p.committed.Quorum(func(id int64) bool { return !against(id) }), ok
}

// remoteLineage is a part of remote.
type remoteLineage struct{}

func (p *Peer) initLineage(st State) {
	p.kin = kin{own: st.Lineage, cards: map[int64]lineage.Card{}}
	p.election.rejects = p.rejects
}
