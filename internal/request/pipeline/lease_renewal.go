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

// Leases renews the clients' leases (lease_client.go) from the contact with a leader or a quorum, and collects
// the touches that a learner reports. Any goroutine may call its methods. They wait for no lock that
// a request holds, so heartbeats may depend on them.
type Leases struct {
	tick    time.Duration
	now     func() time.Duration
	holders func(visit func(leaseHolder)) // is called under mu

	enabled     atomic.Bool  // Set was called
	quorumHeard atomic.Int64 // Lease.Heard of the epoch that the pipeline leads, or led last

	mu           sync.Mutex
	contact      LeaderContact
	lastLead     LeaderContact   // the last with Leads
	leadingEpoch int64           // the epoch of the last beginLead
	relayed      map[int64]int32 // timeouts (ms) of active sessions without a connection here
}

// A leaseHolder is a client that has a lease.
type leaseHolder struct {
	client  *Client
	id      int64
	session *session.Session // nil if this server does not know it yet
}

func (h leaseHolder) local() bool { return h.session != nil && h.session.Local() }

// Touch says that a session was active.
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

// Set takes the driver's news, and renews the leases. Before its first call the clients have none.
func (l *Leases) Set(contact LeaderContact) {
	l.mu.Lock()
	defer l.mu.Unlock()
	was := l.contact
	l.contact = contact
	if contact.Leads != 0 {
		l.lastLead = contact
	}
	l.adoptLead()
	l.enabled.Store(true)
	if contact.Received != was.Received || contact.Vouched != was.Vouched {
		l.holders(l.renew)
	}
}

// last returns the argument of the last call of Set.
func (l *Leases) last() LeaderContact {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.contact
}

// begin gives a lease to a client whose handshake is sent to the leader. The leader starts the timeout
// of the session s later. s may be nil.
func (l *Leases) begin(c *Client, s *session.Session) {
	now := l.now()
	l.mu.Lock()
	defer l.mu.Unlock()
	c.lease.restart(now+leaseDuration(c.leastTimeout(s)), now)
}

// renew extends a lease as far as the contact allows. l.mu is held.
func (l *Leases) renew(h leaseHolder) {
	contact, lease := &l.contact, &h.client.lease
	if lease.touchSent != 0 && lease.touchSent <= contact.Received {
		lease.reported = lease.touchSent
		lease.touchSent = 0
	}
	now := l.now()
	end := time.Duration(lease.end.Load())
	least := h.client.leastTimeout(h.session)
	next := contact.Heard + leaseDuration(least)
	switch {
	case end == leaderLease:
		return
	case h.local(): // it goes only if the server is of no use
	case now >= end:
		return
	case lease.reported >= contact.Since:
		next = min(next, lease.reported+leaseDuration(h.client.timeout()))
	default: // it went to an earlier leader, or was lost with its link
		next = 0
	}
	lease.timer.advance(next, now)
	if contact.Vouched != 0 {
		lease.timer.addPause(contact)
		next = max(next, lease.timer.vouchedEnd(contact, least))
	}
	if next > end {
		lease.end.CompareAndSwap(int64(end), int64(next))
	}
}

// beginLead makes the leases of the clients rest on the quorum of an epoch that this server leads.
func (l *Leases) beginLead(epoch int64, clients []*Client) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.leadingEpoch = epoch
	l.adoptLead()
	for _, c := range clients {
		c.lease.end.Store(leaderLease)
	}
}

// adoptLead passes the contact of a leader on, unless the pipeline is still in the term of an
// earlier epoch. l.mu is held.
func (l *Leases) adoptLead() {
	if l.lastLead.Leads == l.leadingEpoch {
		l.quorumHeard.Store(int64(l.lastLead.Heard))
	}
}

// endLead fixes the ends of the leases that rested on this server's quorum.
func (l *Leases) endLead() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holders(func(h leaseHolder) {
		if h.session != nil && h.session.Closing() { // the next leader may commit its end
			h.client.lease.end.Store(0)
		} else {
			h.client.lease.restart(h.client.leaseEnd(h.session), l.now())
		}
	})
}

// touchUnread keeps the sessions of unread clients alive at this server.
func (l *Leases) touchUnread() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holders(func(h leaseHolder) {
		if h.session != nil && h.client.pingsUnread() {
			h.session.Prolong(l.now().Milliseconds(), h.client.timeoutMs)
		}
	})
}

// Touches returns the sessions that were active since the last call. It is a learner's
// answer to a PING (docs/protocol/quorum.md#packet-types), which is sent after at.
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
		if lease.touchSent == 0 || lease.touchSent < l.contact.Since { // or a slow link would never confirm one
			lease.touchSent = at
		}
		list = append(list, Touch{h.id, h.client.timeoutMs})
		delete(l.relayed, h.id)
	})
	for id, ms := range l.relayed {
		list = append(list, Touch{id, ms})
	}
	clear(l.relayed)
	confirmed := at <= l.contact.Received
	if confirmed {
		l.holders(l.renew)
	}
	return list
}

// Relay keeps the touches of an observer, or of a connection that has closed, for the next call of Touches.
func (l *Leases) Relay(touches ...Touch) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range touches {
		l.relayed[t.Session] = max(0, t.TimeoutMs)
	}
}

// UntilIsolated returns for how much longer the contact with a leader or quorum is normal. After that
// the driver calls Pipeline.Isolated, several times in a tick.
func (l *Leases) UntilIsolated() (left time.Duration) {
	contact := l.last()
	if contact.Away {
		return 0
	}
	return max(0, contact.Heard+l.tick-l.now())
}

// isolated reports whether there are leases, and the contact on which they rest is not normal.
func (l *Leases) isolated() bool { return l.enabled.Load() && l.UntilIsolated() == 0 }

// cutOff reports whether a learner has had no contact for so long that a handshake would wait in
// vain, and use up the time that its client has to find another server.
func (l *Leases) cutOff(minTimeout time.Duration) bool {
	const hiccup = 2 * time.Second
	contact := l.last()
	return l.enabled.Load() && l.now() >= max(contact.Heard, contact.Since)+max(hiccup, l.tick, clientReadTimeout(minTimeout))
}
