// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"paddock/internal/data/session"
	"paddock/proto"
)

// This file supports observer masters: followers that relay between observers and the leader
// (docs/protocol/quorum.md#observer-masters). Relay and RelayRevalidate run on such a follower, and changeRelay on its
// observers.
//
// The leader sees the observers' sessions as the follower's own. So the follower itself must keep a session from being
// used through two servers at once, and does that by recording the observer as the session's owner.

// Relay calls forward to pass on a request of the observer from, unless the session has moved to another server. A sync
// is always forwarded: it is harmless, and the observer matches responses to syncs by their order.
func (p *Pipeline) Relay(from, session int64, op proto.OpCode, forward func()) (moved bool) {
	p.asLearner(func(*learner) {
		s := p.sessions.Get(session)
		moved = s != nil && op != proto.OpCreateSession && op != proto.OpSync && !s.Claim(member(from))
		if moved {
			p.opt.Logger.Warn("rejected a request forwarded by an observer: the session has moved to another server",
				"from", from, "session", proto.SessionID(session), "op", op)
		} else {
			forward()
		}
	})
	return moved
}

// RelayRevalidate moves a session to the observer from, and calls forward to pass on the observer's REVALIDATE.
func (p *Pipeline) RelayRevalidate(from, session int64, forward func()) {
	p.asLearner(func(*learner) {
		if s := p.sessions.Get(session); s != nil {
			if c, ok := s.Owner().(*Client); ok {
				c.drop("")
			}
			s.SetOwner(member(from))
		}
		forward()
	})
}

// changeRelay is called when this observer rejoins the same epoch, before or after using an observer master. The old
// master may still forward a write, and the new one may have another owner recorded for a session. So clients of global
// sessions must reconnect, which sets the owner. A local session has no recorded owner, so it is ended if one of its
// forwarded writes has an unknown outcome (Adrift). p.mu is held.
func (p *Pipeline) changeRelay() {
	for _, c := range p.clients.all() {
		if _, forwarded := c.queue.pendingWrite(); forwarded || !c.session.Local() {
			c.drop("this observer has reconnected to an observer master, so the client must reconnect")
		}
	}
	p.sessions.Each(func(s *session.Session) {
		// End succeeds for a local session, and Fail for one whose upgrade is in flight. Neither affects a global one.
		if s.Adrift.Load() && (s.End() || s.Fail()) {
			p.proposals.takeCreateSession(s.ID(), proto.OpCreateSession)
			p.endSession(s)
		}
	})
}
