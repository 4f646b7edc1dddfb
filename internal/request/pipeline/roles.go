// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"math"
	"time"

	"paddock/proto"
)

// This file changes the server's role. In an ensemble, the driver calls Suspend, Lead, Learn, ReadOnly, Commit,
// Isolated and the methods that deliver other servers' messages from one goroutine, the applier. While it does, it
// holds no lock that a Leadership or an Uplink takes. Any goroutine may call TouchRemote and the exported methods of
// Leases.
//
// # A request is executed at most once
//
// A client that stays connected through an election may have pending writes in its queue. What happens to each depends
// on where it was last sent:
//
//   - Nowhere, because there was no leader. It is sent now.
//   - To the leader of an earlier epoch, which may be this server. Before a new epoch is served,
//     Commit applies the new leader's whole history, and nothing else from earlier epochs can be
//     committed. So a write that is still pending was never committed, and it is sent again.
//   - To the leader of the same epoch, over a connection that broke. That leader may still commit
//     it, or may never have received it. Its client is disconnected, as if the server had died.
//
// After Restore, Commit has not seen the history, so the outcome of every sent write is unknown.

// role is the behaviour that differs between a leader, a learner, a server in an election and a read-only server. A
// term is one period in a role, and each term gets a new value. Methods are called with Pipeline.mu held, unless noted.
type role interface {
	// connect handles a client's handshake. Its results are those of Pipeline.Connect.
	connect(c *Client) (ok bool, why string)
	// detached is called when the connection of a client with a session has closed.
	detached(c *Client)

	// precheck returns the error with which to refuse a client's write without a transaction, or OK.
	precheck(r *queuedRequest) proto.Code
	// send proposes or forwards writes and syncs. Those of clients are already in their queues.
	send(batch []*queuedRequest)
	// flush writes out what send has buffered. It is called without mu.
	flush()

	// expire ends the overdue sessions that this role may end. It is called periodically, without mu.
	expire(nowMs int64)
	// isolated is called while the server has no contact with a leader or a quorum.
	isolated(LeaderContact)
	// end is called when the term ends.
	end()
}

func (p *Pipeline) role() role { return *p.current.Load() }

// Suspend switches to the electing role, in which requests wait for the next leader. Commit may still be called.
func (p *Pipeline) Suspend() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.suspend()
}

// Suspended reports whether requests wait for the next role.
func (p *Pipeline) Suspended() bool { return p.suspended.Load() }

// suspend ends the current term, unless the role is already electing. Waiting resumes start over in the next role. p.mu
// is held.
func (p *Pipeline) suspend() *electing {
	e, ok := p.role().(*electing)
	if !ok {
		p.role().end()
		e = &electing{leaderless: leaderless{p}, handshakes: p.endResumes()}
		p.suspended.Store(true)
		p.current.Store(new(role(e)))
		if p.closed.Load() {
			p.stopWaiting() // a closed pipeline resends nothing, so the requests in flight will never complete
		}
	}
	return e
}

// Lead makes the server the leader of a new epoch, given as its zxid with counter 0. All earlier transactions must have
// been passed to Commit. Session timeouts restart now, or at timeoutsStartAt if that is later. If endsSessions is set,
// the leader's first writes close all sessions.
func (p *Pipeline) Lead(leadership Leadership, epoch proto.Zxid, timeoutsStartAt time.Duration, endsSessions bool) {
	l := newLeader(p, leadership, epoch)
	l.endsSessions = endsSessions
	l.barrier, l.maxZxid = leadership.Barrier, epoch|math.MaxUint32
	p.changeRole(l, timeoutsStartAt, func() {
		if p.opt.LeaderAlone {
			p.dropAll(whyLeaderAlone)
			p.refuseNewSessions(whyLeaderAlone, anyRequest)
		}
		p.leases.beginLead(int64(epoch.Epoch()), p.clients.all())
		p.epoch = epoch
	})
	l.closeOrphans()
}

