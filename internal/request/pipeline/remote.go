// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"paddock/internal/security/acl"
	"paddock/proto"
)

// The driver of a leader calls these methods.

// Asked is a learner's REQUEST.
type Asked struct {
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

// Remote proposes the writes that learners have forwarded. Each becomes a transaction,
// if only an error, because its learner waits for one. Remote copies the bodies. It
// ignores syncs, which the consensus core answers.
func (p *Pipeline) Remote(list []Asked) {
	l, ok := p.role().(*leader)
	if !ok {
		return
	}
	batch, from, size := make([]*request, 0, batchWrites), make([]member, 0, batchWrites), 0
	for i := range list {
		if q := &list[i]; q.Op != proto.OpSync {
			r := p.decodeRemote(q)
			batch, from, size = append(batch, r), append(from, member(q.From)), size+r.size()
		}
		if len(batch) == batchWrites || size > batchBytes || i == len(list)-1 {
			p.examine(batch, 0)
			l.submit(batch, from)
			batch, from, size = batch[:0], from[:0], 0
		}
	}
}

func (p *Pipeline) decodeRemote(q *Asked) *request {
	ids := make([]acl.ID, len(q.IDs))
	for i, id := range q.IDs {
		ids[i] = acl.ID{Scheme: id.Scheme, ID: id.User}
	}
	row := lookupAny(q.Op)
	switch {
	case p.opt.Keeper && q.Op == proto.OpMulti: // also just after the end of the offer
		row = keeperMulti
	case !p.opt.Keeper && row.feature != 0:
		row = unknown
	}
	r := newWrite(&call{xid: q.Cxid, op: q.Op, row: row, body: q.Body, ids: ids}, q.Session)
	r.refusal = proto.ErrUnimplemented
	if r.row.kind == kindWrite {
		r.refusal = r.decode(&p.opt)
	}
	if r.refusal != proto.OK {
		p.opt.Logger.Warn("rejected an invalid or unsupported request forwarded by a follower or observer",
			"from", q.From, "session", proto.SessionID(q.Session), "op", q.Op, "why", r.refusal)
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

// Passed answers Leadership.Barrier.
func (p *Pipeline) Passed(token uint64) {
	p.endBarrier(token, func(r *request) { r.client.synced(r) })
}

// BarrierFailed answers Leadership.Barrier, and disconnects the client of the sync. If the
// term has ended, the sync waits for the next leader instead.
func (p *Pipeline) BarrierFailed(token uint64) {
	p.endBarrier(token, func(r *request) { r.client.drop("its sync could not be confirmed") })
}

func (p *Pipeline) endBarrier(token uint64, then func(*request)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l, ok := p.role().(*leader); ok && l.syncs[token] != nil {
		then(l.syncs[token])
		delete(l.syncs, token)
	}
}
