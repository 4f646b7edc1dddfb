// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"fmt"
	"time"

	"paddock/proto"
)

// sessionJudge knows the life of each session.
type sessionJudge struct {
	given  map[int64]bool       // a client has received this id
	opened map[int64]proto.Zxid // its createSession is committed
	ending map[int64]bool       // a leader has decided its end, which may never be committed
	ended  map[int64]proto.Zxid // its closeSession is committed
	lapsed map[int64]bool       // and its client has not asked for that
}

func newSessionJudge() sessionJudge {
	return sessionJudge{map[int64]bool{}, map[int64]proto.Zxid{}, map[int64]bool{}, map[int64]proto.Zxid{}, map[int64]bool{}}
}

// checkLifetime checks a newly committed transaction: a session does nothing after
// its end, and only a global session owns znodes.
func (r *run) checkLifetime(m *moment) {
	id := m.txn.Session
	switch {
	case m.txn.Type == proto.OpError, refusal(m.code()): // a refused multi keeps its type
		if m.code() == proto.ErrSessionMoved {
			r.trace("late-write", id)
		}
	case m.txn.Type == proto.OpCloseSession:
		r.lapsed[id] = r.lapsed[id] || r.ended[id] == 0 && !closedByClient(&m.txn)
		r.ended[id] = m.zxid
		if !closedByClient(&m.txn) && m.state != m.prev.state {
			r.trace("ephemerals-expired", id)
		}
	case r.ended[id] != 0:
		r.fail("session %v has a %v at %s, after its end at %s", proto.SessionID(id), m.txn.Type, short(m.zxid), short(r.ended[id]))
	case m.txn.Type == proto.OpCreateSession && r.opened[id] == 0:
		r.opened[id] = m.zxid
		if r.given[id] {
			r.trace("session-upgraded", id)
		}
	}
	for i, n := range m.state {
		if n.owner != 0 && !m.has(n.owner) {
			r.fail("%s belongs to session %v, which does not exist at %s", pathOf(i), proto.SessionID(n.owner), short(m.zxid))
		}
	}
}

// witness records when the client of each session last showed that it was alive. The
// judge keeps it beside the pipeline, and it reaches the leader with the PINGs.
type witness map[int64]time.Duration

func (v *service) hear(session int64) {
	v.noteSign(session)
	if v.serves() && v.applied.has(session) {
		v.heard[session] = v.s.r.now
	}
}

// hearWaiting counts a client as alive while its handshake waits: it cannot ping.
func (v *service) hearWaiting() {
	for _, c := range v.conns {
		if c.resuming() && !c.eof {
			v.hear(c.hello.SessionID)
		}
	}
}

func closedByClient(t *proto.Txn) bool { return t.Cxid != 0 && t.Cxid != proto.XidEnded }

// checkEnd checks a proposed closeSession. A leader expires a session only after it has
// led for a whole timeout without any sign of the client.
func (v *service) checkEnd(t *proto.Txn) {
	r := v.s.r
	r.ending[t.Session] = true
	if closedByClient(t) || v.doomed[t.Session] || v.s.gone || r.predatesLoss(t.Session, v.applied) {
		return
	}
	v.hearWaiting()
	silent := time.Duration(float64(r.now-max(v.since, v.heard[t.Session])) * v.s.rate)
	if silent+time.Millisecond < r.set.timeout { // the tracker counts whole milliseconds
		v.s.fail("expires session %v after %v of silence, before its timeout of %v", proto.SessionID(t.Session), silent, r.set.timeout)
	}
}

// checkLease is called when a server has served frames. No server answers a session's ping after
// its expiry is committed: the client would think that it still holds its locks. A leader with
// Apache's timing tells its learners too little for that.
func (c *conn) checkLease(pings bool) {
	r, id := c.client.r, c.pc.Session().ID()
	if r.lapsed[id] && !c.hungUp && !c.v.s.gone && r.set.plain == 0 && (pings || c.v.mode != leading) {
		c.v.s.fail("answers session %v after its expiry at %s", proto.SessionID(id), short(r.ended[id]))
	}
}

// noteRole is called before the pipeline takes a role, in which it starts the waiting
// handshakes again.
func (c *conn) noteRole() {
	if c.resuming() && c.v.mode != paused {
		c.abandoned = c.eof
		c.client.r.trace("handshake-held", c.id)
	}
	if c.ready && !c.hungUp && c.v.serves() && c.pc.Waiting() > 0 {
		c.client.r.trace("requests-held", c.id)
	}
}

// checkWelcome checks that a handshake takes no session away from the connection that
// its client uses now, as far as the server can tell.
func (c *conn) checkWelcome() {
	if c.hungUp || c.hello.SessionID == 0 {
		return
	}
	id, newest := proto.SessionID(c.hello.SessionID), c.v.newest[c.hello.SessionID]
	switch {
	case c.abandoned:
		c.v.s.fail("gives session %v to a connection that its client had closed", id)
	case newest.hungUp && !newest.eof && newest.hello.LastZxidSeen == c.hello.LastZxidSeen:
		c.v.s.fail("gives session %v to the older of two handshakes", id)
	}
}

// checkSession checks the answer to a handshake.
func (c *client) checkSession(a *proto.ConnectResponse) {
	r := c.r
	switch {
	case a.TimeOut <= 0:
		c.checkExpired()
	case a.ReadOnly && !c.conn.hello.ReadOnly:
		c.fail("is served read-only, which it does not accept")
	case c.session == 0 && r.given[a.SessionID], c.session != 0 && c.session != a.SessionID:
		c.fail("is given %v, the session of another client", proto.SessionID(a.SessionID))
	case r.ended[c.session] != 0 && c.conn.known.upTo(r.ended[c.session]).zxid == r.ended[c.session]:
		c.fail("is resumed after its end")
	default:
		r.given[a.SessionID] = true
	}
}

// checkExpired checks a server's claim that the session has expired. The answer to a
// handshake has no zxid. Until the client has seen one, it may reach a server that is
// too far behind to know its session.
func (c *client) checkExpired() {
	if z := c.r.opened[c.session]; z != 0 && z <= c.seen && !c.r.ending[c.session] {
		c.fail("is reported as expired, but no leader has ended it")
	}
}

// checkAnswered checks that a server at peace leaves no request without a reply.
func (c *client) checkAnswered() {
	v, q := c.conn.v, c.open[0]
	if waited := c.r.now - max(q.call, v.since); v.serves() && waited > 4*c.r.set.patience {
		c.fail("has no reply to request %d after %v", q.xid, waited)
	}
}

// leftover names what a server still holds after all clients have left, or returns "".
func (v *service) leftover() string {
	view := v.tree.View(0)
	defer view.Close()
	sessions := max(v.pipe.Sessions().Len(), len(view.Sessions()))
	switch {
	case len(v.tasks) > 0:
		return "work for its applier"
	case len(v.conns) > 0:
		return fmt.Sprintf("connection %x", v.conns[0].id)
	case v.pipe.Outstanding() != 0:
		return fmt.Sprintf("%d outstanding requests", v.pipe.Outstanding())
	case sessions > 0 && !v.s.r.set.lasting():
		return fmt.Sprintf("%d sessions that do not expire", sessions)
	}
	return ""
}
