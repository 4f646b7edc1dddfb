// SPDX-License-Identifier: Apache-2.0

package pipeline

import "paddock/internal/session"

// This file has what the ensemble tests cannot do or see from outside.

// ProposeExpiry proposes the end of a global session, as its timeout does.
func (p *Pipeline) ProposeExpiry(id int64) { p.closeSession(id) }

// RemoveEnded removes a local session that has ended, as its timeout does.
func (p *Pipeline) RemoveEnded(s *session.Session) { p.endSession(s) }

// DisconnectAll disconnects every client and refuses every waiting handshake, as
// a server does after too long without a leader.
func (p *Pipeline) DisconnectAll() {
	p.prep.mu.Lock()
	defer p.prep.mu.Unlock()
	p.prep.shut = p.is(looking)
	p.dismiss("test")
}

// Unanswered counts the syncs, handshakes and reads that the pipeline holds.
func (p *Pipeline) Unanswered() int {
	p.prep.mu.Lock()
	defer p.prep.mu.Unlock()
	n := len(p.prep.tokens) + len(p.prep.syncs) + len(p.prep.resumes) + len(p.prep.held)
	p.EachClient(func(c *Client) {
		c.mu.Lock()
		defer c.mu.Unlock()
		n += c.reads
	})
	return n
}

// WithRequestLocks calls f with the locks that a request of c may hold for long.
func (p *Pipeline) WithRequestLocks(c *Client, f func()) {
	p.prep.mu.Lock()
	defer p.prep.mu.Unlock()
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	f()
}
