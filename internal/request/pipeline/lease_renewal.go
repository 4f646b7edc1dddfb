// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/data/session"
)

// Leases extends the clients' leases (lease_client.go) whenever the LeaderContact advances. On a learner it also
// collects the active sessions to report to the leader. Any goroutine may call its methods. They never wait for a lock
// that a request holds, so the heartbeat path may use them.
type Leases struct {
	tick    time.Duration
	now     func() time.Duration
	holders func(visit func(leaseHolder)) // Pipeline.eachLeaseHolder; called under mu

	enabled       atomic.Bool  // Set has been called; a standalone server has no leases
	leaderValidAt atomic.Int64 // LeaderContact.Heard of the epoch that the pipeline leads, or last led

	mu                sync.Mutex
	contact           LeaderContact
	lastLeaderContact LeaderContact   // the last contact in which this server was the leader
	leadingEpoch      int64           // the epoch of the last beginLead
	relayed           map[int64]int32 // active sessions that have no connection here, and their timeouts in ms
}

// LeaderContact is what the driver knows about a learner's contact with its leader, or a leader's contact with its
// quorum. It mirrors liveness.Lease, with times on the clock of Pipeline.Now. A pause is an interval in which the
// leader had no contact with a quorum; it does not count towards session timeouts.
// docs/internals/consensus.md#example-timeline has an example with numbers.
//
//	leader:   ... Paused ... |--- Unsettled ---| Heard                              now
//	                         ^ sessions due before here may expire, once Heard >= NoExpiryBefore
//
//	learner:  Since |--- confirmed reports ---| Received   PauseStart |--- pause ---| Vouched |- Respite -|
type LeaderContact struct {
	LeaderValidAt time.Duration // no newer leader existed at this time

	LeadingEpoch int64         // the epoch that this server leads, or 0
	TotalPause   time.Duration // total length of the pauses that this server has counted as a leader

	UndecidedSpan  time.Duration // length of the interval before Heard that may still turn out to be a pause
	NoExpiryBefore time.Duration // the leader expires no session before this time

	ReportsAckedFrom, ReportsAckedUpTo time.Duration // the leader has all Touches that this learner sent in this interval

	// A quorum has confirmed that it did not hear from a leader between PauseStart and Vouched, so every leader
	// counts that interval as a pause. Respite is a grace period that each session gets once, after its first pause.
	PauseStart, PauseEnd, GracePeriod time.Duration

	ClientsShouldMove bool // this server cannot serve but others may, so its clients should move
}

// A leaseHolder is a client that has a lease.
type leaseHolder struct {
	client  *Client
	id      int64
	session *session.Session // nil if this server does not know it yet
}

func (h leaseHolder) local() bool { return h.session != nil && h.session.Local() }

// Touch reports that a session was active.
type Touch struct {
	Session   int64
	TimeoutMs int32
}

func (l *Leases) init(tick time.Duration, now func() time.Duration, holders func(func(leaseHolder))) {
	l.tick = tick
	l.now = now
	l.holders = holders
	l.relayed = map[int64]int32{}
}

// Set stores the driver's latest contact, and renews the leases.
func (l *Leases) Set(contact LeaderContact) {
	l.mu.Lock()
	defer l.mu.Unlock()
	was := l.contact
	l.contact = contact
	if contact.LeadingEpoch != 0 {
		l.lastLeaderContact = contact
	}
	l.updateLeaderValidAt()
	l.enabled.Store(true)
	if contact.ReportsAckedUpTo != was.ReportsAckedUpTo || contact.PauseEnd != was.PauseEnd {
		l.holders(l.renew)
	}
}

// last returns the argument of the last call of Set.
func (l *Leases) last() LeaderContact {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.contact
}

// begin starts the lease of a client whose handshake is about to go to the leader. This is safe, because the leader
// restarts the session's timeout later than now. s may be nil.
func (l *Leases) begin(c *Client, s *session.Session) {
	now := l.now()
	l.mu.Lock()
	defer l.mu.Unlock()
	c.lease.restart(now+leaseDuration(c.leastTimeout(s)), now)
}

