// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"paddock/internal/security/acl"
	"paddock/proto"
)

// The driver of a leader calls these methods.

// ForwardedRequest is a learner's REQUEST.
type ForwardedRequest struct {
	From    int64 // the learner's id
	Session int64
	Cxid    int32
	Op      proto.OpCode
	Body    []byte
	IDs     []proto.ClientInfo
}

// No more than this is prepared at a time, so that other writers get their turn.
const (
	batchWrites = 32
	batchBytes  = 64 << 10
)

// ProposeForwarded proposes the writes that learners have forwarded. Each becomes a transaction,
// if only an error, because its learner waits for one. Remote copies the bodies. It
// ignores syncs, which the consensus core answers.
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

func (p *Pipeline) decodeForwarded(fwd *ForwardedRequest) *queuedRequest {
	ids := make([]acl.ID, len(fwd.IDs))
	for i, id := range fwd.IDs {
		ids[i] = acl.ID{Scheme: id.Scheme, ID: id.User}
	}
	entry := lookupAny(fwd.Op)
	switch {
	case p.opt.Keeper && fwd.Op == proto.OpMulti: // also just after the end of the offer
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

// RevalidateRemote reports whether a session is alive. If so, it moves to the learner
// from, and its client here is disconnected.
func (p *Pipeline) RevalidateRemote(from, session int64, timeoutMs int32) (valid bool) {
	p.mu.Lock() // a write of that client comes before the learner's sync, or not at all
	defer p.mu.Unlock()
	s := p.sessions.Get(session)
	if s == nil || s.Closing() || s.Local() {
		return false
	}
	s.Touch(p.now().Milliseconds(), max(0, timeoutMs))
	old := s.Owner()
	s.SetOwner(member(from))
	if c, ok := old.(*Client); ok {
		c.revoke()
	}
	return true
}

// TouchRemote takes a learner's touches. They never shorten a deadline, because the
// session may have another connection with a longer timeout by now.
func (p *Pipeline) TouchRemote(from int64, touches []Touch) {
	now := p.now().Milliseconds()
	for _, t := range touches {
		if s := p.sessions.Get(t.Session); s != nil && !s.Local() {
			s.Prolong(now, max(0, t.TimeoutMs))
		}
	}
}

// BarrierPassed answers Leadership.Barrier.
func (p *Pipeline) BarrierPassed(token uint64) {
	p.endBarrier(token, func(r *queuedRequest) { r.client.synced(r) })
}

// BarrierFailed answers Leadership.Barrier, and disconnects the client of the sync. If the
// term has ended, the sync waits for the next leader instead.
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
