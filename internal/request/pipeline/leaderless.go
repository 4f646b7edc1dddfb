// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"slices"

	"paddock/internal/data/session"
	"paddock/proto"
)

// leaderless is the common part of the electing and readOnly roles, which neither propose nor forward writes.
type leaderless struct{ p *Pipeline }

func (l leaderless) precheck(r *queuedRequest) proto.Code { return l.p.unforwardable(r) }
func (leaderless) send([]*queuedRequest)                  {}
func (leaderless) flush()                                 {}

func (leaderless) detached(c *Client) {
	c.session.Release(c)
	c.clearQueue()
}

// electing is the role during an election. Clients stay connected and get responses to pings. Their other requests and
// new handshakes wait, and no session expires. Pipeline.mu guards the fields.
type electing struct {
	leaderless
	handshakes []*Client // waiting for the next role, oldest first
	overdue    bool      // the election is taking too long, so handshakes are refused
}

const (
	whyNoLeader = "the server has no leader"
	whyReadOnly = "the server is read-only, the client does not accept that"
)

// RefusesAll reports whether why, the reason for closing a connection, is the server's state and not the client's
// fault.
func RefusesAll(why string) bool {
	return why == whyNoLeader || why == whyReadOnly || why == whyDigestMismatch || why == whyLeaderAlone
}

func (e *electing) connect(c *Client) (ok bool, why string) {
	if e.overdue {
		return false, whyNoLeader
	}
	e.handshakes = append(e.handshakes, c)
	return true, ""
}

// expire closes the waiting handshakes whose clients have disconnected, since an election may take long.
func (e *electing) expire(int64) {
	e.p.mu.Lock()
	defer e.p.mu.Unlock()
	if e.p.role() != role(e) {
		return
	}
	e.handshakes = slices.DeleteFunc(e.handshakes, func(c *Client) bool {
		gone := !c.link.Alive()
		if gone {
			c.refuse("")
		}
		return gone
	})
}

func (*electing) end() {}

// isolated also starts refusing handshakes once the election has taken longer than a client would wait.
func (e *electing) isolated(contact LeaderContact) {
	e.p.dropUnconfirmed()
	if contact.ClientsShouldMove {
		e.p.dropAll("this server cannot take part in its ensemble")
	}
	clientsWaitUntil := contact.LeaderValidAt + clientReadTimeout(e.p.admission.limits.Load().minTimeout)
	if contact.ClientsShouldMove || e.p.now() >= clientsWaitUntil {
		e.overdue = true
		e.refuseHandshakes(whyNoLeader)
	}
}

// refuseHandshakes refuses all waiting handshakes.
func (e *electing) refuseHandshakes(why string) {
	for _, c := range e.handshakes {
		c.refuse(why)
	}
	e.handshakes = nil
	e.p.refuseNewSessions(why, anyRequest)
}

// dropAll disconnects all clients that have a session. p.mu is held.
func (p *Pipeline) dropAll(why string) {
	for _, c := range p.clients.all() {
		c.drop(why)
	}
}

// readOnly is the role of a server without a quorum that serves reads to clients that allow it
// (docs/protocol/sessions.md#read-only-mode). Their sessions are local. Unlike Apache ZooKeeper, it does not need local
// sessions to be enabled.
type readOnly struct{ leaderless }

func (r readOnly) connect(c *Client) (ok bool, why string) {
	p, id := r.p, c.connectRequest.SessionID
	s := p.sessions.Get(id)
	switch ok, why := p.canServe(c); {
	case !ok:
		return false, why
	case !c.connectRequest.ReadOnly:
		return false, whyReadOnly
	case p.tree.Shows() > proto.Zxid(p.applied.Load()):
		return false, "the server is read-only, and its last synchronisation is incomplete"
	case id != 0 && s == nil && !p.createdHere(id):
		// Do not respond with "expired", because this server may be behind.
		return false, "the server is read-only and does not know its client's session"
	case s != nil && !s.Local() && !s.Ended():
		return false, "the server is read-only and cannot resume a read-write session"
	}
	p.counts.Connections.Add(1)
	c.readOnly = true
	switch {
	case id == 0:
		p.openLocal(c)
	case !session.Verify(id, c.connectRequest.Passwd):
		return false, c.refuseWrongPassword()
	case s == nil || s.Ended():
		c.sendExpired()
		return false, ""
	case !p.mayResume(c):
		return false, p.refuseOtherIdentity(c)
	default:
		p.accept(c, s, nil)
	}
	return true, ""
}

func (r readOnly) expire(nowMs int64) { r.p.sessions.ExpireLocal(nowMs, r.p.expired) }

func (readOnly) isolated(LeaderContact) {}

func (r readOnly) end() {
	r.p.dropAll("the server is no longer read-only")
	if !r.p.opt.LocalSessions {
		r.p.sessions.Each(r.p.endLocal)
	}
}
