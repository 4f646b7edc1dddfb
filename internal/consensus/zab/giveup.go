// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"time"

	"paddock/internal/consensus/quorum"
)

// The steps from an election to the service take milliseconds, unless data is transferred. So an
// elected leader and its voters ask each other (silence.go), and do not wait InitLimit for one
// that is gone.

// patience is how long a server that has just been elected, or has voted for one, may be silent.
// It doubles with each miss, since the network may be that slow.
func (p *Peer) patience() time.Duration { return min(p.opt.init(), 2*p.opt.Suspect<<min(p.misses, 16)) }

// ban is how long a server that answers, but cannot be dialled, is no candidate. Its other voters
// find that out meanwhile.
func (o *Options) ban() time.Duration { return 4 * o.Suspect }

// absent reports whether a paddock has answered no question for too long since it was last heard
// of otherwise.
func (p *Peer) absent(sid int64, heard time.Duration) bool {
	w := p.witnesses[sid]
	return w != nil && p.now >= max(heard, w.asked, p.awake)+p.patience()
}

// giveUp leaves an elected leader that does not act. Only the transfer of data may take InitLimit.
func (f *learner) giveUp() bool {
	p := f.p
	if f.state == serving || f.state == saving || p.restoring != nil {
		return false
	}
	why, until := "the elected leader does not answer", p.now
	if !p.absent(f.server, f.heard) {
		if f.state != dialing || p.witnesses[f.server] == nil || p.now < max(f.heard, p.awake)+2*p.patience() {
			return false
		}
		why, until = "the elected leader cannot be dialled", p.now+p.opt.ban()
	}
	p.misses++
	if !f.observer {
		p.election.shunned[f.server] = until
	}
	p.look(why, "leader", f.leader, "via", f.server)
	return true
}

// giveUp ends the wait for a quorum that cannot come.
func (l *leader) giveUp() bool {
	p := l.p
	if l.serving || p.opt.Heartbeat == 0 {
		return false
	}
	may := func(sid int64) bool {
		for _, f := range l.learners {
			if f.sid == sid {
				return f.stage >= inSync || !p.absent(sid, f.heard)
			}
		}
		switch w := p.witnesses[sid]; {
		case sid == p.sid || p.now < max(p.tookRole, p.awake)+p.patience():
			return true
		case w != nil:
			return w.follows && !p.absent(sid, 0)
		}
		return !p.election.lost[sid]
	}
	can := func(c *quorum.Config) bool { return c == nil || c.Quorum(may) || l.without(c) }
	if can(p.committed) && can(p.seen) {
		return false
	}
	p.misses++
	p.look("the voters that elected this server are gone, or look for another")
	return true
}
