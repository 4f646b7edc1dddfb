// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"slices"
	"time"

	"paddock/internal/data/session"
)

// Every answer tells a client that its session is alive, and so that it still holds its locks.
// In an ensemble another server may expire the session. So each client has a lease: the time
// until which no leader does (docs/internals/consensus.md#leases). A client whose lease has ended gets no
// more answers, and a lease that has ended is not renewed.

// ownLease is the lease of a leader's client. The leader itself decides its expiry.
const ownLease = -1

// term returns how long a lease lasts. It is shorter than the timeout, since clocks differ.
func term(timeout time.Duration) time.Duration { return timeout - timeout/20 }

// patience returns two thirds of a session's timeout. Client libraries give up a silent
// server after that time, and use the rest to find another.
func patience(timeout time.Duration) time.Duration { return timeout * 2 / 3 }

func (c *Client) timeout() time.Duration { return time.Duration(c.timeoutMs) * time.Millisecond }

// leastTimeout returns the shorter of the connection's timeout and that of s, which may be nil. A
// new leader knows only the latter.
func (c *Client) leastTimeout(s *session.Session) time.Duration {
	if s == nil {
		return c.timeout()
	}
	return min(c.timeout(), time.Duration(s.Timeout())*time.Millisecond)
}

// leaseEnd returns the end of the lease of a client with the session s.
func (c *Client) leaseEnd(s *session.Session) time.Duration {
	if end := c.lease.Load(); end != ownLease {
		return time.Duration(end)
	}
	return time.Duration(c.srv.led.Load()) + term(c.leastTimeout(s))
}

// lapsed reports whether a leader may have expired the client's session s by now.
func (c *Client) lapsed(s *session.Session, now time.Duration) bool {
	return c.srv.leased.Load() && now >= c.leaseEnd(s) && !s.Local()
}

const whyLapsed = "this server has no word of its session from a leader, so it may expire elsewhere"

// beginLease is called when a handshake is sent to the leader. The leader starts the session's
// timeout later.
func (p *Pipeline) beginLease(c *Client) {
	now := p.now()
	end := now + term(c.leastTimeout(p.sessions.Get(c.hello.SessionID)))
	p.clientsMu.Lock()
	defer p.clientsMu.Unlock()
	c.lease.Store(int64(end))
	c.timer = leaseTimer{end: end, countedTo: now}
}

// leaseTimer follows the timeout of a session as its leader counts it, so that a learner can keep a
// client through a pause. The leader adds every pause to the timeout, but the respite only once
// (session.Tracker.Pause). A lease that got more would outlast its session.
type leaseTimer struct {
	end       time.Duration // the session lives until then, even without the respite
	countedTo time.Duration // end includes the pauses before this time
}

// advance records that the session lives until end, as is known at now.
func (t *leaseTimer) advance(end, now time.Duration) {
	if end > t.end {
		t.end = end
		t.countedTo = now
	}
}

// addPause counts the span for which a quorum has vouched.
func (t *leaseTimer) addPause(k *Lease) {
	if uncounted := k.Vouched - max(k.VouchedSince, t.countedTo); uncounted > 0 {
		t.end += term(uncounted)
		t.countedTo = k.Vouched
	}
}

// vouchedEnd returns the end of the lease that rests on a quorum's word. least is as from
// Client.leastTimeout.
func (t *leaseTimer) vouchedEnd(k *Lease, least time.Duration) time.Duration {
	underThisLeader := t.end + term(k.Respite)
	afterAnElection := k.Vouched + term(min(least, k.Respite)) // the next leader starts the timeout again
	return min(underThisLeader, afterAnElection)
}

// Now is the clock of Lease and Touches.
func (p *Pipeline) Now() time.Duration { return p.now() }

// SetLease renews the clients' leases. A pipeline that never gets a Lease has none.
func (p *Pipeline) SetLease(now Lease) {
	p.clientsMu.Lock()
	was := p.contact
	if p.contact = now; now.Leads != 0 {
		p.lastLead = now
	}
	p.adoptLead()
	p.clientsMu.Unlock()
	p.leased.Store(true)
	if now.Received != was.Received || now.Vouched != was.Vouched {
		p.renewLeases()
	}
}

// adoptLead passes the contact of a leader on, unless the pipeline is still in the term of an
// earlier epoch. clientsMu is held.
func (p *Pipeline) adoptLead() {
	if p.lastLead.Leads == p.leads {
		p.led.Store(int64(p.lastLead.Heard))
	}
}

func (p *Pipeline) renewLeases() {
	p.eachClient(func(c *Client, id int64, s *session.Session) {
		k, now := &p.contact, p.now()
		end, least := time.Duration(c.lease.Load()), c.leastTimeout(s)
		if c.touchSent != 0 && c.touchSent <= k.Received {
			c.reported, c.touchSent = c.touchSent, 0
		}
		next := k.Heard + term(least)
		switch {
		case end == ownLease:
			return
		case s != nil && s.Local(): // it goes only if the server is of no use
		case now >= end:
			return
		case c.reported >= k.Since:
			next = min(next, c.reported+term(c.timeout()))
		default: // it went to an earlier leader, or was lost with its link
			next = 0
		}
		c.timer.advance(next, now)
		if k.Vouched != 0 {
			c.timer.addPause(k)
			next = max(next, c.timer.vouchedEnd(k, least))
		}
		if next > end {
			c.lease.CompareAndSwap(int64(end), int64(next))
		}
	})
}

