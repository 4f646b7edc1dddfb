// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"paddock/internal/data/session"
	"paddock/proto"
)

// This file has what the ensemble tests cannot do or see from outside.

// ProposeExpiry proposes the end of a global session, as its timeout does.
func (p *Pipeline) ProposeExpiry(id int64) {
	if l, ok := p.role().(*leader); ok {
		l.proposeOwn(proto.OpCloseSession, id, "")
	}
}

// RemoveEnded removes a local session that has ended, as its timeout does.
func (p *Pipeline) RemoveEnded(s *session.Session) { p.endSession(s) }

// DisconnectAll disconnects every client and refuses every waiting handshake, as
// a server does after too long without a leader.
func (p *Pipeline) DisconnectAll() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.dropAll("test")
	p.refuseNewSessions("test", anyRequest)
	for _, c := range p.endResumes() {
		c.refuse("test")
	}
	if e, ok := p.role().(*electing); ok {
		e.overdue = true
		e.refuseHandshakes("test")
	}
}

// Unanswered counts the syncs, handshakes and reads that the pipeline holds.
func (p *Pipeline) Unanswered() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := len(p.resumes)
	switch r := p.role().(type) {
	case *leader:
		n += len(r.syncs)
	case *learner:
		n += len(r.syncs)
	case *electing:
		n += len(r.handshakes)
	}
	p.EachClient(func(c *Client) {
		c.queue.mu.Lock()
		defer c.queue.mu.Unlock()
		n += int(c.queue.ready.Load())
	})
	return n
}

// WithRequestLocks calls f with the locks that a request of c may hold for long.
func (p *Pipeline) WithRequestLocks(c *Client, f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c.out.Begin()
	defer c.out.Cancel()
	f()
}

// CommitOwn commits proposals of p, as a single server's log does.
func (p *Pipeline) CommitOwn(list []Proposal) {
	batch := make([]Entry, len(list))
	for i := range list {
		batch[i].Zxid = list[i].Txn.Zxid
	}
	if err := p.Commit(batch); err != nil {
		panic(err)
	}
}

// EachClient calls yield for each client past its handshake.
func (p *Pipeline) EachClient(yield func(*Client)) {
	for _, c := range p.clients.all() {
		yield(c)
	}
}
