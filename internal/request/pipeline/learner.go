// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"slices"

	"paddock/internal/security/acl"
	"paddock/jute"
	"paddock/proto"
)

// learner is the role of a follower or an observer. It serves reads locally, and forwards writes and syncs to the
// leader.
type learner struct {
	p     *Pipeline
	up    Uplink
	syncs []func() // a callback for each forwarded sync, oldest first; guarded by p.mu
}

func (l *learner) precheck(r *queuedRequest) proto.Code {
	if code := l.p.forbidden(r); code != proto.OK {
		return code
	}
	return l.p.unforwardable(r)
}

// send forwards the requests. A write stays in its client's queue until matchForwardedOrAbort finds its transaction.
func (l *learner) send(batch []*queuedRequest) {
	for _, r := range batch {
		switch c := r.client; {
		case r.op == proto.OpCreateSession:
			r.sent = true
			if c != nil {
				l.p.beginLease(c)
			}
			l.up.Forward(r.write.Session, r.xid, r.op, r.body, nil)
		case r.isSync():
			l.syncs = append(l.syncs, func() { c.synced(r) })
			fallthrough
		default:
			c.queue.mu.Lock()
			req := r.request // copy first: once sent is set, the applier may complete and recycle r
			if r.write != nil {
				req.xid = r.write.Cxid
			}
			r.sent = true
			c.queue.mu.Unlock()
			l.up.Forward(c.session.ID(), req.xid, req.op, req.body, c.wire.encode(req.ids))
		}
	}
}

// wireIDs caches a client's identities in the form of a REQUEST packet. Pipeline.mu guards it.
type wireIDs struct {
	list []proto.ClientInfo
	of   *acl.ID // first element of the slice that list was made from, as the cache key
}

// encode converts ids. They rarely change, so it keeps the last result.
func (w *wireIDs) encode(ids []acl.ID) []proto.ClientInfo {
	if w.of == &ids[0] && len(w.list) == len(ids) {
		return w.list
	}
	w.of = &ids[0]
	w.list = make([]proto.ClientInfo, len(ids))
	for i, id := range ids {
		w.list[i] = proto.ClientInfo{Scheme: id.Scheme, User: id.ID}
	}
	return w.list
}

func (l *learner) flush() { l.up.Flush() }

// Synced is called when the leader has responded to the oldest forwarded sync.
func (p *Pipeline) Synced() {
	p.asLearner(func(l *learner) {
		if len(l.syncs) > 0 {
			l.syncs[0]()
			l.syncs[0], l.syncs = nil, l.syncs[1:]
		}
	})
}

// asLearner calls f under p.mu, if the server is a learner.
func (p *Pipeline) asLearner(f func(*learner)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l, ok := p.role().(*learner); ok {
		f(l)
	}
}

func (l *learner) connect(c *Client) (ok bool, why string) {
	if l.p.leases.cutOff(l.p.admission.limits.Load().minTimeout) {
		l.p.supersedeResumes(c.connectRequest.SessionID)
		return false, "this server has no contact with its leader"
	}
	l.p.beginLease(c)
	return l.p.handshake(c, l.resume)
}

// resume asks the leader to revalidate the session, which moves it to this server. It then sends a sync, whose response
// shows that the session's earlier writes are applied here.
func (l *learner) resume(c *Client) bool {
	p, id := l.p, c.connectRequest.SessionID
	res := &resume{c: c}
	if s := p.sessions.Get(id); s != nil {
		if old, ok := s.Owner().(*Client); ok {
			old.drop("")
		}
		res.valid = !s.Global() // a local session needs no revalidation, and the leader does not know it
	}
	p.beginResume(res)
	if !res.valid {
		l.up.Revalidate(id, c.timeoutMs)
	}
	l.syncs = append(l.syncs, func() {
		res.synced = true
		p.tryResume(res)
	})
	l.up.Forward(id, 0, proto.OpSync, jute.Marshal(&proto.Path{}), nil)
	return true
}

// Revalidated delivers the leader's response to Uplink.Revalidate.
func (p *Pipeline) Revalidated(session int64, valid bool) {
	p.asLearner(func(*learner) {
		waits := func(res *resume) bool { return res.c.connectRequest.SessionID == session && !res.valid }
		switch i := slices.IndexFunc(p.resumes, waits); {
		case i < 0:
		case valid:
			p.resumes[i].valid = true
			p.tryResume(p.resumes[i])
		default:
			p.resumeExpired(p.resumes[i])
		}
	})
}

// detached drops the client's requests, and keeps its last activity for the next report to the leader.
func (l *learner) detached(c *Client) {
	l.p.keepSession(c)
	c.clearQueue()
	if c.lease.touched.Load() && !c.readOnly && !c.session.Local() {
		l.p.leases.Relay(Touch{c.session.ID(), c.timeoutMs})
	}
}

// expire ends local sessions and disconnects unresponsive clients. If such a client has moved to another server, its
// session stays alive, so nothing else would close its connection here.
func (l *learner) expire(nowMs int64) {
	p := l.p
	p.leases.touchUnread()
	if p.opt.LocalSessions {
		p.sessions.ExpireLocal(nowMs, p.expired)
	}
	for _, c := range p.clients.all() {
		if c.session.Deadline() < nowMs && !c.revoked.Load() {
			p.asLearner(func(current *learner) {
				if current == l && c.session.Deadline() < nowMs {
					c.recordIfTimedOut(c.session)
					c.session.SetContact(c.openContact()) // the closeSession may come after the socket has closed
					c.drop("it was unresponsive for longer than its session's timeout")
				}
			})
		}
	}
}

func (l *learner) isolated(LeaderContact) { l.p.dropUnconfirmed() }

func (l *learner) end() {}
