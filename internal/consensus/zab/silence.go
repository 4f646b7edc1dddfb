// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"math"
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// A server that hears nothing cannot tell whether it is cut off or the other is gone. So it asks
// the voters on the election port, and acts on the word of a quorum
// (docs/internals/consensus.md#a-silent-leader). Only paddocks answer.

// Liveness is the part of Extra in which servers ask and answer.
type Liveness struct {
	Quick  bool `json:"quick,omitempty"`  // the sender has Options.Quick
	Keeper bool `json:"keeper,omitempty"` // the sender has Options.Keeper
	Offers bool `json:"offers,omitempty"` // and Contact.Keeper
	NoVote bool `json:"noVote,omitempty"` // the sender cannot vote now: only Extra counts

	// OneRespite says that the sender gives a session one respite, however many pauses follow.
	OneRespite bool `json:"oneRespite,omitempty"`

	Ask  int64 `json:"ask,omitempty"`  // a new value asks for a message
	Echo int64 `json:"echo,omitempty"` // the last Ask that the sender has from the receiver

	Silent   time.Duration `json:"silent,omitempty"`   // since the sender led or had word from a leader
	Suspects bool          `json:"suspects,omitempty"` // it has no leader, or takes it for gone
	Serves   int64         `json:"serves,omitempty"`   // or else the epoch in which it serves
	Grace    time.Duration `json:"grace,omitempty"`    // how long it would still have waited by SyncLimit
}

// witness is what another paddock has said last.
type witness struct {
	Liveness
	asked   time.Duration // when the question that it answers was sent
	quiet   time.Duration // it has had no word from a leader since then
	follows bool          // it has chosen this server
}

// doubts is a peer's part of the asking.
type doubts struct {
	witnesses map[int64]*witness

	word   time.Duration // when this server last led, or had word from a leader that may commit
	lapsed bool          // a silence has ended, and the leader does not know yet
	// trusts is set if that leader sends beats. A leader without beats counts no pauses, so this
	// server must not vouch for its silence.
	trusts bool

	stamps       int64         // added to the time of a question, so that those of an earlier process do not fit
	asked, askAt time.Duration // the last question, and the next
	askingSince  time.Duration // 0: it does not ask

	// Sessions start their timeouts no earlier than they would after an election by SyncLimit.
	ownGrace, grace time.Duration

	misses int  // roles that it has given up before they served, since it last served
	cutOff bool // it left its last role after a silence for which nobody vouched
}

// liveness returns what this server has to tell another, or nil.
func (p *Peer) liveness(to int64) *Liveness {
	if p.opt.Heartbeat == 0 {
		return nil
	}
	n := &Liveness{Quick: p.opt.Quick, Keeper: p.opt.Keeper, Offers: p.contact.Keeper, NoVote: p.settling, Suspects: p.suspects(), Grace: max(0, p.ownGrace-p.now)}
	n.OneRespite = true
	if p.asked != 0 {
		n.Ask = p.stamps + int64(p.asked)
	}
	w := p.witnesses[to]
	if w != nil {
		n.Echo = w.Ask
	}
	// With this server's word, paddock e7dcb21 would renew leases that the leader no longer extends.
	if w != nil && w.OneRespite {
		n.Silent = p.silent()
	}
	if p.stage == Broadcast && !n.Suspects {
		n.Serves = p.epoch
	}
	return n
}

