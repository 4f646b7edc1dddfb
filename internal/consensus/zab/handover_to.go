// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"paddock/internal/consensus/liveness"
	"paddock/proto"
)

// chosenHeir is a leadership transfer to a member that an operator has named.
//
// Among equal logs the highest ID wins an election. So the leader's pings first ask the followers with higher IDs than
// the heir's to yield: to be no candidates in the next election. The leader keeps serving meanwhile, so it can still
// refuse. Once they have confirmed, and the heir has proved to be alive, the usual transfer follows (handover.go).
//
// Safety does not depend on this. A follower that yields still votes only for a log that is at least as new as its own.
type chosenHeir struct {
	sid      int64
	round    uint64        // the first round of pings that asks to yield
	zxid     proto.Zxid    // the last proposal at that time, which the heir must have logged
	deadline time.Duration // of the confirmations, and then of the heir's last acknowledgement
}

// chooseHeir begins a transfer to one member, or refuses it.
func (l *leader) chooseHeir(sid int64) {
	if l.chosen != nil {
		l.p.out.NotHanded = errLeaderChanges
		return
	}
	l.p.out.NotHanded = l.whyCannotLead(sid)
	if l.p.out.NotHanded != nil {
		return
	}
	l.chosen = &chosenHeir{sid: sid, round: l.round + 1, zxid: l.proposed, deadline: l.p.now + l.p.opt.Tick}
	l.ping()
}

var errLeaderChanges = errors.New("a leadership transfer, a membership change or a restore is in progress")

// linkOf returns the link of a learner, or nil.
func (l *leader) linkOf(sid int64) *learnerLink {
	for _, f := range l.learners {
		if f.sid == sid && f.stage >= sentNewLeader {
			return f
		}
	}
	return nil
}

// whyCannotLead returns nil if a member could be elected as things stand.
func (l *leader) whyCannotLead(sid int64) error {
	config := l.p.committedConfig
	_, isMember := config.Member(sid)
	f := l.linkOf(sid)
	switch {
	case !l.serving() || l.isChanging():
		return errLeaderChanges
	case !isMember:
		return fmt.Errorf("server %d is not a member; the voters are %v", sid, config.Voters())
	case !config.IsVoter(sid) || (f != nil && f.observer):
		return fmt.Errorf("server %d is an observer", sid)
	case config.Weight(sid) == 0:
		return fmt.Errorf("server %d has the weight 0", sid)
	case f == nil || f.stage != sentUpToDate:
		return fmt.Errorf("server %d is not connected to the leader, or is still syncing", sid)
	case !l.p.digest.mayInherit(sid):
		return fmt.Errorf("the data of server %d may differ from the other servers'", sid)
	case f.bits&liveness.AnswerStalled != 0:
		return fmt.Errorf("the disk of server %d hangs", sid)
	}
	return nil
}

// mustYield reports whether a follower would win the election against the chosen heir.
func (l *leader) mustYield(f *learnerLink) bool {
	if l.chosen == nil || f.observer || f.sid <= l.chosen.sid {
		return false
	}
	return l.p.committedConfig.Weight(f.sid) != 0
}

// checkChosenHeir runs after every step. It starts the transfer when the heir would win, and refuses it if the heir
// cannot lead any more or the deadline has passed.
func (l *leader) checkChosenHeir() {
	c := l.chosen
	if c == nil || l.transferring {
		return
	}
	err := l.whyCannotLead(c.sid)
	if err == nil {
		err = l.whyWouldLose()
		if err != nil && l.p.now < c.deadline {
			return
		}
	}
	if err != nil {
		l.chosen = nil // the next pings withdraw the request to yield
		l.p.out.NotHanded = err
		return
	}
	c.deadline = l.p.now + l.p.opt.Tick
	l.heirs = []int64{c.sid}
	l.handOver(HandOver{})
}

// whyWouldLose returns nil once the chosen heir has caught up, and each follower that would beat it yields.
func (l *leader) whyWouldLose() error {
	c := l.chosen
	heir := l.linkOf(c.sid)
	if heir.pings.Confirmed < c.round {
		return fmt.Errorf("server %d did not respond within %v", c.sid, l.p.opt.Tick)
	}
	if heir.acked < min(c.zxid, heir.lastProposalSent) {
		return fmt.Errorf("server %d is more than %v behind the leader", c.sid, l.p.opt.Tick)
	}
	for _, f := range l.learners {
		switch {
		case !l.mustYield(f):
		case f.pings.Confirmed < c.round:
			return fmt.Errorf("server %d could win the election with its higher ID, and did not respond within %v",
				f.sid, l.p.opt.Tick)
		case f.bits&liveness.AnswerYields == 0:
			return fmt.Errorf("server %d would win the election with its higher ID, "+
				"because it runs Apache ZooKeeper", f.sid)
		}
	}
	return nil
}

// releaseFailedHeir lets any follower take over if the chosen heir fails while writes are paused. It is too late to
// refuse then, because proposals have been dropped.
func (l *leader) releaseFailedHeir() {
	if l.chosen == nil {
		return
	}
	if l.p.now >= l.chosen.deadline || !slices.ContainsFunc(l.learners, l.mayLead) {
		l.chosen, l.heirs = nil, nil
	}
}

// yield keeps this follower from being a candidate for half a tick. That must be short: if the leader has crashed
// instead of stepping down, this follower may be the only server that can win.
func (p *Peer) yield() {
	p.heir = &heirVote{leader: noCandidate, ends: p.now + p.opt.Tick/2}
}

// repeatHeir resends this server's vote in a transfer to a follower that yields. That follower may have missed it,
// and the election does not respond to a vote without a candidate.
func (p *Peer) repeatHeir(ev Notified) {
	e := p.election
	votesForHeir := p.heir != nil && e.looking && e.proposal.leader != noCandidate
	senderYields := ev.Note.State == proto.Looking && ev.Note.Leader == noCandidate && e.isVoter(ev.From)
	// A sender that responds to the repeated vote would trigger another one, without end.
	senderWouldRespond := ev.Note.ElectionEpoch > e.round || p.echoes(ev.From)
	if votesForHeir && senderYields && !senderWouldRespond {
		e.repeat(ev.From)
	}
}
