// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
)

const whyTransfer = "transferring leadership"

// heirVote is whom a server proposes in the election after a leadership transfer.
type heirVote struct {
	leader int64         // the old leader's successor, or noCandidate on a follower that yields (handover_to.go)
	ends   time.Duration // when the server proposes itself again
}

// handOver steps down in favour of the most advanced follower. This server votes for it, so
// the others agree at once. Without such a follower this server stays the leader.
func (l *leader) handOver(ev HandOver) {
	before := l.shuttingDown
	l.shuttingDown = before || ev.Ends
	if !l.serving() || l.replacing() || !l.hasHeir() {
		l.shuttingDown, l.p.out.Kept = before, true
		return
	}
	l.transferring = true
	l.tryLeave()
}

// handOverTo is like handOver, with only these voters as heirs. It reports whether one of them can lead.
func (l *leader) handOverTo(heirs []int64) bool {
	isHeir := func(f *learnerLink) bool { return l.mayLead(f) && slices.Contains(heirs, f.sid) }
	if l.replacing() || !slices.ContainsFunc(l.learners, isHeir) {
		return false
	}
	l.p.logLine(false, "transferring leadership: this server was removed from a voter's server list", "heirs", heirs)
	l.heirs = heirs
	l.handOver(HandOver{})
	return true
}

// mayLead reports whether a follower could be elected as things stand.
func (l *leader) mayLead(f *learnerLink) bool {
	c := l.p.committedConfig
	if l.heirs != nil && !slices.Contains(l.heirs, f.sid) {
		return false
	}
	return f.stage == sentUpToDate && !f.observer && c.IsVoter(f.sid) && c.Weight(f.sid) != 0 &&
		l.p.digest.mayInherit(f.sid)
}

func (l *leader) hasHeir() bool {
	return slices.ContainsFunc(l.learners, l.mayLead) && (!l.shuttingDown || l.dispensable())
}

// dispensable reports whether the up-to-date followers are a quorum without this server. If
// not, an heir could not serve and would be slow to notice that.
func (l *leader) dispensable() bool {
	return quorum.Reached(func(sid int64) bool {
		return sid != l.p.sid && slices.ContainsFunc(l.learners, func(f *learnerLink) bool {
			return f.sid == sid && f.stage == sentUpToDate && !f.observer
		})
	}, l.p.committedConfig, l.p.proposedConfig)
}

// tryLeave steps down once every proposal is committed and a follower has them all.
func (l *leader) tryLeave() {
	if !l.transferring || !l.serving() || l.p.lastCommitted < l.p.last {
		return
	}
	l.releaseFailedHeir()
	left := l.hasHeir()
	var heir *learnerLink
	for _, f := range l.learners {
		if !left || !l.mayLead(f) || f.lastProposalSent > f.acked {
			continue
		}
		if heir == nil || f.sid > heir.sid {
			heir = f
		}
	}
	switch {
	case heir != nil:
		l.p.heir = &heirVote{leader: heir.sid, ends: l.p.now + l.p.opt.sync()}
		l.p.logLine(false, "transferring leadership", "to", heir.sid)
		l.p.look(whyTransfer)
	case l.epochExhausted:
		l.p.look("the epoch has no zxids left")
	case !left:
		// The last heir has left. Proposals were dropped meanwhile, so this epoch cannot go
		// on. This server may lead the next one.
		l.p.out.Kept = true
		l.p.look("no server is available for a leadership transfer")
	}
	// Otherwise the next tick tries again.
}

// tickHeir withdraws the vote for an heir that is not elected in time, and returns when to call it next.
// If the heir had died, this server could otherwise never lead again, even with an oracle's consent.
func (p *Peer) tickHeir() time.Duration {
	if p.heir == nil || !p.election.looking {
		return never
	}
	if p.now < p.heir.ends {
		return p.heir.ends
	}
	p.heir = nil
	p.election.begin(p.now, p.ownVote())
	return never
}
