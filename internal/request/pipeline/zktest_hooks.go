// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"time"

	"paddock/internal/data/session"
	"paddock/proto"
)

// This file lets package zktest trigger at once what the timers in expiry.go would do later.

// Expire expires a session, and reports whether it could. Only its own server can expire a local session, and only the
// leader a global one.
func (p *Pipeline) Expire(id int64) bool {
	s := p.sessions.Get(id)
	if s == nil {
		return false
	}
	if s.End() {
		p.expired(s)
		return true
	}
	l, ok := p.role().(*leader)
	if !ok || !s.SetClosing() {
		return false
	}
	p.expired(s)
	l.proposeOwn(proto.OpCloseSession, id, "")
	return true
}

// Age brings the deadline of every session that is not active closer by d, and expires those that are then due.
func (p *Pipeline) Age(d time.Duration, active func(id int64) bool) {
	p.sessions.Each(func(s *session.Session) {
		if !active(s.ID()) {
			s.Age(d.Milliseconds())
		}
	})
	p.role().expire(p.now().Milliseconds())
}

// Reap has a leader propose the removal of all containers and TTL znodes that are due.
// It reports whether there were any.
func (p *Pipeline) Reap() bool {
	l, ok := p.role().(*leader)
	if !ok {
		return false
	}
	paths := p.sweep(p.wallMs())
	for _, path := range paths {
		l.reap(path)
	}
	return len(paths) > 0
}

// LastProposed returns the zxid of a leader's last proposal, or 0 in another role.
func (p *Pipeline) LastProposed() proto.Zxid {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l, ok := p.role().(*leader); ok {
		return l.preparer.Last()
	}
	return 0
}
