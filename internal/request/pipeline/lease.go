// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"sync/atomic"
	"time"

	"paddock/internal/data/session"
)

// Every answer tells a client that its session is alive, and so that it still holds its locks.
// In an ensemble another server may expire the session. So each client has a lease: the time
// until which no leader does (docs/internals/consensus.md#leases). A client whose lease has ended gets no
// more answers, and a lease that has ended is not renewed.

// clientLease is the lease of one client.
type clientLease struct {
	end     atomic.Int64 // a time, or ownLease; changed under Leases.mu or Pipeline.mu
	touched atomic.Bool  // the client was active since the last Touches

	// Guarded by Leases.mu.
	reported  time.Duration // the last Touches with its session that the leader has
	touchSent time.Duration // the first that the leader may not have yet, or 0
	timer     leaseTimer
}

// restart sets the end, and forgets the pauses before now. Leases.mu is held.
func (l *clientLease) restart(end, now time.Duration) {
	l.end.Store(int64(end))
	l.timer = leaseTimer{end: end, countedTo: now}
}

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
	if end := c.lease.end.Load(); end != ownLease {
		return time.Duration(end)
	}
	return time.Duration(c.srv.leases.led.Load()) + term(c.leastTimeout(s))
}

// lapsed reports whether a leader may have expired the client's session s by now.
func (c *Client) lapsed(s *session.Session, now time.Duration) bool {
	return c.srv.leases.enabled.Load() && now >= c.leaseEnd(s) && !s.Local()
}

const whyLapsed = "no leader has confirmed its session in time, so it may expire elsewhere"

// beginLease is called when a handshake is sent to the leader.
func (p *Pipeline) beginLease(c *Client) { p.leases.begin(c, p.sessions.Get(c.hello.SessionID)) }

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

// Now is the clock of Lease and Leases.Touches.
func (p *Pipeline) Now() time.Duration { return p.now() }

// eachHolder calls visit for the clients with a session, and for those that wait in their handshake.
func (p *Pipeline) eachHolder(visit func(holder)) {
	var waiting []holder
	p.flight.openings(false, func(r *request) bool {
		if r.client != nil {
			waiting = append(waiting, holder{client: r.client, id: r.write.Session})
		}
		return false
	})
	p.resumesMu.Lock()
	for _, u := range p.resumes {
		waiting = append(waiting, holder{client: u.c, id: u.c.hello.SessionID})
	}
	p.resumesMu.Unlock()
	for _, h := range waiting {
		h.session = p.sessions.Get(h.id)
		visit(h)
	}
	p.clients.each(func(c *Client) { visit(holder{c, c.session.ID(), c.session}) })
}

// unread reports whether the server itself keeps a client's pings from being read. Such a client
// counts as active, since a disk may stall for longer than its timeout.
func (c *Client) unread() bool {
	return (c.admission.blocked.Load() || c.Session() == nil) && c.link.Alive()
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
	for _, c := range p.clients.all() {
		if p.now() >= c.leaveAt(c.session) {
			c.drop(whyLapsed)
		}
	}
}