// testify records what a message says of its sender, and answers a question. It reports whether
// the message is a vote as well.
func (p *Peer) testify(ev Notified) (votes bool) {
	p.saysKeeper(ev.From, false)
	if p.opt.Heartbeat == 0 || ev.Extra == nil || ev.Extra.Liveness == nil {
		delete(p.witnesses, ev.From)
		delete(p.election.shunned, ev.From)
		return true
	}
	if len(p.witnesses) >= maxAnswered && !p.election.isVoter(ev.From) {
		delete(p.witnesses, ev.From)
		return !ev.Extra.Liveness.NoVote
	}
	n, was := *ev.Extra.Liveness, p.witnesses[ev.From]
	w := &witness{Liveness: n, quiet: p.now, follows: ev.Note.State == proto.Following && ev.Note.Leader == p.sid}
	p.witnesses[ev.From] = w
	p.saysKeeper(ev.From, n.Keeper)
	if at := time.Duration(n.Echo - p.stamps); at > 0 && at <= p.asked {
		w.asked = at
	}
	if ev.Config != nil && ev.Config.Version == p.committed.Version {
		if w.quiet -= n.Silent; n.Offers {
			p.assumeKeeper()
		}
	}
	if n.Grace > 0 {
		p.grace = max(p.grace, p.now+min(n.Grace, p.opt.sync()))
	}
	if from, ok := p.election.shunned[ev.From]; ok && w.asked >= from {
		delete(p.election.shunned, ev.From)
	}
	if n.Ask != 0 && (was == nil || was.Ask != n.Ask) {
		p.tell(ev.From)
	}
	p.weigh()
	return !n.NoVote
}

// tell sends a message for the sake of its Liveness. It has this server's vote if there is one,
// since it may replace an earlier message that is not sent yet.
func (p *Peer) tell(to int64) {
	switch e := p.election; {
	case p.settling: // a server that cannot read Extra ignores an observer's message
		p.out.Votes = append(p.out.Votes, Vote{To: to, Note: proto.Notification{State: proto.Observing, Leader: math.MinInt64, Version: 2, Config: e.config}})
	case e.looking:
		e.send(to, e.proposal)
	default:
		e.send(to, e.current)
	}
}

// allQuick reports whether every voter would keep the sessions' grace as the next leader.
func (p *Peer) allQuick() bool {
	return p.opt.Quick && !slices.ContainsFunc(p.election.voters, func(id int64) bool {
		w := p.witnesses[id]
		return id != p.sid && (w == nil || !w.Quick)
	})
}

// announced records what a learner's answer to a PING says of it. That is newer than its votes.
func (p *Peer) announced(sid int64, z proto.Zxid) {
	p.saysKeeper(sid, bitsOf(z)&answerKeeper != 0)
	if z >= 0 {
		delete(p.witnesses, sid)
		return
	}
	if p.witnesses[sid] == nil {
		p.witnesses[sid] = &witness{quiet: p.now}
	}
	p.witnesses[sid].Quick = bitsOf(z)&answerQuick != 0
}

// silent returns the silence for which this server vouches.
func (p *Peer) silent() time.Duration {
	if !p.trusts || p.seen != nil || p.lead != nil && p.lead.serving { // with seen, other quorums may decide
		return 0
	}
	return p.now - p.word
}

// hasWord records that a leader may have made progress with this server's help.
func (p *Peer) hasWord() {
	p.lapsed = p.lapsed || p.now-p.word >= p.opt.lapse()
	p.word = p.now
}

// suspects reports whether this server would elect another leader.
func (p *Peer) suspects() bool {
	return p.role == proto.Looking || p.learn != nil && p.learn.state == serving && p.now >= p.learn.suspectAt()
}

// suspectAt returns when a serving learner takes its leader for gone, or for deaf.
func (f *learner) suspectAt() time.Duration {
	o := &f.p.opt
	limit := o.Suspect + f.beat.slack
	if !f.beats {
		limit = max(limit, o.Tick*5/8) // it pings twice in a tick
	}
	if f.p.now < f.waryUntil {
		limit = max(limit, f.wary)
	}
	return max(f.heard-f.beat.deaf, f.p.awake) + limit
}

