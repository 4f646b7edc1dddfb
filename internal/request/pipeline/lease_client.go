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
	end     atomic.Int64 // a time, or leaderLease; changed under Leases.mu or Pipeline.mu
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

// leaderLease is the lease of a leader's client. The leader itself decides its expiry.
const leaderLease = -1

// leaseDuration returns how long a lease lasts. It is shorter than the timeout, since clocks differ.
func leaseDuration(timeout time.Duration) time.Duration { return timeout - timeout/20 }

// clientReadTimeout returns two thirds of a session's timeout. Client libraries give up a silent
// server after that time, and use the rest to find another.
func clientReadTimeout(timeout time.Duration) time.Duration { return timeout * 2 / 3 }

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
	if end := c.lease.end.Load(); end != leaderLease {
		return time.Duration(end)
	}
	return time.Duration(c.srv.leases.quorumHeard.Load()) + leaseDuration(c.leastTimeout(s))
}

// leaseExpired reports whether a leader may have expired the client's session s by now.
func (c *Client) leaseExpired(s *session.Session, now time.Duration) bool {
	return c.srv.leases.enabled.Load() && now >= c.leaseEnd(s) && !s.Local()
}

const whyLeaseExpired = "no leader has confirmed its session in time, so it may expire elsewhere"

// beginLease is called when a handshake is sent to the leader.
func (p *Pipeline) beginLease(c *Client) {
	p.leases.begin(c, p.sessions.Get(c.connectRequest.SessionID))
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
func (t *leaseTimer) addPause(contact *LeaderContact) {
	if uncounted := contact.Vouched - max(contact.VouchedSince, t.countedTo); uncounted > 0 {
		t.end += leaseDuration(uncounted)
		t.countedTo = contact.Vouched
	}
}

// vouchedEnd returns the end of the lease that rests on a quorum's word. least is as from
// Client.leastTimeout.
func (t *leaseTimer) vouchedEnd(contact *LeaderContact, least time.Duration) time.Duration {
	underThisLeader := t.end + leaseDuration(contact.Respite)
	afterAnElection := contact.Vouched + leaseDuration(min(least, contact.Respite)) // the next leader starts the timeout again
	return min(underThisLeader, afterAnElection)
}

// Now is the clock of Lease and Leases.Touches.
func (p *Pipeline) Now() time.Duration { return p.now() }

// eachLeaseHolder calls visit for the clients with a session, and for those that wait in their handshake.
func (p *Pipeline) eachLeaseHolder(visit func(leaseHolder)) {
	var waiting []leaseHolder
	p.proposals.createSessions(false, func(r *queuedRequest) bool {
		if r.client != nil {
			waiting = append(waiting, leaseHolder{client: r.client, id: r.write.Session})
		}
		return false
	})
	p.resumesMu.Lock()
	for _, res := range p.resumes {
		waiting = append(waiting, leaseHolder{client: res.c, id: res.c.connectRequest.SessionID})
	}
	p.resumesMu.Unlock()
	for _, h := range waiting {
		h.session = p.sessions.Get(h.id)
		visit(h)
	}
	p.clients.each(func(c *Client) { visit(leaseHolder{c, c.session.ID(), c.session}) })
}

// pingsUnread reports whether the server itself keeps a client's pings from being read. Such a client
// counts as active, since a disk may stall for longer than its timeout.
func (c *Client) pingsUnread() bool {
	return (c.admission.blocked.Load() || c.Session() == nil) && c.link.Alive()
}

// disconnectAt returns when a server without contact disconnects the client, so that it has a third of
// its timeout to find another.
func (c *Client) disconnectAt(s *session.Session) time.Duration {
	least := c.leastTimeout(s)
	return c.leaseEnd(s) - leaseDuration(least) + clientReadTimeout(least)
}

// dropUnconfirmed disconnects the clients that are due to leave. They would stay, because their
// pings are answered. Clients of local sessions go too, since they may want a server that works.
// p.mu is held.
func (p *Pipeline) dropUnconfirmed() {
	for _, c := range p.clients.all() {
		if p.now() >= c.disconnectAt(c.session) {
			c.drop(whyLeaseExpired)
		}
	}
}