// Learn makes the server a learner of the leader of epoch. That leader's transactions from earlier epochs must have
// been passed to Commit. relayed means that up leads to an observer master.
func (p *Pipeline) Learn(up Uplink, epoch proto.Zxid, relayed bool) {
	p.changeRole(&learner{p: p, up: up}, 0, func() {
		// The same epoch as before means that only the connection broke: see "A request is executed at most once".
		if p.epoch == epoch && (relayed || p.relayed) {
			p.changeRelay()
		}
		p.relayed = relayed
		if p.epoch == epoch {
			const why = "the connection to the leader broke while it had a request in flight"
			for _, c := range p.clients.all() {
				if _, forwarded := c.queue.pendingWrite(); forwarded {
					c.drop(why)
				}
			}
			p.refuseNewSessions(why, wasSent)
		}
		p.epoch = epoch
	})
}

// ReadOnly disconnects all clients and makes the server read-only.
func (p *Pipeline) ReadOnly() {
	p.changeRole(readOnly{leaderless{p}}, 0, func() {
		const why = "the server has no quorum and is read-only now"
		p.dropAll(why)
		p.refuseNewSessions(why, anyRequest)
	})
}

// Disconnect is Suspend for a server that will never get a leader again. It also disconnects all clients.
func (p *Pipeline) Disconnect(why string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.suspend()
	p.dropAll(why)
	p.refuseNewSessions(why, anyRequest)
}

// changeRole starts a term of next, and hands it every request and handshake that has been waiting. It all happens
// under p.mu, so no new write can overtake the resent ones. dropUnsendable runs between the two terms, to drop the
// clients whose requests must not be resent. timeoutsStartAt is as for Lead.
func (p *Pipeline) changeRole(next role, timeoutsStartAt time.Duration, dropUnsendable func()) {
	defer next.flush()
	p.mu.Lock()
	defer p.mu.Unlock()
	handshakes := p.suspend().handshakes
	dropUnsendable()
	p.digests.beginRole(next, p.tree.Shows())
	if p.digests.RefusesClients() {
		p.dropAll(whyDigestMismatch)
	}

	// Discard the old term's state, and start the new term.
	p.forgetProposals()
	p.resetSessions(timeoutsStartAt)
	p.current.Store(&next)
	p.suspended.Store(false)
	if l, leads := next.(*leader); leads && l.endsSessions {
		l.endAllSessions()
	}

	// Collect the pending requests in queue order, and send them again. The createSessions come first, so that an
	// upgrade precedes the write that needs it.
	again := p.proposals.findPendingCreates(false, anyRequest)
	for _, c := range p.clients.all() {
		if c.detached.Load() || c.revoked.Load() {
			c.drop("")
		}
		c.queue.mu.Lock()
		for r := c.queue.head; r != nil; r = r.next {
			if r.pending {
				r.sent, again = false, append(again, r)
			}
		}
		c.startDrain()
		c.queue.mu.Unlock()
	}
	if !p.closed.Load() {
		next.send(again)
	}
	for _, c := range handshakes { // oldest first, so that a session's latest handshake wins
		if c.detached.Load() {
			continue
		}
		if ok, why := next.connect(c); !ok {
			c.refuse(why)
		}
	}
}

// forgetProposals discards this server's uncommitted proposals. Those that a client waits for stay in its queue or in
// proposalTable.creating, and are sent again. p.mu is held.
func (p *Pipeline) forgetProposals() {
	for _, r := range p.proposals.takeAll() {
		if r.client == nil {
			p.admission.uncount(r)
		} else if r.client.detached.Load() {
			r.client.clearQueue()
		}
	}
	p.refuseNewSessions("", func(r *queuedRequest) bool { return r.client.detached.Load() })
}

// EnforceDigest returns the result of the last digest comparison, and disconnects all clients after a mismatch. ok is
// false during an election. The applier calls it after Commit, Learn, Lead and SetRefuseOnMismatch.
func (p *Pipeline) EnforceDigest() (_ DigestResult, ok bool) {
	p.digests.publish(p.tree.Shows())
	if p.suspended.Load() {
		return DigestResult{}, false
	}
	if p.digests.RefusesClients() {
		p.mu.Lock()
		p.dropAll(whyDigestMismatch)
		p.mu.Unlock()
	}
	return p.digests.result(p.epoch), true
}

// Isolated disconnects the clients of a server that has lost contact with its leader or quorum, early enough for them
// to resume their sessions elsewhere.
func (p *Pipeline) Isolated() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.leases.UntilIsolated() == 0 {
		p.role().isolated(p.leases.last())
	}
}