// eachClient calls yield under clientsMu for the clients with a session and for those that wait
// in their handshake. s is nil if the session is not known yet.
func (p *Pipeline) eachClient(yield func(c *Client, id int64, s *session.Session)) {
	type waiting struct {
		c  *Client
		id int64
		s  *session.Session
	}
	var list []waiting
	p.flight.openings(false, func(r *request) bool {
		if r.client != nil {
			list = append(list, waiting{c: r.client, id: r.write.Session})
		}
		return false
	})
	p.clientsMu.Lock()
	for _, u := range p.resumes {
		list = append(list, waiting{c: u.c, id: u.c.hello.SessionID})
	}
	p.clientsMu.Unlock()
	for i := range list {
		list[i].s = p.sessions.Get(list[i].id)
	}

	p.clientsMu.Lock()
	defer p.clientsMu.Unlock()
	for _, w := range list {
		yield(w.c, w.id, w.s)
	}
	for c := range p.clients {
		yield(c, c.session.ID(), c.session)
	}
}

// unread reports whether the server itself keeps a client's pings from being read. Such a client
// counts as active, since a disk may stall for longer than its timeout.
func (c *Client) unread() bool { return (c.blocked.Load() || c.Session() == nil) && c.link.Alive() }

// keepUnread keeps the sessions of unread clients alive at this server.
func (p *Pipeline) keepUnread() {
	p.eachClient(func(c *Client, _ int64, s *session.Session) {
		if s != nil && c.unread() {
			s.Prolong(p.now().Milliseconds(), c.timeoutMs)
		}
	})
}

// Touch says that a session was active.
type Touch struct {
	Session   int64
	TimeoutMs int32
}

// Touches returns the sessions that were active since the last call. It is a learner's
// answer to a PING (docs/protocol/quorum.md#packet-types), which is sent after at.
func (p *Pipeline) Touches(at time.Duration) (list []Touch) {
	p.eachClient(func(c *Client, id int64, s *session.Session) {
		if s != nil && s.Local() || !c.touched.Swap(false) && !c.unread() {
			return
		}
		if c.touchSent == 0 || c.touchSent < p.contact.Since { // or a slow link would never confirm one
			c.touchSent = at
		}
		list = append(list, Touch{id, c.timeoutMs})
		delete(p.touches, id)
	})
	p.clientsMu.Lock()
	for id, ms := range p.touches {
		list = append(list, Touch{id, ms})
	}
	clear(p.touches)
	confirmed := at <= p.contact.Received
	p.clientsMu.Unlock()
	if confirmed {
		p.renewLeases()
	}
	slices.SortFunc(list, func(a, b Touch) int {
		return cmp.Or(cmp.Compare(a.Session, b.Session), cmp.Compare(a.TimeoutMs, b.TimeoutMs))
	})
	return list
}

// keepTouches keeps touches for the next call of Touches.
func (p *Pipeline) keepTouches(list ...Touch) {
	p.clientsMu.Lock()
	defer p.clientsMu.Unlock()
	for _, t := range list {
		p.touches[t.Session] = max(0, t.TimeoutMs)
	}
}

// lastLease returns the argument of the last call of SetLease.
func (p *Pipeline) lastLease() Lease {
	p.clientsMu.Lock()
	defer p.clientsMu.Unlock()
	return p.contact
}

// Unheard returns for how much longer the contact with a leader or quorum is normal. After that
// the driver calls Isolated, several times in a tick.
func (p *Pipeline) Unheard() (left time.Duration) {
	k := p.lastLease()
	if k.Away {
		return 0
	}
	return max(0, k.Heard+p.opt.Tick-p.now())
}

// cutOff reports whether a learner has had no contact for so long that a handshake would wait in
// vain, and use up the time that its client has to find another server.
func (p *Pipeline) cutOff() bool {
	const hiccup = 2 * time.Second
	k := p.lastLease()
	return p.leased.Load() && p.now() >= max(k.Heard, k.Since)+max(hiccup, p.opt.Tick, patience(p.terms.Load().minTimeout))
}

// leaveAt returns when a server without contact disconnects the client, so that it has a third of
// its timeout to find another.
func (c *Client) leaveAt(s *session.Session) time.Duration {
	least := c.leastTimeout(s)
	return c.leaseEnd(s) - term(least) + patience(least)
}

// dropUnreported disconnects the clients that are due to leave. They would stay, because their
// pings are answered. Clients of local sessions go too, since they may want a server that works.
// p.mu is held.
func (p *Pipeline) dropUnreported() {
	for _, c := range p.allClients() {
		if p.now() >= c.leaveAt(c.session) {
			c.drop(whyLapsed)
		}
	}
}
