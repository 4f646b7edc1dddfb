// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"maps"
	"slices"
	"time"

	"paddock/internal/data/session"
	"paddock/internal/data/tree"
	"paddock/internal/data/watch"
	"paddock/internal/request/reply"
)

// ConnStats is what cons shows of a connection.
type ConnStats struct {
	Received    int64 // frames
	reply.Stats       // LastXid and LastZxid are -1 after a reset; LastSent counts from Started
}

// Stats returns the statistics of the connection.
func (c *Client) Stats() ConnStats {
	before := c.receivedBefore.Load()
	s := ConnStats{c.received.Load() - before, c.out.Stats()}
	if s.LastXid < 0 && s.Replies == 0 {
		s.LastZxid = -1
	}
	return s
}

// ResetStats resets what Stats returns. The server's totals stay.
func (c *Client) ResetStats() {
	c.receivedBefore.Store(c.received.Load())
	c.out.ResetStats(reply.Connection)
}

// Word records that the connection has sent a four-letter word instead of a handshake.
func (c *Client) Word() {
	c.word.Store(true)
	c.received.Add(1)
}

// SentWord reports whether Word was called.
func (c *Client) SentWord() bool { return c.word.Load() }

// retire takes a client off the list and keeps its sums. Package admin counts the words.
func (p *Pipeline) retire(c *Client) {
	last := c.out.StatsOf(reply.Server)
	p.clientsMu.Lock()
	defer p.clientsMu.Unlock()
	delete(p.clients, c)
	if !c.retired && !c.SentWord() {
		c.retired = true
		p.retired.Add(&last)
		p.received += c.received.Load()
	}
}

// Totals returns the sums over all connections since the start or ResetTotals.
func (p *Pipeline) Totals() ConnStats {
	p.clientsMu.Lock()
	received, sum, clients := p.received, p.retired, slices.Collect(maps.Keys(p.clients))
	p.clientsMu.Unlock()
	for _, c := range clients {
		s := c.out.StatsOf(reply.Server)
		sum.Add(&s)
		received += c.received.Load()
	}
	return ConnStats{received, sum}
}

// ResetTotals resets what Totals returns. The statistics of each connection stay.
func (p *Pipeline) ResetTotals() {
	for _, c := range p.allClients() {
		c.out.ResetStats(reply.Server)
	}
	p.clientsMu.Lock()
	defer p.clientsMu.Unlock()
	p.retired, p.received = reply.Stats{}, 0
	for c := range p.clients {
		p.received -= c.received.Load()
	}
}

// Digests returns the latest recorded digests of the tree, oldest first.
func (p *Pipeline) Digests() []Digest { return p.digestLog.all() }

// Started returns the time from which the deadlines of sessions count.
func (p *Pipeline) Started() time.Time { return p.started }

// Tree returns the tree that p serves.
func (p *Pipeline) Tree() *tree.Tree { return p.tree }

// Watches returns the table of watches.
func (p *Pipeline) Watches() *watch.Table { return p.reads.Watches }

// Clients returns the clients past their handshake, oldest first.
func (p *Pipeline) Clients() []*Client { return p.allClients() }

// Sessions returns the table of sessions.
func (p *Pipeline) Sessions() *session.Tracker { return p.sessions }

// Counts returns the counters.
func (p *Pipeline) Counts() *Counts { return &p.counts }

// Outstanding returns the number of writes and syncs in flight.
func (p *Pipeline) Outstanding() int { return int(p.outstanding.n.Load()) }
