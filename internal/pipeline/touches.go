// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"maps"
	"slices"
)

// Touch says that a session was heard of.
type Touch struct {
	Session   int64
	TimeoutMs int32
}

// Touches are the sessions that a learner has heard of since the last call: the
// answer to a PING (quorum-protocol.md section 4.2). It waits for no lock that is held
// while a request is served: the leader would take this server for dead.
func (p *Pipeline) Touches() []Touch {
	list := p.waitingHere()
	p.clientsMu.Lock()
	defer p.clientsMu.Unlock()
	now := p.nowNs()
	for c := range p.clients {
		if !c.session.Local() && c.touched.Swap(false) {
			c.reported.Store(now)
			list = append(list, Touch{c.session.ID(), c.timeoutMs})
			delete(p.parted, c.session.ID())
		}
	}
	for id, ms := range p.parted {
		list = append(list, Touch{id, ms})
	}
	clear(p.parted)
	slices.SortFunc(list, func(a, b Touch) int {
		return cmp.Or(cmp.Compare(a.Session, b.Session), cmp.Compare(a.TimeoutMs, b.TimeoutMs))
	})
	return list
}

// waitingHere are the sessions that keepWaiting would touch, if this server led.
func (p *Pipeline) waitingHere() (list []Touch) {
	p.clientsMu.Lock()
	waiting := slices.Collect(maps.Keys(p.resuming))
	p.clientsMu.Unlock()
	for _, u := range waiting {
		if s := p.sessions.Get(u.q.SessionID); s != nil && s.Global() && u.c.link.Alive() {
			list = append(list, Touch{s.ID(), u.c.timeoutMs})
		}
	}
	return list
}

// partTouched keeps the touch of a connection that is gone; clientsMu is held.
func (p *Pipeline) partTouched(c *Client) {
	if p.ensemble && !c.readOnly && c.touched.Load() && p.is(learning) && !c.session.Local() {
		p.parted[c.session.ID()] = c.timeoutMs
	}
}

// TouchRemote takes a learner's touches at the leader. One may be of a connection whose
// session goes on over another by now, with a longer timeout.
func (p *Pipeline) TouchRemote(from int64, touches []Touch) {
	now := p.nowMs()
	for _, t := range touches {
		if s := p.sessions.Get(t.Session); s != nil && !s.Local() {
			s.Prolong(now, max(0, t.TimeoutMs))
		}
	}
}
