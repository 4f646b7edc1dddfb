// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"paddock/internal/data/session"
	"paddock/proto"
)

// prevalidate does the part of preparing writes that is independent of their order, and prefetches their znodes. It
// runs without p.mu, so readers can do it in parallel. It is only an optimisation, and is skipped unless this server
// leads; the role may change before submit. slot selects a shard of the tree's lock.
func (p *Pipeline) prevalidate(list []*queuedRequest, slot uint32) {
	_, leads := p.role().(*leader)
	if !leads || p.loading.Load() || p.closed.Load() {
		return
	}
	for _, r := range list {
		if !r.isSync() {
			r.write.Examine()
		}
	}
	v := p.tree.View(slot)
	defer v.Close()
	warmWrites(v, list)
}

// submit appends clients' writes and syncs to their queues, and hands them to the role to be proposed or forwarded.
// Both happen under p.mu, so queue order matches zxid order. A write that the role refuses is queued too, so that its
// error is sent in order. submit reports false, and does nothing, if the server is shutting down.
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
		if c.revoked.Load() { // an earlier write may have been dropped, so this one must not run
			p.admission.uncount(r)
			continue
		}
		if !r.isSync() {
			r.refusal = role.precheck(r)
		}
		if r.refusal != proto.OK {
			p.admission.uncount(r)
			r.pending = false
		} else {
			if p.opt.LocalUpgrades && !r.isSync() && r.write.Ephemeral() && c.session.BeginUpgrade() {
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

// upgrade returns the createSession request that makes a local session global.
//
// A local session (docs/protocol/sessions.md#local-sessions) begins and ends without a transaction, and only its own
// server knows it. It must not own an ephemeral znode, which would stay forever if that server failed. So the upgrade
// is sent before the first ephemeral create, and resent to each new leader until it is committed.
func (p *Pipeline) upgrade(s *session.Session) *queuedRequest {
	r := newCreateSession(s.ID(), s.Timeout(), p.now())
	p.proposals.addCreateSession(r)
	return r
}

// forbidden checks a write against the ACLs in this server's tree, if EagerACL is set. It skips a write that is behind
// other requests, because those may change the ACLs.
func (p *Pipeline) forbidden(r *queuedRequest) proto.Code {
	if !p.opt.EagerACL || r.client.queue.length.Load() > 0 {
		return proto.OK
	}
	v := p.tree.View(r.client.number)
	defer v.Close()
	return r.write.Forbidden(v, p.opt.ACL)
}

// unforwardable returns the error of a write that must be refused here instead of being forwarded, or OK.
func (p *Pipeline) unforwardable(r *queuedRequest) proto.Code {
	// A multi is always forwarded, because only the leader can tell at which step it fails.
	if r.op != proto.OpMulti && !p.opt.LocalUpgrades && r.write.Ephemeral() && r.client.session.Local() {
		return proto.ErrEphemeralOnLocal
	}
	return r.write.Unforwardable()
}
