// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"paddock/internal/security/acl"
	"paddock/proto"
)

// This file handles what learners send to the leader, and the results of its barriers. The driver calls these methods.

// ForwardedRequest is a learner's REQUEST packet.
type ForwardedRequest struct {
	From    int64 // the learner's id
	Session int64
	Cxid    int32
	Op      proto.OpCode
	Body    []byte
	IDs     []proto.ClientInfo
}

// These bound a batch of writes that is prepared under Pipeline.mu, so that other writers get their turn.
const (
	batchWrites = 32
	batchBytes  = 64 << 10
)

// ProposeForwarded prepares and proposes the writes that learners have forwarded. It runs on the applier. Every write
// becomes a transaction, if only an error transaction, because its learner waits for one. The bodies are copied. Syncs
// are ignored, because package zab responds to them.
func (p *Pipeline) ProposeForwarded(list []ForwardedRequest) {
	l, ok := p.role().(*leader)
	if !ok {
		return
	}
	batch, from, size := make([]*queuedRequest, 0, batchWrites), make([]member, 0, batchWrites), 0
	for i := range list {
		if fwd := &list[i]; fwd.Op != proto.OpSync {
			r := p.decodeForwarded(fwd)
			batch, from, size = append(batch, r), append(from, member(fwd.From)), size+r.size()
		}
		if len(batch) == batchWrites || size > batchBytes || i == len(list)-1 {
			p.prevalidate(batch, 0)
			l.proposeWithoutClient(batch, from)
			batch, from, size = batch[:0], from[:0], 0
		}
	}
}

// decodeForwarded decodes a forwarded write. An invalid one gets a refusal, and so becomes an error transaction.
func (p *Pipeline) decodeForwarded(fwd *ForwardedRequest) *queuedRequest {
	ids := make([]acl.ID, len(fwd.IDs))
	for i, id := range fwd.IDs {
		ids[i] = acl.ID{Scheme: id.Scheme, ID: id.User}
	}
	entry := lookupAny(fwd.Op)
	switch {
	case p.opt.Keeper && fwd.Op == proto.OpMulti: // even if the offer has just ended
		entry = keeperMulti
	case !p.opt.Keeper && entry.feature != 0:
		entry = unknown
	}
	r := newWrite(&request{xid: fwd.Cxid, op: fwd.Op, operation: entry, body: fwd.Body, ids: ids}, fwd.Session)
	r.refusal = proto.ErrUnimplemented
	if r.operation.kind == kindWrite {
		r.refusal = r.decode(&p.opt)
	}
	if r.refusal != proto.OK {
		p.opt.Logger.Warn("rejected an invalid or unsupported request forwarded by a follower or observer",
			"from", fwd.From, "session", proto.SessionID(fwd.Session), "op", fwd.Op, "why", r.refusal)
		r.write.Refusal = r.refusal
	}
	return r
}

// RevalidateRemote reports whether a session is alive. If so, the session moves to the learner from, and any client
// that it has on this server is disconnected.
func (p *Pipeline) RevalidateRemote(from, session int64, timeoutMs int32) (valid bool) {
	p.mu.Lock() // any write of that client is then proposed before the learner's sync, or never
	defer p.mu.Unlock()
	s := p.sessions.Get(session)
	if s == nil || s.Closing() || s.Local() {
		return false
	}
	s.Touch(p.now().Milliseconds(), max(0, timeoutMs))
	old := s.Owner()
	s.SetOwner(member(from))
	s.HeardOn(from)
	s.SetContact(nil)
	if c, ok := old.(*Client); ok {
		c.revoke()
	}
	return true
}

// TouchRemote renews the sessions that a learner reports as active. It never shortens a deadline, because the session
// may by now have another connection with a longer timeout.
func (p *Pipeline) TouchRemote(from int64, touches []Touch) {
	now := p.now().Milliseconds()
	for _, t := range touches {
		if s := p.sessions.Get(t.Session); s != nil && !s.Local() {
			s.Prolong(now, max(0, t.TimeoutMs))
			if owner, ok := s.Owner().(member); !ok || owner == member(from) { // an earlier server may report late
				s.HeardOn(from)
			}
		}
	}
}

// BarrierPassed completes the sync that called Leadership.Barrier with token.
func (p *Pipeline) BarrierPassed(token uint64) {
	p.endBarrier(token, func(r *queuedRequest) { r.client.synced(r) })
}

// BarrierFailed disconnects the client whose sync called Leadership.Barrier with token. If the term has ended, it does
// nothing, and the sync is sent to the next leader.
func (p *Pipeline) BarrierFailed(token uint64) {
	p.endBarrier(token, func(r *queuedRequest) { r.client.drop("its sync could not be confirmed") })
}

func (p *Pipeline) endBarrier(token uint64, then func(*queuedRequest)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l, ok := p.role().(*leader); ok && l.syncs[token] != nil {
		then(l.syncs[token])
		delete(l.syncs, token)
	}
}
