// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"time"

	"paddock/proto"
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
// counts as stalled and lets the others continue.
type Loading struct{}

func (Replace) event() {}
func (Loading) event() {}

// renewal is a leader's state from a Replace until a quorum has accepted its next epoch. Safety does not depend on
// it: it only spares an election, which a server without the new data could win.
//
//	loading     leader.replace has asked the driver for the snapshot, and the leader only pings: tickReplace
//	announcing  leader.succeed has begun the next epoch, and brings the voters over: announceRenewal
//	over        a quorum has accepted that epoch, or the role has ended: release
type renewal struct {
	stallAt time.Duration // while loading: when the leader gives up

	// While announcing, the voters' links of the old epoch stay open. Followers that all lose their leader
	// would elect another without waiting for its vote.
	held     []*learnerLink
	followed []int64       // the voters that were held at first
	epoch    int64         // the old epoch
	at       time.Duration // of the next announcement
}

// announceEvery is the time between two announcements to the followers of the old epoch.
const announceEvery = 50 * time.Millisecond

func (l *leader) replace(ev Replace) {
	p := l.p
	if !l.serving() || l.isChanging() {
		return
	}
	if !l.canRenew() && p.committedConfig.Quorum(l.reaches) {
		return // it would need an election, which the others could win
	}
	p.logLine(false, "restoring a backup")
	p.peerAcceptedEpoch = max(p.peerAcceptedEpoch, ev.After)
	p.renewal = renewal{stallAt: p.now + p.opt.sync()}
	l.commitsStopped, p.stage = true, Synchronization
	p.became()
	p.restore(Restore{Zxid: l.proposed + 1, Replace: true}, func(Restored) { l.succeed() })
}

// isChanging reports whether this leader is about to leave its epoch, or has a reconfig in flight.
func (l *leader) isChanging() bool {
	return l.transferring || l.commitsStopped || l.p.proposedConfig != nil
}

// replacing reports whether this leader is loading new data.
func (l *leader) replacing() bool { return l.p.restoring != nil }

// reaches reports whether another server follows this leader, or may do so soon. A young leader
// also expects those whose votes it has never received.
func (l *leader) reaches(id int64) bool {
	p := l.p
	isExpected := p.remote(id).voted || p.now < l.began+p.opt.sync()
	mayConnect := isExpected && !p.election.lost[id]
	return id != p.sid && (l.linked(id) || mayConnect)
}

func (l *leader) linked(id int64) bool {
	return slices.ContainsFunc(l.learners, func(f *learnerLink) bool { return f.sid == id })
}

// canRenew reports whether each follower can come to the next epoch without an election. A voter
// without Extra ignores the announcement. It follows only a leader that a quorum of the others names.
func (l *leader) canRenew() bool {
	p := l.p
	served := map[int64]bool{p.sid: true}
	for _, f := range l.learners {
		served[f.sid] = f.stage == sentUpToDate
	}
	return !slices.ContainsFunc(p.election.voters, func(sid int64) bool {
		return p.remote(sid).plain && !p.committedConfig.Quorum(func(id int64) bool { return id != sid && served[id] })
	})
}

// succeed ends the epoch, and begins the next under the same leader. Where that needs an election,
// the other voters are too few to win it.
func (l *leader) succeed() {
	p := l.p
	r := renewal{epoch: p.epoch}
	if l.canRenew() {
		l.learners = slices.DeleteFunc(l.learners, func(f *learnerLink) bool {
			hold := p.committedConfig.IsVoter(f.sid)
			if hold {
				r.held, r.followed = append(r.held, f), append(r.followed, f.sid)
			}
			return hold
		})
		p.appointed = &vote{leader: p.sid, zxid: p.last, round: p.election.round, peerEpoch: p.currentEpoch}
	}
	p.look(whyRestored)
	p.renewal = r
}

const whyRestored = "a backup is restored"

