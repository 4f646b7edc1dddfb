// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
)

// Replace asks a serving leader to replace the ensemble's data (docs/internals/consensus.md#restore).
// The leader stops proposing, and Out.Restore asks the driver for a snapshot with the epoch's next
// zxid. No other server can use that zxid. So the snapshot is like a proposal that only the leader
// has logged: the next epoch commits it, by SNAP, or truncates it.
//
// The leader keeps its followers until the snapshot is loaded. It then begins the next epoch
// without an election, so there is none that it could lose.
//
// Without Out.Restore the peer has refused, and nothing has changed.
type Replace struct {
	After int64 // if this server leads the next epoch, that is later than this one
}

// Loading says that the work for a Replace has made progress. Without that for SyncLimit, the leader
// counts as stalled and lets the others go on.
type Loading struct{}

func (Replace) event() {}
func (Loading) event() {}

// renewal is a leader's state from a Replace until a quorum has accepted its next epoch. Safety does
// not depend on it.
type renewal struct {
	stallAt time.Duration // while the data is loaded

	// Afterwards the voters' links of the old epoch stay open. Followers that all lose their leader
	// would elect another without waiting for its vote.
	held  []*learnerLink
	epoch int64         // whose followers are called; 0 if there is an election after all
	at    time.Duration // the next call; in an election, when to give up on a silent voter
}

// callEvery is the time between two calls to the followers of the old epoch.
const callEvery = 50 * time.Millisecond

func (l *leader) replace(ev Replace) {
	p := l.p
	if !l.serving || l.leaving || l.mute || p.seen != nil {
		return
	}
	p.line(false, "restoring a backup")
	p.promised = max(p.promised, ev.After)
	p.renewal = renewal{stallAt: p.now + p.opt.sync()}
	l.mute, p.stage = true, Synchronization
	p.became()
	p.restore(Restore{Zxid: l.proposed + 1, Replace: true}, func(Restored) { l.succeed() })
}

// replacing reports whether this leader is loading new data.
func (l *leader) replacing() bool { return l.p.restoring != nil }

// succeed ends the epoch, and begins the next under the same leader. A voter without Extra would not
// hear the call, so with one of those there is an election.
func (l *leader) succeed() {
	p := l.p
	r := renewal{epoch: p.epoch}
	l.learners = slices.DeleteFunc(l.learners, func(f *learnerLink) bool {
		hold := p.committed.IsVoter(f.sid)
		if hold {
			r.held = append(r.held, f)
		}
		return hold
	})
	if slices.ContainsFunc(r.held, func(f *learnerLink) bool { return p.plain[f.sid] }) {
		r.epoch, r.at = 0, p.now+p.opt.sync()/2 // the followers wait for syncLimit
	} else {
		p.next = &vote{leader: p.sid, zxid: p.last, round: p.election.round, peerEpoch: p.current}
	}
	p.look(whyRestored)
	p.renewal = r
}

const whyRestored = "a backup is restored"

// tickRenewal does what is due in a renewal, and returns when more will be.
func (p *Peer) tickRenewal() time.Duration {
	r := &p.renewal
	switch l := p.lead; {
	case l != nil && l.replacing():
		return l.tickReplace()
	case len(r.held) == 0 || p.settling:
		return never
	case r.epoch == 0 || l == nil || l.ackFrozen:
		return p.release()
	case p.now >= r.at:
		r.at = p.now + min(callEvery, p.opt.Tick/2)
		for _, f := range r.held {
			p.election.send(f.sid, p.election.current)
		}
	}
	return r.at
}

// tickReplace keeps all but the pings away from a leader without a tree.
func (l *leader) tickReplace() time.Duration {
	p := l.p
	p.out.Requests = p.out.Requests[:0] // the next SNAP disconnects their clients
	for _, f := range slices.Clone(l.learners) {
		if f.stage != isServed {
			p.close(f.link, whyRestored)
			l.forget(f)
		}
	}
	if p.now >= p.renewal.stallAt {
		p.look("the restore has stalled", "for", p.opt.sync())
		return never
	}
	return p.renewal.stallAt
}

// release closes the held links, and returns when to call it again. In an election it lets only as
// many voters go as this server needs for a quorum. They are too few to elect another.
func (p *Peer) release() time.Duration {
	for r := &p.renewal; len(r.held) > 0; r.held = r.held[1:] {
		if r.epoch == 0 && p.now < r.at && p.enoughAreFree() {
			return r.at
		}
		p.close(r.held[0].link, "this server leads that epoch no more")
		r.at = max(r.at, p.now+p.opt.Tick)
	}
	return never
}

// enoughAreFree reports whether the voters that are not held may still begin this server's next epoch.
func (p *Peer) enoughAreFree() bool {
	e := p.election
	if !e.looking {
		return p.lead != nil && !p.lead.ackFrozen
	}
	undecided := func(id int64) bool {
		_, heard := p.plain[id]
		return heard && !e.lost[id] && !e.backs(id) && !slices.ContainsFunc(p.renewal.held, func(f *learnerLink) bool { return f.sid == id })
	}
	return slices.ContainsFunc(e.voters, undecided) || quorum.Reached(e.backs, e.committed, e.seen)
}

// renews returns the epoch whose followers this leader calls to its next one, or 0.
func (p *Peer) renews() int64 {
	if p.lead == nil || len(p.renewal.held) == 0 {
		return 0
	}
	return p.renewal.epoch
}

// called follows this server's leader into its next epoch. A stale call names an earlier epoch.
func (p *Peer) called(ev Notified) {
	if p.committed.IsVoter(ev.From) {
		p.plain[ev.From] = ev.Extra == nil
	}
	if f := p.learn; f != nil && !f.observer && ev.From == f.leader && ev.Extra != nil && f.epoch != 0 && ev.Extra.Renews == f.epoch {
		p.next = &vote{leader: f.leader, zxid: p.last, round: p.election.round, peerEpoch: f.epoch}
		p.look(whyRestored, "leader", f.leader)
	}
}
