// SPDX-License-Identifier: Apache-2.0

package pipeline

import "slices"

// The handshake for an existing session is answered when all writes of its earlier
// connections are applied here, and no more of them are taken. Otherwise a write without
// an answer could still happen after its client has looked for it. Until then the resume
// owns the session. All functions here are called with p.mu held.

func (p *Pipeline) beginResume(u *resume) {
	if s := p.sessions.Get(u.c.hello.SessionID); s != nil {
		s.SetOwner(u)
	}
	p.resumesMu.Lock()
	defer p.resumesMu.Unlock()
	p.resumes = append(p.resumes, u)
}

// endResume forgets a resume without answering it.
func (p *Pipeline) endResume(u *resume) {
	u.done = true
	if s := p.sessions.Get(u.c.hello.SessionID); s != nil {
		s.Release(u)
	}
	p.resumesMu.Lock()
	defer p.resumesMu.Unlock()
	i := slices.Index(p.resumes, u)
	p.resumes = slices.Delete(p.resumes, i, i+1)
}

const whySuperseded = "another connection has resumed its session meanwhile"

// supersedeResumes marks the waiting handshakes of a session, whose client has given them up for a later one.
func (p *Pipeline) supersedeResumes(sessionID int64) {
	for _, u := range p.resumes {
		if u.c.hello.SessionID == sessionID {
			u.superseded = true
		}
	}
}

// endResumes forgets all resumes and returns the clients that may try again in the next role, oldest first.
// It refuses a superseded handshake, which would take the session from the connection that its client uses now.
func (p *Pipeline) endResumes() (list []*Client) {
	for len(p.resumes) > 0 {
		u := p.resumes[0]
		p.endResume(u)
		if u.superseded {
			u.c.refuse(whySuperseded)
			continue
		}
		list = append(list, u.c)
	}
	return list
}

// tryResume answers a resume unless it still has to wait.
func (p *Pipeline) tryResume(u *resume) {
	if u.done || !u.valid || !u.synced {
		return
	}
	s := p.sessions.Get(u.c.hello.SessionID)
	if s == nil || s.Ended() {
		p.resumeExpired(u)
		return
	}
	// A learner may not have known the session when a later handshake for it arrived.
	superseded := u.superseded || slices.ContainsFunc(p.resumes[slices.Index(p.resumes, u)+1:], func(later *resume) bool {
		return later.c.hello.SessionID == s.ID()
	})
	p.endResume(u)
	if superseded || s.Owner() != nil {
		u.c.refuse(whySuperseded)
		return
	}
	now := p.now()
	if u.c.lapsed(s, now) || (p.leases.isolated() && now >= u.c.leaveAt(s)) {
		s.Claim(member(p.opt.ServerID)) // as in keepSession
		u.c.refuse(whyLapsed)
		return
	}
	p.accept(u.c, s, nil)
}

func (p *Pipeline) resumeExpired(u *resume) {
	p.endResume(u)
	u.c.sendExpired()
	u.c.refuse("")
}
