// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"sync/atomic"
	"time"

	"paddock/internal/data/session"
)

// This file keeps a server from serving a session that the leader may have expired. Every response tells a client that
// its session is alive, and so that it still holds its locks. Each client therefore has a lease: a time before which no
// leader can expire its session (docs/internals/consensus.md#leases). Once the lease has expired, the reader admits
// no more of the client's requests, and dropUnconfirmed disconnects it. lease_renewal.go extends the leases that have
// not expired.

// clientLease is the lease of one client.
type clientLease struct {
	end     atomic.Int64 // when the lease expires, or leaderLease; set under Leases.mu or Pipeline.mu
	touched atomic.Bool  // the client was active since the last Leases.Touches

	// Guarded by Leases.mu.
	ackedReportAt   time.Duration // send time of the last report of this session that the leader has confirmed
	pendingReportAt time.Duration // send time of the oldest unconfirmed report, or 0
	deadline        sessionDeadline
}

// restart sets the end of the lease, and ignores pauses before now. Leases.mu is held.
func (l *clientLease) restart(end, now time.Duration) {
	l.end.Store(int64(end))
	l.deadline = sessionDeadline{at: end, countedTo: now}
}

// leaderLease marks the lease of a leader's client, whose end leaseEnd derives from the last contact with a quorum.
const leaderLease = -1

// leaseDuration returns the length of a lease for a timeout: 5% less, to allow for clock drift.
func leaseDuration(timeout time.Duration) time.Duration { return timeout - timeout/20 }

// clientReadTimeout returns how long client libraries wait for an unresponsive server: two thirds of the session
// timeout. They use the last third to find another server.
func clientReadTimeout(timeout time.Duration) time.Duration { return timeout * 2 / 3 }

func (c *Client) timeout() time.Duration { return time.Duration(c.timeoutMs) * time.Millisecond }

// leastTimeout returns the shorter of the timeout negotiated on this connection and the one that session s was created
// with. A new leader knows only the latter. s may be nil.
func (c *Client) leastTimeout(s *session.Session) time.Duration {
	if s == nil {
		return c.timeout()
	}
	return min(c.timeout(), time.Duration(s.Timeout())*time.Millisecond)
}

// leaseEnd returns when the client's lease on session s expires.
func (c *Client) leaseEnd(s *session.Session) time.Duration {
	if end := c.lease.end.Load(); end != leaderLease {
		return time.Duration(end)
	}
	return time.Duration(c.srv.leases.leaderValidAt.Load()) + leaseDuration(c.leastTimeout(s))
}

// leaseExpired reports whether a leader may have expired session s by now.
func (c *Client) leaseExpired(s *session.Session, now time.Duration) bool {
	return c.srv.leases.enabled.Load() && now >= c.leaseEnd(s) && !s.Local()
}

const whyLeaseExpired = "no leader has confirmed its session in time, so it may expire elsewhere"

// beginLease is called when a handshake is sent to the leader.
func (p *Pipeline) beginLease(c *Client) {
	p.leases.begin(c, p.sessions.Get(c.connectRequest.SessionID))
}

// sessionDeadline is a learner's lower bound on the leader's deadline for a session. It is used only to extend the
// lease during a pause (see LeaderContact).
//
// It is separate from clientLease.end because of the grace period. The leader adds every pause to the deadline, but the
// grace period only once (session.Tracker.Pause). So the deadline accumulates the pauses, and leaseEndInPause adds the
// grace period on top each time.
type sessionDeadline struct {
	at        time.Duration // the session lives until then, not counting the grace period
	countedTo time.Duration // at includes the pauses before this time
}

// advance records that, as of now, the session is known to live until end.
func (t *sessionDeadline) advance(end, now time.Duration) {
	if end > t.at {
		t.at = end
		t.countedTo = now
	}
}

// addPause extends the deadline by the part of the pause that it has not counted yet.
func (t *sessionDeadline) addPause(contact *LeaderContact) {
	if uncounted := contact.PauseEnd - max(contact.PauseStart, t.countedTo); uncounted > 0 {
		t.at += leaseDuration(uncounted)
		t.countedTo = contact.PauseEnd
	}
}

// leaseEndInPause returns the end of the lease during a pause. It must hold whether the leader returns or is replaced.
// timeout is Client.leastTimeout.
func (t *sessionDeadline) leaseEndInPause(contact *LeaderContact, timeout time.Duration) time.Duration {
	underThisLeader := t.at + leaseDuration(contact.GracePeriod)
	// A new leader begins after the pause, and restarts the timeout.
	afterAnElection := contact.PauseEnd + leaseDuration(min(timeout, contact.GracePeriod))
	return min(underThisLeader, afterAnElection)
}

// Now is the clock for LeaderContact and Leases.Touches.
func (p *Pipeline) Now() time.Duration { return p.now() }

// eachLeaseHolder calls visit for every client that has a session or is waiting for one.
func (p *Pipeline) eachLeaseHolder(visit func(leaseHolder)) {
	var waiting []leaseHolder
	// The callback does the collecting, because it runs under the lock that keeps r from being recycled.
	p.proposals.findPendingCreates(false, func(r *queuedRequest) bool {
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

// pingsUnread reports whether the server is not reading the client's pings, because its reader waits for a commit or
// for the handshake. Such a client counts as active, since a disk can stall for longer than the session timeout.
func (c *Client) pingsUnread() bool {
	return (c.admission.blocked.Load() || c.Session() == nil) && c.link.Alive()
}

// disconnectAt returns when a server without a leader should disconnect the client, so that the client has a third of
// its timeout left to find another server.
func (c *Client) disconnectAt(s *session.Session) time.Duration {
	timeout := c.leastTimeout(s)
	lastConfirmed := c.leaseEnd(s) - leaseDuration(timeout)
	return lastConfirmed + clientReadTimeout(timeout)
}

// dropUnconfirmed disconnects the clients whose disconnectAt has passed. They would not leave by themselves, because
// their pings still get responses. This includes local sessions, whose clients also want a working server. p.mu is
// held.
func (p *Pipeline) dropUnconfirmed() {
	for _, c := range p.clients.all() {
		if p.now() >= c.disconnectAt(c.session) {
			c.drop(whyLeaseExpired)
		}
	}
}
