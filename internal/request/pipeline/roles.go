// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"math"
	"time"

	"paddock/proto"
)

// The driver of an ensemble changes the role. One of its goroutines calls Pause, Lead,
// Learn, ReadOnly, Commit, Isolated and the methods that take requests and answers of other
// servers. It holds no lock that a Leadership or an Uplink takes. Any goroutine may call
// TouchRemote and the exported methods of Leases. These wait for no lock that a request
// holds, so heartbeats may depend on them.
//
// # A request is executed at most once
//
// A client that stays connected through an election may have unanswered writes in its
// queue. What happens to each depends on where it was sent last:
//
//   - Nowhere, because there was no leader. It is sent now.
//   - To the leader of an earlier epoch, which may be this server. Before a new epoch is
//     served, Commit gets all that the new leader has from earlier epochs, and a quorum
//     has promised to commit nothing else from them. If the write is in that history, it
//     has been answered. If not, it never happens, and it is sent again.
//   - To the leader of the same epoch, over a connection that broke. The leader may have
//     it in flight, or may still read it. It cannot be sent again, and no answer may come.
//     Its client is disconnected and finds out for itself, as when a server dies.
//
// After Restore, Commit has not seen the history, so the fate of every sent write is unknown.

// Pause begins an election: see electing. Transactions may be committed meanwhile.
func (p *Pipeline) Pause() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pause()
}

// Paused reports whether requests wait for the next role.
func (p *Pipeline) Paused() bool { return p.paused.Load() }

// pause ends the term of any other role than electing. Resumes start over in the next role.
func (p *Pipeline) pause() *electing {
	e, ok := p.role().(*electing)
	if !ok {
		p.role().end()
		e = &electing{leaderless: leaderless{p}, handshakes: p.endResumes()}
		p.paused.Store(true)
		p.current.Store(new(role(e)))
		if p.closed.Load() {
			p.stopWaiting() // the next role sends nothing again
		}
	}
	return e
}

// Lead makes the server the leader of a new epoch, given as its zxid with counter 0. The
// history of earlier epochs must be committed. The sessions' timeouts begin no earlier than
// grace. With endsSessions, the leader's first writes end all sessions.
func (p *Pipeline) Lead(ship Leadership, epoch proto.Zxid, grace time.Duration, endsSessions bool) {
	l := newLeader(p, ship, epoch)
	l.endsSessions = endsSessions
	l.barrier, l.lastZxid = ship.Barrier, epoch|math.MaxUint32
	p.changeRole(l, grace, func() {
		if p.opt.LeaderAlone {
			p.dropAll(whyLeaderAlone)
			p.refuseNewSessions(whyLeaderAlone, anyRequest)
		}
		p.leases.beginLead(int64(epoch.Epoch()), p.clients.all())
		p.epoch = epoch
	})
	l.closeOrphans()
}

// Learn makes the server a learner of the leader of epoch. That leader's history of
// earlier epochs must be committed. relayed says that up leads to an observer master.
func (p *Pipeline) Learn(up Uplink, epoch proto.Zxid, relayed bool) {
	p.changeRole(&learner{p: p, up: up}, 0, func() {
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

// Disconnect is Pause for a server that will get no leader again. Its clients must look for another server.
func (p *Pipeline) Disconnect(why string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pause()
	p.dropAll(why)
	p.refuseNewSessions(why, anyRequest)
}

// changeRole changes the role, and hands all that has waited to the new one. It calls between
// under p.mu when the old role has ended. grace is as for Lead.
func (p *Pipeline) changeRole(next role, grace time.Duration, between func()) {
	defer next.flush()
	p.mu.Lock()
	defer p.mu.Unlock()
	handshakes := p.pause().handshakes
	between()
	p.digests.beginRole(next, p.tree.Shows())
	if p.digests.RefusesClients() {
		p.dropAll(whyDigestMismatch)
	}
	p.forgetProposals()
	p.resetSessions(grace)
	p.current.Store(&next)
	p.paused.Store(false)
	if l, leads := next.(*leader); leads && l.endsSessions {
		l.endAllSessions()
	}

	again := p.proposals.createSessions(false, anyRequest) // an upgrade goes before the write that needs it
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
	for _, c := range handshakes { // in order: the last one for a session gets it
		if c.detached.Load() {
			continue
		}
		if ok, why := next.connect(c); !ok {
			c.refuse(why)
		}
	}
}

// forgetProposals forgets this server's proposals that were not committed. Those that a
// client waits for are still in its queue, or in flight.opening. p.mu is held.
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

// EnforceDigest returns the result of the last comparison, and disconnects the clients if it is bad. ok is
// false during an election. The applier calls it after Commit, Learn, Lead and Comparison.Guard.
func (p *Pipeline) EnforceDigest() (_ DigestResult, ok bool) {
	p.digests.publish(p.tree.Shows())
	if p.paused.Load() {
		return DigestResult{}, false
	}
	if p.digests.RefusesClients() {
		p.mu.Lock()
		p.dropAll(whyDigestMismatch)
		p.mu.Unlock()
	}
	return p.digests.result(p.epoch), true
}

// Isolated disconnects the clients that should look for another server, while their
// sessions have time left.
func (p *Pipeline) Isolated() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.leases.UntilIsolated() == 0 {
		p.role().isolated(p.leases.last())
	}
}
