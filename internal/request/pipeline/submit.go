// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"paddock/internal/data/session"
	"paddock/proto"
)

// prevalidate does the part of preparing that needs no order, if this server leads. p.mu is not held, so
// several readers can do it at once. It is only a head start: the role may change before submit.
// slot is that of the tree's lock.
func (p *Pipeline) prevalidate(list []*queuedRequest, slot uint32) {
	_, leads := p.role().(*leader)
	if !leads || p.loading.Load() || p.closed.Load() {
		return
	}
	for _, r := range list {
		if r.write != nil {
			r.write.Examine()
		}
	}
	v := p.tree.View(slot)
	defer v.Close()
	warmWrites(v, list)
}

// submit puts writes and syncs of clients into their queues and hands them to the role.
// It reports false, and does nothing, if the server is shutting down.
func (p *Pipeline) submit(list []*queuedRequest) bool {
	p.mu.Lock()
	if p.closed.Load() {
		p.mu.Unlock()
		return false
	}
	role, batch, counted := p.role(), p.batch, 0
	common := int64(0)
	p.measureSubmitted(list)
	for _, r := range list {
		c := r.client
		if c.revoked.Load() { // an earlier request of it may have been dropped
			p.admission.uncount(r)
			continue
		}
		if r.write != nil {
			r.refusal = role.precheck(r)
		}
		if r.refusal != proto.OK {
			p.admission.uncount(r)
			r.pending = false
		} else {
			if p.opt.LocalUpgrades && r.write != nil && r.write.Ephemeral() && c.session.BeginUpgrade() {
				batch = append(batch, p.upgrade(c.session))
			}
			r.counted = true
			counted++
			r.commonBytes = r.commonCost()
			common += r.commonBytes
			batch = append(batch, r)
		}
		c.enqueue(r)
	}
	p.admission.outstanding.n.Add(int64(counted))
	if common > 0 {
		p.admission.input.common.Add(common)
	}
	role.send(batch)
	clear(batch)
	p.batch = batch[:0]
	p.mu.Unlock()
	role.flush()
	return true
}

// upgrade returns the createSession that makes a local session global.
//
// A local session (docs/protocol/sessions.md#local-sessions) begins and ends without a
// transaction, and only its own server knows it. It may not own an ephemeral znode, which
// would stay for ever if that server failed. So the upgrade goes before the first such
// create. Each new leader gets it first, until it is committed.
func (p *Pipeline) upgrade(s *session.Session) *queuedRequest {
	r := newSession(s.ID(), s.Timeout(), p.now())
	p.proposals.addCreateSession(r)
	return r
}

// forbidden returns the error of a write that this server's tree forbids, if EagerACL is
// set. It does not judge a write behind an unanswered request, which may change the ACLs.
func (p *Pipeline) forbidden(r *queuedRequest) proto.Code {
	if !p.opt.EagerACL || r.client.queue.length.Load() > 0 {
		return proto.OK
	}
	v := p.tree.View(r.client.number)
	defer v.Close()
	return r.write.Forbidden(v, p.opt.ACL)
}

// unforwardable returns the error of a write that another server must not see.
func (p *Pipeline) unforwardable(r *queuedRequest) proto.Code {
	// Only the leader can say at which step a multi fails.
	if r.op != proto.OpMulti && !p.opt.LocalUpgrades && r.write.Ephemeral() && r.client.session.Local() {
		return proto.ErrEphemeralOnLocal
	}
	return r.write.Unforwardable()
}
