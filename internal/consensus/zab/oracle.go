// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// Two voters can only decide together. An oracle is something outside the ensemble that knows
// which of them is alive. It may let one go on alone: in an election, if the other has not
// answered, and as leader, until the other has its history again.
//
// The other voter follows as soon as it hears of a leader. Quorums no longer overlap by
// themselves. The oracle must never say yes to both servers, nor to one that lacks what the
// other decided alone.

// oracle is Oracle's last answer.
type oracle struct {
	until time.Duration // it says yes until then; 0: no
}

// answer records an answer. Like a server's heartbeat, it is valid for syncLimit.
func (o *oracle) answer(now, limit time.Duration, yes bool) {
	o.until = 0
	if yes {
		o.until = now + limit
	}
}

func (o *oracle) agrees(now time.Duration) bool { return now < o.until }

// alone reports whether this server may be elected without the other voter.
func (e *election) alone(now time.Duration) bool {
	if !e.oracle.agrees(now) || e.proposal.leader != e.sid || !e.supports(e.sid) {
		return false
	}
	for _, c := range []*quorum.Config{e.committedConfig, e.proposedConfig} {
		if c == nil || c.Quorum(e.supports) {
			continue
		}
		if _, two := c.Partner(e.sid); !two {
			return false
		}
	}
	return true
}

// leadsPair reports whether b comes from one of two voters and says that it leads. That is
// enough: it may lead alone, or this server completes the quorum.
func (e *election) leadsPair(from int64, b ballot) bool {
	return b.state == proto.Leading && b.leader == from && e.committedConfig.IsPair()
}

// oracleAllowsAlone reports whether this leader may do without the other voter of a membership.
// Before it serves it waits for one that is about to come. A voter that has restarted as an observer is still absent.
func (l *leader) oracleAllowsAlone(c *quorum.Config) bool {
	if !l.p.election.oracle.agrees(l.p.now) {
		return false
	}
	other, two := c.Partner(l.p.sid)
	if !two || !l.serving() && !l.p.election.wonAlone && !l.p.election.lost[other] {
		return false
	}
	for _, f := range l.learners {
		if f.sid == other && !l.neverVotes(f) && (f.stage >= ackedNewLeader || !l.serving()) {
			return false
		}
	}
	return true
}

// continueAlone does the work that waited for the other voter, if the oracle allows it.
func (l *leader) continueAlone() {
	if !l.oracleAllowsAlone(l.p.committedConfig) {
		l.leadsAlone = false
		return
	}
	l.checkInfos()
	l.checkEpochs()
	l.checkNewLeader()
	l.advanceCommit()
	if l.serving() && !l.leadsAlone {
		l.leadsAlone = true
		l.p.logLine(true, "leading alone: the other voter does not follow, and the oracle allows it")
	}
}

// aloneEpoch returns the first epoch >= least that this leader may begin without the other
// voter, which may have begun one of its own. One server uses odd epochs and the other even
// ones, so no zxid is used twice.
func (l *leader) aloneEpoch(least int64) int64 {
	other, two := l.p.committedConfig.Partner(l.p.sid)
	if !two || !l.oracleAllowsAlone(l.p.committedConfig) {
		return least
	}
	odd := int64(0)
	if l.p.sid < other {
		odd = 1
	}
	if least%2 != odd {
		least++
	}
	return least
}