// reassured is called for each sign of the leader. After a false alarm the learner is more patient
// for a while. A longer silence was an outage, and says nothing of the next.
func (f *learner) reassured() {
	p := f.p
	if silence := p.now - f.heard; silence < 2*p.opt.Suspect && f.beat.deaf == 0 && p.suspects() {
		f.wary, f.waryUntil = min(silence*3/2, 2*p.opt.Suspect), p.now+30*p.opt.Tick
	}
	f.heard = p.now
	if f.state >= ackedHistory {
		p.hasWord()
	}
}

// inDoubt reports whether this server has reason to ask.
func (p *Peer) inDoubt() bool {
	switch {
	case p.role == proto.Looking:
		return p.now-p.word >= p.opt.Suspect || len(p.election.shunned) > 0
	case p.stage != Broadcast:
		return p.now-p.tookRole >= 2*p.opt.Heartbeat
	case p.lead != nil:
		return p.now-p.lead.renewed >= p.opt.Suspect
	case p.learn != nil && p.learn.noQuorum: // the others may have a later leader
		return true
	}
	return p.suspects()
}

// doubt asks the voters again and again while this server is in doubt. It returns when to call it
// next.
func (p *Peer) doubt() time.Duration {
	o := &p.opt
	if o.Heartbeat == 0 {
		return never
	}
	if p.lead != nil && p.lead.serving {
		p.word, p.trusts = p.now, true
	}
	next := p.now + o.Heartbeat*3/2 // so that a pause shows in a late step
	if !p.inDoubt() {
		p.askingSince, p.askAt = 0, 0
		if p.learn != nil && p.learn.state == serving {
			next = min(next, p.learn.suspectAt())
		}
		return next
	}
	if p.learn != nil && p.contact.Quick {
		p.ownGrace = max(p.ownGrace, p.learn.heard+o.sync())
		p.grace = max(p.grace, p.ownGrace)
	}
	if p.askingSince == 0 {
		p.askingSince = p.now
	}
	if p.now >= p.askAt {
		p.asked, p.askAt = p.now, p.now+max(o.Heartbeat, min((p.now-p.askingSince)/8, o.Tick/4))
		for _, id := range p.election.voters {
			gone := p.election.looking && p.election.lost[id] // the votes keep dialling it
			if id != p.sid && !gone && (p.witnesses[id] != nil || p.stage == Broadcast || p.election.shuns(id)) {
				p.tell(id)
			}
		}
	}
	return min(next, p.askAt)
}

// agree reports whether a quorum of voters has answered a question since from, and says is true of
// each. own is this server's answer.
func (p *Peer) agree(from time.Duration, own bool, says func(*witness) bool) bool {
	return quorum.Reached(func(id int64) bool {
		w := p.witnesses[id]
		return id == p.sid && own || id != p.sid && w != nil && w.asked >= from && says(w)
	}, p.committed, p.seen)
}

// weigh acts on the answers so far.
func (p *Peer) weigh() {
	o, c := &p.opt, &p.contact
	if p.askingSince == 0 {
		return
	}
	for _, id := range p.election.voters {
		w := p.witnesses[id]
		if w == nil || w.asked < p.askingSince {
			continue
		}
		p.vouch(w.asked)
		if p.stage == Broadcast && w.Serves > p.epoch {
			p.look("the others have a later leader", "epoch", w.Serves)
			return
		}
	}
	if f := p.learn; f != nil && c.Quick && p.suspects() && p.agree(max(p.askingSince, p.now-o.Suspect-f.beat.slack), true, func(w *witness) bool { return w.Suspects }) {
		why := fmt.Sprintf("a quorum has heard nothing of the leader for %s", p.now-f.heard)
		if f.beat.deaf > 0 {
			why = "the leader does not hear a quorum"
		}
		p.election.shunned[f.leader] = p.now
		p.look(why, "leader", f.leader)
	}
}

// remoteLiveness is a part of remote.
type remoteLiveness struct{}

func (p *Peer) initDetector() {
	p.witnesses = map[int64]*witness{}
	if p.opt.Heartbeat > 0 {
		p.stamps = p.opt.Rand.Int63n(1 << 62)
	}
}
