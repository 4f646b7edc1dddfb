// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"slices"

	"paddock/proto"
)

// This file handles the handshake for an existing session. It is accepted only when all writes of the session's earlier
// connections are applied here, and no more can be accepted. Otherwise a client could check whether an interrupted
// write happened, find that it did not, and see it happen later. Until then, the resume is the session's owner. All
// functions here are called with p.mu held.

// resume is a waiting handshake for an existing session. Pipeline.mu guards it.
type resume struct {
	c      *Client
	valid  bool       // the session is known to be alive
	synced bool       // the session's earlier writes are applied here
	last   proto.Zxid // on a leader, the zxid of the session's last write
	done   bool

	superseded bool // a later handshake for the session was refused
}

func (p *Pipeline) beginResume(res *resume) {
	if s := p.sessions.Get(res.c.connectRequest.SessionID); s != nil {
		s.SetOwner(res)
	}
	p.resumesMu.Lock()
	defer p.resumesMu.Unlock()
	p.resumes = append(p.resumes, res)
}

// endResume removes a resume without responding to it.
func (p *Pipeline) endResume(res *resume) {
	res.done = true
	if s := p.sessions.Get(res.c.connectRequest.SessionID); s != nil {
		s.Release(res)
	}
	p.resumesMu.Lock()
	defer p.resumesMu.Unlock()
	i := slices.Index(p.resumes, res)
	p.resumes = slices.Delete(p.resumes, i, i+1)
}

const whySuperseded = "another connection has resumed its session meanwhile"

// supersedeResumes marks the waiting handshakes of a session as abandoned, because its client has sent a later one.
func (p *Pipeline) supersedeResumes(sessionID int64) {
	for _, res := range p.resumes {
		if res.c.connectRequest.SessionID == sessionID {
			res.superseded = true
		}
	}
}

// endResumes removes all resumes, and returns the clients to retry in the next role, oldest first. It refuses a
// superseded handshake, which would take the session away from the client's current connection.
func (p *Pipeline) endResumes() (list []*Client) {
	for len(p.resumes) > 0 {
		res := p.resumes[0]
		p.endResume(res)
		if res.superseded {
			res.c.refuse(whySuperseded)
			continue
		}
		list = append(list, res.c)
	}
	return list
}

// tryResume accepts or refuses a resume, unless it still has to wait.
func (p *Pipeline) tryResume(res *resume) {
	if res.done || !res.valid || !res.synced {
		return
	}
	s := p.sessions.Get(res.c.connectRequest.SessionID)
	if s == nil || s.Ended() {
		p.resumeExpired(res)
		return
	}
	// Look for a later handshake too. It has not become the owner if this learner did not know the session yet.
	later := p.resumes[slices.Index(p.resumes, res)+1:]
	superseded := res.superseded || slices.ContainsFunc(later, func(other *resume) bool {
		return other.c.connectRequest.SessionID == s.ID()
	})
	p.endResume(res)
	if superseded || s.Owner() != nil {
		res.c.refuse(whySuperseded)
		return
	}
	now := p.now()
	if res.c.leaseExpired(s, now) || (p.leases.isolated() && now >= res.c.disconnectAt(s)) {
		s.Claim(member(p.opt.ServerID)) // as in keepSession
		res.c.refuse(whyLeaseExpired)
		return
	}
	p.accept(res.c, s, nil)
}

func (p *Pipeline) resumeExpired(res *resume) {
	p.endResume(res)
	res.c.sendExpired()
	res.c.refuse("")
}
