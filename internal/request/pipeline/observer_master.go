// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"paddock/internal/data/session"
	"paddock/proto"
)

// A follower may stand between observers and the leader
// (docs/protocol/quorum.md#observer-masters). The leader then takes the observers'
// sessions for the follower's own. So the follower must keep a session from being used
// through two servers at once, as the leader does among its learners. It records the
// observer as the session's owner.

// Relay calls pass to forward a request of the observer from. It does not if the request
// is late, because its session has moved. A sync always passes: it does no harm, and the
// observer counts the answers.
func (p *Pipeline) Relay(from, session int64, op proto.OpCode, pass func()) (late bool) {
	p.asLearner(func(*learner) {
		s := p.sessions.Get(session)
		if late = s != nil && op != proto.OpCreateSession && op != proto.OpSync && !s.Claim(member(from)); late {
			p.opt.Logger.Warn("rejected a request forwarded by an observer: the session has moved to another server",
				"from", from, "session", proto.SessionID(session), "op", op)
		} else {
			pass()
		}
	})
	return late
}

// RelayRevalidate moves a session to the observer from, and calls pass to forward the
// observer's REVALIDATE.
func (p *Pipeline) RelayRevalidate(from, session int64, pass func()) {
	p.asLearner(func(*learner) {
		if s := p.sessions.Get(session); s != nil {
			if c, ok := s.Owner().(*Client); ok {
				c.drop("")
			}
			s.SetOwner(member(from))
		}
		pass()
	})
}

// changeRelay is called when an observer joins the same epoch again. Its earlier master may still
// forward a write, and the present one may know another owner of a session. So global sessions
// must resume, which names their owner. A local session has none, and ends if a write of it is
// adrift. p.mu is held.
func (p *Pipeline) changeRelay() {
	for _, c := range p.clients.all() {
		if _, forwarded := c.queue.pendingWrite(); forwarded || !c.session.Local() {
			c.drop("this observer has reconnected to an observer master, so the client must reconnect")
		}
	}
	p.sessions.Each(func(s *session.Session) {
		if s.Adrift.Load() && (s.End() || s.Fail()) {
			p.proposals.takeCreateSession(s.ID(), proto.OpCreateSession)
			p.endSession(s)
		}
	})
}