// tickRenewal advances a renewal through the phases listed on that type, and returns when it is needed next.
func (p *Peer) tickRenewal() time.Duration {
	r := &p.renewal
	switch l := p.lead; {
	case l != nil && l.replacing():
		return l.tickReplace()
	case len(r.held) == 0 || p.awaitingDisk:
		return never
	case l == nil || l.phase >= epochAcked:
		p.release()
		return never
	case p.now >= r.at:
		r.at = p.now + min(announceEvery, p.opt.Tick/2)
		l.announceRenewal()
	}
	return r.at
}

// announceRenewal brings the held voters to the next epoch. One that ignores the announcement is disconnected, as long
// as a quorum still names this leader. It then finds no election, only a leader to join. Until then
// it gets pings, so it waits however slow the others are.
func (l *leader) announceRenewal() {
	p, r := l.p, &l.p.renewal
	for _, f := range slices.Clone(r.held) {
		switch {
		case !p.remote(f.sid).plain:
			p.election.send(f.sid, p.election.result)
		case l.phase < epochChosen && l.isNamedWithout(f.sid):
			p.close(f.link, whyRestored)
			r.held = slices.DeleteFunc(r.held, func(h *learnerLink) bool { return h == f })
		case p.committedConfig.Quorum(l.isLinkedOrHeld):
			p.send(f.link, packet(proto.PacketPing, p.last))
		default:
			// The others may elect a leader now, and this voter would keep its clients' sessions alive.
			p.look("lost quorum: too few followers are in sync")
			return
		}
	}
}

// isLinkedOrHeld reports whether a server is this leader, or has a live link to it in the new or the old epoch.
func (l *leader) isLinkedOrHeld(id int64) bool {
	p := l.p
	isAlive := func(f *learnerLink) bool { return f.sid == id && p.now < f.lastHeard+p.opt.sync() }
	return id == p.sid || l.linked(id) || slices.ContainsFunc(p.renewal.held, isAlive)
}

// isNamedWithout reports whether a quorum without one voter names this leader in its votes. A voter that missed the
// old epoch does not count: it may name this leader with an earlier epoch, and its vote then matches no other.
func (l *leader) isNamedWithout(sid int64) bool {
	p := l.p
	return p.committedConfig.Quorum(func(id int64) bool {
		isOtherFollower := id != sid && l.isLinkedOrHeld(id) && slices.Contains(p.renewal.followed, id)
		return id == p.sid || isOtherFollower
	})
}

// received records that a held voter is alive.
func (r *renewal) received(link LinkID, now time.Duration) {
	for _, f := range r.held {
		if f.link == link {
			f.lastHeard = now
		}
	}
}

// tickReplace keeps all but the pings away from a leader without a tree.
func (l *leader) tickReplace() time.Duration {
	p := l.p
	p.out.Requests = p.out.Requests[:0] // the next SNAP disconnects their clients
	for _, f := range slices.Clone(l.learners) {
		if f.stage != sentUpToDate {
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

// release closes the held links.
func (p *Peer) release() {
	for _, f := range p.renewal.held {
		p.close(f.link, "this server is no longer the leader of that epoch")
	}
	p.renewal.held = nil
}

// renews returns the epoch whose followers this leader is bringing to its next one, or 0.
func (p *Peer) renews() int64 {
	if p.lead == nil || len(p.renewal.held) == 0 {
		return 0
	}
	return p.renewal.epoch
}

// followRenewal follows this server's leader into its next epoch. A stale announcement names an earlier epoch.
func (p *Peer) followRenewal(ev Notified) {
	ln := p.learn
	if ln == nil || ln.observer || ev.From != ln.leader {
		return
	}
	renewsThisEpoch := ev.Extra != nil && ln.epoch != 0 && ev.Extra.Renews == ln.epoch
	if renewsThisEpoch {
		p.appointed = &vote{leader: ln.leader, zxid: p.last, round: p.election.round, peerEpoch: ln.epoch}
		p.look(whyRestored, "leader", ln.leader)
	}
}
