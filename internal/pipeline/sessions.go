// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"slices"
	"time"

	"paddock/internal/session"
	"paddock/proto"
)

// endSession forgets a session that has ended, and disconnects its client.
func (p *Pipeline) endSession(s *session.Session) {
	p.counts.SessionsClosed.Add(1)
	p.sessions.Remove(s.ID())
	if c, ok := s.Owner().(*Client); ok {
		c.revoke()
	}
}

// expired logs that a session has expired. A local one ends here and now.
func (p *Pipeline) expired(s *session.Session) {
	p.counts.Expired.Add(1)
	p.opt.Logger.Info("session expired", "session", proto.SessionID(s.ID()), "timeout", time.Duration(s.Timeout())*time.Millisecond)
	if s.Ended() {
		p.endSession(s)
	}
}

// createdHere reports whether this server gave out a session's id.
func (p *Pipeline) createdHere(id int64) bool { return byte(id>>56) == byte(p.opt.ServerID) }

// keepSession takes a session from its closed connection, and keeps it for this server.
// Otherwise a late write of an earlier connection, to a learner or an observer of this
// server, could be executed after the writes of this one. p.mu is held.
func (p *Pipeline) keepSession(c *Client) {
	if c.session.Release(c) && p.ensemble {
		c.session.Claim(member(p.opt.ServerID))
	}
}

// forgetMembers lets any server claim the sessions without a client here. p.mu is held.
func (p *Pipeline) forgetMembers() {
	p.sessions.Each(func(s *session.Session) {
		if m, ok := s.Owner().(member); ok {
			s.Release(m)
		}
	})
}

// resetSessions tracks the sessions of the tree, each with its full timeout. It
// disconnects the clients of other global sessions. p.mu is held.
func (p *Pipeline) resetSessions() {
	v := p.tree.View(0)
	known := v.Sessions()
	v.Close()
	now := p.now()
	for _, s := range p.sessions.Reset(known, now.Milliseconds()) {
		if c, ok := s.Owner().(*Client); ok {
			c.drop("")
		}
	}
	p.forgetMembers()
	for _, c := range p.allClients() {
		c.session.Touch(now.Milliseconds(), c.timeoutMs) // may be shorter than the timeout in the tree
		c.touched.Store(true)
	}
}

// Touch says that a session was active.
type Touch struct {
	Session   int64
	TimeoutMs int32
}

// Touches returns the sessions that were active since the last call. It is a learner's
// answer to a PING (docs/protocol/quorum.md#packet-types).
func (p *Pipeline) Touches() (list []Touch) {
	p.eachResuming(func(s *session.Session, timeoutMs int32) {
		if s.Global() {
			list = append(list, Touch{s.ID(), timeoutMs})
		}
	})
	p.clientsMu.Lock()
	now := p.now()
	for c := range p.clients {
		if !c.session.Local() && c.touched.Swap(false) {
			c.reported.Store(int64(now))
			list = append(list, Touch{c.session.ID(), c.timeoutMs})
			delete(p.touches, c.session.ID())
		}
	}
	for id, ms := range p.touches {
		list = append(list, Touch{id, ms})
	}
	clear(p.touches)
	p.clientsMu.Unlock()
	slices.SortFunc(list, func(a, b Touch) int {
		return cmp.Or(cmp.Compare(a.Session, b.Session), cmp.Compare(a.TimeoutMs, b.TimeoutMs))
	})
	return list
}

// keepTouches keeps touches for the next call of Touches.
func (p *Pipeline) keepTouches(list ...Touch) {
	p.clientsMu.Lock()
	defer p.clientsMu.Unlock()
	for _, t := range list {
		p.touches[t.Session] = max(0, t.TimeoutMs)
	}
}

// eachResuming calls yield for each session whose client waits in its handshake. Such a
// session counts as active: its pings are not read, and a disk may stall for longer than
// its timeout.
func (p *Pipeline) eachResuming(yield func(s *session.Session, timeoutMs int32)) {
	p.clientsMu.Lock()
	list := slices.Clone(p.resumes)
	p.clientsMu.Unlock()
	for _, u := range list {
		if s := p.sessions.Get(u.c.hello.SessionID); s != nil && u.c.link.Alive() {
			yield(s, u.c.timeoutMs)
		}
	}
}

// patience returns two thirds of a session's timeout. Client libraries give up a silent
// server after that time, and use the rest to find another.
func patience(timeout time.Duration) time.Duration { return timeout * 2 / 3 }

// dropUnreported disconnects the clients that a leader may not have heard of for longer
// than their patience. A leader elsewhere would soon expire their sessions, while they
// stay here because their pings are answered. Clients of local sessions go too, since they
// may want a server that works. It returns when the next client is due. p.mu is held.
func (p *Pipeline) dropUnreported(unheard time.Duration) (again time.Duration) {
	now, again := p.now(), p.opt.Tick
	for _, c := range p.allClients() {
		since := time.Duration(c.reported.Load())
		if since == 0 || c.session.Local() {
			since = now - unheard
		}
		if left := since + patience(time.Duration(c.timeoutMs)*time.Millisecond) - now; left > 0 {
			again = min(again, left)
		} else {
			c.drop("this server has no contact with a leader, so its session may expire elsewhere")
		}
	}
	return again
}
