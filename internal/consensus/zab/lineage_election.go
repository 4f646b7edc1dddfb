// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"time"

	"paddock/internal/consensus/descent"
	"paddock/internal/consensus/quorum"
	"paddock/internal/data/lineage"
	"paddock/proto"
)

// addTo adds this server's card to a vote. It adds the candidate's too, which may be slower to arrive.
func (d *descentCheck) addTo(v *Vote) {
	if d.check == nil {
		return
	}
	v.Extra.Card = new(d.check.Card())
	v.Extra.Descent = d.check.ResponseFor(v.To)
	if v.Note.State == proto.Looking && d.p.election.isVoter(v.Note.Leader) {
		v.Extra.Candidate = d.check.CardOf(v.Note.Leader)
	}
}

// notified handles the cards of an election message, before the election counts its vote.
func (d *descentCheck) notified(ev Notified) {
	p, e := d.p, d.p.election
	if d.check == nil || ev.From == p.sid {
		return
	}
	d.recordCandidate(ev)
	wasRejected := d.check.Rejects(ev.From)
	senderLostData := d.check.Receive(ev.From, descentMessage(ev))
	d.lookUp(ev.From)
	if !e.looking {
		return
	}
	if d.check.RecordCopy(ev.From) {
		d.saveFile()
		e.broadcast(p.now) // this server has dropped the votes for a leader that it may now follow
	}
	candidate := e.proposal.leader
	candidateLostData := senderLostData && ev.From == candidate
	rejectsCandidate := candidate != p.sid && e.isVoter(candidate) && d.check.Rejects(candidate)
	switch {
	case candidateLostData || rejectsCandidate:
		p.heir = nil
		e.begin(p.now, p.ownVote())
	case wasRejected && ev.Note.State == proto.Leading && !d.check.Rejects(ev.From):
		e.broadcast(p.now) // the votes of its followers were dropped while its response was pending
	}
}

func hasCard(ev Notified) bool { return ev.Extra != nil && ev.Extra.Card != nil }

func descentMessage(ev Notified) descent.Message {
	m := descent.Message{Looks: ev.Note.State == proto.Looking}
	if hasCard(ev) {
		m.Card = ev.Extra.Card
		m.Response = ev.Extra.Descent
	}
	return m
}

// recordCandidate records the card that a vote relays for a third server.
func (d *descentCheck) recordCandidate(ev Notified) {
	candidate := ev.Note.Leader
	isThirdVoter := candidate != d.p.sid && candidate != ev.From && d.p.election.isVoter(candidate)
	if hasCard(ev) && isThirdVoter {
		d.check.ReceiveRelayed(candidate, ev.Extra.Candidate)
	}
}

func (d *descentCheck) lookUp(sid int64) {
	if l, needed := d.check.NextLookup(sid); needed {
		d.p.out.Lookup = append(d.p.out.Lookup, l)
	}
}

func (d *descentCheck) lookedUp(ev LookedUp) {
	if d.check.LookedUp(ev.Lookup, ev.Found) {
		d.lookUp(ev.Sid) // its sample may have changed meanwhile
		d.respond(ev.Sid)
	}
}

// respond sends a vote to a server that waits for the comparison of its sample, unless one is queued.
func (d *descentCheck) respond(sid int64) {
	e := d.p.election
	if d.check == nil || d.p.awaitingDisk || !d.check.OwesResponse(sid) {
		return
	}
	switch {
	case slices.ContainsFunc(e.out, func(v Vote) bool { return v.To == sid }):
	case e.looking:
		e.send(sid, e.proposal)
	default:
		e.send(sid, e.result)
	}
}

// lost handles the loss of a server. Members that reject it would never join a vote for it, and so
// never end the round in which others are bound to it.
func (d *descentCheck) lost(sid int64) {
	p, e := d.p, d.p.election
	if d.check == nil {
		return
	}
	card := d.check.CardOf(sid)
	p.remote(sid).descent = descent.Server{}
	if card == nil || !e.looking || e.proposal.leader != sid {
		return
	}
	mayReject := func(id int64) bool {
		other := d.check.CardOf(id)
		return other != nil && (other.NeedsComparison(*card) || !other.Accepts(id, *card, lineage.NotCompared))
	}
	if slices.ContainsFunc(e.voters, mayReject) {
		e.begin(p.now, p.ownVote())
	}
}

// forget drops what the other servers have said. It is called when a role ends.
func (d *descentCheck) forget() {
	for _, r := range d.p.remotes {
		r.descent = descent.Server{}
	}
}

// waitEnds returns when a seeded voter stops waiting for the voters that do not respond.
func (d *descentCheck) waitEnds() time.Duration { return d.p.started + d.p.opt.sync() }

func (d *descentCheck) currentRestraint() descent.Restraint {
	if d.check == nil {
		return descent.Restraint{}
	}
	if d.p.succession.waitsForGone() {
		return descent.Restraint{Abstains: true}
	}
	r := d.check.Restraint(d.p.election.voters, d.hasVoted, d.p.now < d.waitEnds())
	if floor := d.p.digest.floor(); floor.After(r.Floor) {
		r.Floor = floor
	}
	return r
}

func (d *descentCheck) hasVoted(sid int64) bool { return d.p.remote(sid).voted }

// forgottenEpoch returns an epoch after which the epoch of an elected leader must lie, or 0. A leader that
// a quorum has elected without this server's vote has its epoch already.
func (d *descentCheck) forgottenEpoch(leader int64) int64 {
	if d.check == nil || d.restraint.Abstains || d.p.observer() {
		return 0
	}
	if card := d.check.CardOf(leader); card != nil && card.Serving {
		return 0
	}
	return d.check.ForgottenEpoch(d.p.election.voters, d.hasVoted)
}

// lostEpoch is descent.Check.LostEpoch.
func (d *descentCheck) lostEpoch() int64 {
	if d.check == nil {
		return 0
	}
	return d.check.LostEpoch()
}

// restrain changes a voter's first vote as descent.Restraint says.
func (d *descentCheck) restrain(v vote) vote {
	r := d.currentRestraint()
	d.restraint = r
	v.peerEpoch = max(v.peerEpoch, r.Epoch)
	switch {
	case r.Abstains:
		v.zxid = untrusted
	case r.Floor != quorum.Position{}:
		v = vote{leader: noCandidate, zxid: proto.Zxid(r.Floor.Zxid), peerEpoch: r.Floor.Epoch}
	}
	return v
}

// tick begins the election again if the restraint has changed, and returns when to call it next.
func (d *descentCheck) tick() time.Duration {
	p := d.p
	if !p.election.looking || p.observer() {
		return never
	}
	if d.currentRestraint() != d.restraint {
		if d.restraint.Abstains && p.now >= d.waitEnds() && d.check.Lineage().Seeded(p.sid) {
			p.logLine(true, "this server's data was copied from elsewhere, "+
				"and it is now voting without the unresponsive voters. If one of them has later transactions, "+
				"that voter will save a copy of its files and discard those transactions when it joins",
				"waited", p.opt.sync())
		}
		p.election.begin(p.now, p.ownVote())
		p.elected()
	}
	if p.now < d.waitEnds() {
		return d.waitEnds()
	}
	return never
}
