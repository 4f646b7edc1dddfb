// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"time"

	"paddock/internal/data/session"
	"paddock/internal/observe/usage"
)

// endSession removes a session that has ended, and disconnects its client.
func (p *Pipeline) endSession(s *session.Session) {
	p.counts.SessionsClosed.Add(1)
	p.sessions.Remove(s.ID())
	if c, ok := s.Owner().(*Client); ok {
		c.recordIfTimedOut(s)
		c.revoke()
	}
}

// recordIfTimedOut records a session timeout for the doctor if the session's deadline is due.
// Call it before disconnecting the client.
func (c *Client) recordIfTimedOut(s *session.Session) {
	// Each server rounds deadlines up to its own ticks, so the leader's can come before a learner's.
	rounding := min(c.srv.opt.Tick, c.timeout()/2)
	isDue := s.Deadline() <= (c.srv.now() + rounding).Milliseconds()
	if isDue && !c.revoked.Load() {
		c.RecordRefusal(usage.SessionTimeout, "its timeout is "+c.timeout().String())
	}
}

// expired counts and logs the expiry of a session. A local session, which needs no transaction, is also removed.
func (p *Pipeline) expired(s *session.Session) {
	p.counts.Expired.Add(1)
	if p.mayLogExpiry() {
		last := p.lastContact(s)
		v := p.tree.View(0)
		fields := p.describeExpiry(v, s, last)
		v.Close()
		p.opt.Logger.Info("session expired", fields...)
	}
	if s.Ended() {
		p.endSession(s)
	}
}

// createdHere reports whether this server issued the session id, whose top byte is the server id.
func (p *Pipeline) createdHere(id int64) bool { return byte(id>>56) == byte(p.opt.ServerID) }

// keepSession makes this server the owner of a session whose connection has closed. If the session had no owner, a
// stale write from an earlier connection to another server could be executed after this connection's writes. p.mu is
// held.
func (p *Pipeline) keepSession(c *Client) {
	if c.session.Release(c) && p.ensemble {
		c.session.Claim(member(p.opt.ServerID))
	}
}

// resetSessions rebuilds the session tracker from the tree. Every timeout restarts now, or at start if that is later.
// Clients whose global session is not in the tree are disconnected. p.mu is held.
func (p *Pipeline) resetSessions(start time.Duration) {
	v := p.tree.View(0)
	known := v.Sessions()
	v.Close()
	now := max(p.now(), start)
	for _, s := range p.sessions.Reset(known, now.Milliseconds()) {
		if c, ok := s.Owner().(*Client); ok {
			c.drop("")
		}
	}
	p.sessions.Each(func(s *session.Session) { // any server may claim a session that has no client here
		if m, ok := s.Owner().(member); ok {
			s.Release(m)
		}
		s.ForgetServer()
		if last, ok := s.Contact().(*contact); ok && p.hasOutlived(last) {
			s.SetContact(nil)
		}
	})
	p.termStart.Store(int64(now))
	for _, c := range p.clients.all() {
		c.session.Touch(now.Milliseconds(), c.timeoutMs) // may be shorter than the timeout in the tree
		c.lease.touched.Store(true)
	}
}

// endLocal ends a session if it is local. It leaves the connection open.
func (s *shared) endLocal(local *session.Session) {
	if local.End() {
		s.counts.SessionsClosed.Add(1)
		s.sessions.Remove(local.ID())
	}
}

// member is a server id. As a session's owner, it means that the session's writes must come through that server.
type member int64

// recentSet holds at least the last recentIDs ids that were added. Far fewer sessions than that can end within the lag
// of a connected learner.
type recentSet struct{ newer, older map[int64]bool }

const recentIDs = 1 << 16

func (s *recentSet) add(id int64) {
	if s.newer == nil || len(s.newer) == recentIDs {
		s.newer, s.older = map[int64]bool{}, s.newer
	}
	s.newer[id] = true
}

func (s *recentSet) has(id int64) bool { return s.newer[id] || s.older[id] }
