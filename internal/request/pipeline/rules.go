// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"time"

	"paddock/internal/data/datalimit"
	"paddock/internal/observe/usage"
	"paddock/internal/request/limiter"
	"paddock/internal/request/reply"
	"paddock/proto"
)

// This file applies the rules of the keys limit.NAME. A client that no rule can match pays only
// for loading a nil pointer.

// RuleUsage returns the counts of the rules in force.
func (s *shared) RuleUsage() []usage.RuleCounts { return s.admission.rules.Usage() }

// screen returns why a rule refuses a handshake, or "".
func (p *Pipeline) screen(c *Client) (why string) {
	ids := c.IDs()
	if p.opt.ACL.HasSuperLogin() { // any client may still prove to be the super user
		ids = nil
	}
	var earlier limiter.Refusal
	if s := p.sessions.Get(c.hello.SessionID); s != nil {
		earlier, _ = s.Refused.Load().(limiter.Refusal)
	}
	refusal := p.admission.rules.Screen(c.hello.SessionID, ids, earlier)
	if !refusal.Refuses() {
		return ""
	}
	p.admission.rules.CountRefusal(refusal)
	return whyNoPlace(refusal)
}

func whyNoPlace(r limiter.Refusal) string { return "limit." + r.Rule + " allows no more connections" }

// evict disconnects a client for which a rule has no place. Its session remembers that. A handshake
// renews a session before the client says who it is, so a client that is shut out would otherwise
// keep its locks for as long as it reconnects.
func (c *Client) evict(r limiter.Refusal) {
	c.session.Refused.Store(r)
	c.srv.admission.rules.CountRefusal(r)
	c.revoked.Store(true)
	c.link.Hangup(whyNoPlace(r))
}

// endUnusedSession ends the session that a closed connection has opened, if a rule has refused the client before its
// first request. A client gets its session before it says who it is, so its attempts could otherwise use up all
// sessions. While there are enough, the session stays, so that its client can try again.
func (p *Pipeline) endUnusedSession(c *Client) {
	m := c.admission.rules.Match()
	refused := m != nil && m.Refusal.Refuses()
	unused := c.hello.SessionID == 0 && !c.admission.admitted.Load() && c.session.Owner() == c
	crowded := p.memory.Policy().SessionsReached(p.memory.Use(), datalimit.UnusedSessionsAt)
	if !refused || !unused || !crowded || p.loading.Load() {
		return
	}
	v := p.tree.View(c.number)
	holdsLocks := v.NumEphemerals(c.session.ID()) > 0 // through a member that lacks the rule
	v.Close()
	if !holdsLocks {
		p.End(c.session.ID())
	}
}

// ticket returns the ticket with which a request passes the rates of the rules, or nil if none applies.
func (r *Reader) ticket(q *call, m *limiter.Match) *limiter.Ticket {
	kind := q.row.kind
	if kind == kindPing || kind == kindSetWatches || kind == kindUnknown {
		return nil
	}
	if q.row.slow(q.body) {
		r.yield()
	}
	if q.row == keeperMultiRead {
		q.decodeMembers(r.p.opt.MaxRecord) // for its paths; dispatch reports an error
	}
	paths := q.appendPaths(make([]string, 0, 8), r.p.opt.MaxRecord)
	return m.Ticket(limiter.Request{Paths: paths, Write: kind == kindWrite, Bytes: 4 + headerLen + len(q.body)})
}

// heldPingPeriod is how long a client is held between two unasked replies to a ping. kazoo gives up
// after a third of its timeout, less 0.4 s.
func (c *Client) heldPingPeriod() time.Duration { return min(time.Second, c.timeout()/8) }

// unaskedPing has the zxid -1, as an event has, so that a client can tell it from the reply to its own ping.
var unaskedPing = reply.AppendHeader(nil, &reply.Header{Xid: proto.XidPing, Zxid: -1})

// keepHeld does for a held client what its pings would do, which wait unread behind its requests. It
// reports false if it has disconnected the client.
func (r *Reader) keepHeld(c *Client, now time.Duration) bool {
	pingDue := c.reader.heldSincePing >= c.heldPingPeriod()
	closed := pingDue && (c.out.Closed() || !c.link.Alive())
	if closed || r.p.stopped.Load() || c.revoked.Load() || c.session.Closing() {
		r.disconnect(c, "")
		return false
	}
	c.touch(now)
	if c.lapsed(c.session, now) { // a reply would tell the client that it still has its locks
		r.disconnect(c, whyLapsed)
		return false
	}
	if pingDue {
		c.reader.heldSincePing = 0
		c.out.AddFrames(unaskedPing, nil)
	}
	return true
}
