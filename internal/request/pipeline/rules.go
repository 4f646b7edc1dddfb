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
func (s *shared) RuleUsage() []usage.RuleCounts { return s.limiter.Usage() }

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
	refusal := p.limiter.Screen(c.hello.SessionID, ids, earlier)
	if !refusal.Refuses() {
		return ""
	}
	p.limiter.CountRefusal(refusal)
	return whyNoPlace(refusal)
}

func whyNoPlace(r limiter.Refusal) string { return "limit." + r.Rule + " allows no more connections" }

// evict disconnects a client for which a rule has no place. Its session remembers that. A handshake
// renews a session before the client says who it is, so a client that is shut out would otherwise
// keep its locks for as long as it reconnects.
func (c *Client) evict(r limiter.Refusal) {
	c.session.Refused.Store(r)
	c.srv.limiter.CountRefusal(r)
	c.revoked.Store(true)
	c.link.Hangup(whyNoPlace(r))
}

// endUnusedSession ends the session that a closed connection has opened, if a rule has refused the client before its
// first request. A client gets its session before it says who it is, so its attempts could otherwise use up all
// sessions. While there are enough, the session stays, so that its client can try again.
func (p *Pipeline) endUnusedSession(c *Client) {
	m := c.limited.Match()
	refused := m != nil && m.Refusal.Refuses()
	unused := c.hello.SessionID == 0 && !c.admitted.Load() && c.session.Owner() == c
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

// applyRules waits until the rules let a request pass. It reports false if it has disconnected the client.
func (r *Reader) applyRules(c *Client, q *call, m *limiter.Match) bool {
	switch kind := q.row.kind; {
	case q.op == proto.OpCloseSession || c.revoked.Load():
		return true
	case m.Refusal.Refuses(): // only now, since an authentication may have shown the super user
		r.Propose()
		c.evict(m.Refusal)
		r.disconnect(c, "")
		return false
	case kind == kindPing || kind == kindSetWatches || kind == kindUnknown:
		return true
	}
	if q.row.slow(q.body) {
		r.viewer.close()
		r.worker.Yield()
	}
	if q.row == keeperMultiRead {
		q.decodeMembers(r.p.opt.MaxRecord) // for its paths; dispatch reports an error
	}
	paths := q.appendPaths(make([]string, 0, 8), r.p.opt.MaxRecord)
	q.ticket = m.Ticket(limiter.Request{Paths: paths, Write: q.row.kind == kindWrite, Bytes: 4 + headerLen + len(q.body)})
	return q.ticket == nil || r.hold(c, q)
}

// hold waits until a request's ticket passes. It reports false if it has disconnected the client.
func (r *Reader) hold(c *Client, q *call) bool {
	p, t := r.p, q.ticket
	for {
		began := p.now()
		wait := t.Pass(began)
		if wait == 0 {
			return true
		}
		if !r.keepHeld(c, began) {
			t.Cancel()
			return false
		}
		r.wait(c, func() {
			stop := p.opt.Scheduler.AfterFunc(min(wait, c.heldPingPeriod()-c.heldSincePing), t.Wake)
			defer stop()
			<-t.Woken()
		})
		// The request counts as received only now. The wait is not the server's latency, and a
		// check of the lease at the earlier time could answer for a session that has expired.
		q.received = p.now()
		c.heldSincePing += q.received - began
	}
}

// heldPingPeriod is how long a client is held between two unasked replies to a ping. kazoo gives up
// after a third of its timeout, less 0.4 s.
func (c *Client) heldPingPeriod() time.Duration { return min(time.Second, c.timeout()/8) }

// unaskedPing has the zxid -1, as an event has, so that a client can tell it from the reply to its own ping.
var unaskedPing = reply.AppendHeader(nil, &reply.Header{Xid: proto.XidPing, Zxid: -1})

// keepHeld does for a held client what its pings would do, which wait unread behind its requests. It
// reports false if it has disconnected the client.
func (r *Reader) keepHeld(c *Client, now time.Duration) bool {
	pingDue := c.heldSincePing >= c.heldPingPeriod()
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
		c.heldSincePing = 0
		c.out.AddFrames(unaskedPing, nil)
	}
	return true
}