// renew extends one lease as far as the contact allows. l.mu is held.
//
// The session lives for a timeout after the last report that the leader has confirmed. A newer leader may not have that
// report, but it started after contact.Heard and restarted the timeout. The lease ends at the earlier of the two,
// unless a quorum-confirmed pause extends it.
func (l *Leases) renew(h leaseHolder) {
	contact, lease := &l.contact, &h.client.lease
	if lease.pendingReportAt != 0 && lease.pendingReportAt <= contact.ReportsAckedUpTo {
		lease.ackedReportAt = lease.pendingReportAt
		lease.pendingReportAt = 0
	}
	now := l.now()
	end := time.Duration(lease.end.Load())
	timeout := h.client.leastTimeout(h.session)
	next := contact.LeaderValidAt + leaseDuration(timeout)
	switch {
	case end == leaderLease:
		return
	case h.local(): // no leader expires it; the lease only decides when the client is disconnected
	case now >= end:
		return
	case lease.ackedReportAt >= contact.ReportsAckedFrom:
		next = min(next, lease.ackedReportAt+leaseDuration(h.client.timeout()))
	default: // the report went to an earlier leader, or was lost with its link
		next = 0
	}
	lease.deadline.advance(next, now)
	if contact.PauseEnd != 0 {
		lease.deadline.addPause(contact)
		next = max(next, lease.deadline.leaseEndInPause(contact, timeout))
	}
	if next > end {
		lease.end.CompareAndSwap(int64(end), int64(next))
	}
}

// beginLead switches the clients to leader leases, which depend on this server's quorum in epoch.
func (l *Leases) beginLead(epoch int64, clients []*Client) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.leadingEpoch = epoch
	l.updateLeaderValidAt()
	for _, c := range clients {
		c.lease.end.Store(leaderLease)
	}
}

// updateLeaderValidAt updates leaderValidAt, unless the contact is of another epoch than the one that the pipeline leads. l.mu is
// held.
func (l *Leases) updateLeaderValidAt() {
	if l.lastLeaderContact.LeadingEpoch == l.leadingEpoch {
		l.leaderValidAt.Store(int64(l.lastLeaderContact.LeaderValidAt))
	}
}

// endLead converts the leader leases into ordinary ones with a fixed end.
func (l *Leases) endLead() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holders(func(h leaseHolder) {
		if h.session != nil && h.session.Closing() { // the next leader may commit its closeSession
			h.client.lease.end.Store(0)
		} else {
			h.client.lease.restart(h.client.leaseEnd(h.session), l.now())
		}
	})
}

// touchUnread renews the sessions of the clients whose pings are unread, on this server only.
func (l *Leases) touchUnread() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holders(func(h leaseHolder) {
		if h.session != nil && h.client.pingsUnread() {
			h.session.Prolong(l.now().Milliseconds(), h.client.timeoutMs)
		}
	})
}

// Touches returns the sessions that were active since the last call, for a learner's response to a PING
// (docs/protocol/quorum.md#packet-types). That response must be sent after time at.
func (l *Leases) Touches(at time.Duration) []Touch {
	list := l.takeTouches(at)
	slices.SortFunc(list, func(a, b Touch) int {
		return cmp.Or(cmp.Compare(a.Session, b.Session), cmp.Compare(a.TimeoutMs, b.TimeoutMs))
	})
	return list
}

func (l *Leases) takeTouches(at time.Duration) (list []Touch) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holders(func(h leaseHolder) {
		if h.local() {
			return
		}
		lease := &h.client.lease
		touched := lease.touched.Swap(false)
		if !touched && !h.client.pingsUnread() {
			return
		}
		if lease.pendingReportAt == 0 || lease.pendingReportAt < l.contact.ReportsAckedFrom { // keep the oldest, or a slow link never confirms one
			lease.pendingReportAt = at
		}
		list = append(list, Touch{h.id, h.client.timeoutMs})
		delete(l.relayed, h.id)
	})
	for id, ms := range l.relayed {
		list = append(list, Touch{id, ms})
	}
	clear(l.relayed)
	confirmed := at <= l.contact.ReportsAckedUpTo
	if confirmed {
		l.holders(l.renew)
	}
	return list
}

// Relay adds touches to the next result of Touches: those of an observer, or of a connection that has closed.
func (l *Leases) Relay(touches ...Touch) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range touches {
		l.relayed[t.Session] = max(0, t.TimeoutMs)
	}
}

// UntilIsolated returns how long the server can go without more contact before it counts as isolated. From then on, the
// driver calls Pipeline.Isolated several times per tick.
func (l *Leases) UntilIsolated() (left time.Duration) {
	contact := l.last()
	if contact.ClientsShouldMove {
		return 0
	}
	return max(0, contact.LeaderValidAt+l.tick-l.now())
}

// isolated reports whether this ensemble member has lost contact with its leader or quorum.
func (l *Leases) isolated() bool { return l.enabled.Load() && l.UntilIsolated() == 0 }

// cutOff reports whether a learner has been out of contact for so long that it should refuse handshakes. Letting them
// wait would use up the time that the client has to find another server.
func (l *Leases) cutOff(minTimeout time.Duration) bool {
	const hiccup = 2 * time.Second
	contact := l.last()
	limit := max(hiccup, l.tick, clientReadTimeout(minTimeout))
	return l.enabled.Load() && l.now() >= max(contact.LeaderValidAt, contact.ReportsAckedFrom)+limit
}
