// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"maps"
	"sync/atomic"
	"time"

	"paddock/internal/data/session"
	"paddock/internal/data/tree"
	"paddock/internal/data/watch"
	"paddock/internal/observe/usage"
	"paddock/internal/request/reply"
)

// ConnStats is what the four-letter word cons shows for a connection.
type ConnStats struct {
	Received    int64 // frames
	reply.Stats       // LastXid and LastZxid are -1 after a reset; LastSent counts from Started
}

// clientStats are the counters of a Client, apart from those that its reply queue keeps.
type clientStats struct {
	received       atomic.Int64 // frames, including the handshake
	receivedBefore atomic.Int64 // value of received at the last ResetStats
	word           atomic.Bool  // it sent a four-letter word
	retired        bool         // it is part of clientTable.retired; guarded by clientTable.mu

	ops [len(OpCounters)]atomic.Int64
}

// Stats returns the statistics of the connection.
func (c *Client) Stats() ConnStats {
	before := c.stats.receivedBefore.Load()
	s := ConnStats{c.stats.received.Load() - before, c.out.Stats()}
	if s.LastXid < 0 && s.Replies == 0 {
		s.LastZxid = -1
	}
	return s
}

// ResetStats resets what Stats returns. The server's totals stay.
func (c *Client) ResetStats() {
	c.stats.receivedBefore.Store(c.stats.received.Load())
	c.out.ResetStats(reply.Connection)
}

// RecordWord records that the connection has sent a four-letter word instead of a handshake.
func (c *Client) RecordWord() {
	c.stats.word.Store(true)
	c.stats.received.Add(1)
}

// RecordRefusal records for the doctor that the client was refused. See usage.Refusal for detail.
func (c *Client) RecordRefusal(kind usage.RefusalKind, detail string) {
	c.srv.recordRefusal(kind, c.PeerIP, detail)
}

func (s *shared) recordRefusal(kind usage.RefusalKind, addr, detail string) {
	s.refusalsMu.Lock()
	defer s.refusalsMu.Unlock()
	s.refusals[kind] = usage.Refusal{Count: s.refusals[kind].Count + 1, Time: s.opt.Scheduler.Now(), Addr: addr,
		Detail: detail}
}

// Refusals returns the refusals since the start.
func (p *Pipeline) Refusals() map[usage.RefusalKind]usage.Refusal {
	p.refusalsMu.Lock()
	defer p.refusalsMu.Unlock()
	return maps.Clone(p.refusals)
}

// SentWord reports whether RecordWord was called.
func (c *Client) SentWord() bool { return c.stats.word.Load() }

// Totals returns the sums over all connections since the start or ResetTotals.
func (p *Pipeline) Totals() ConnStats { return p.clients.totals() }

// ResetTotals resets what Totals returns. The statistics of each connection stay.
func (p *Pipeline) ResetTotals() { p.clients.resetTotals() }

// Leases returns the leases of the clients.
func (p *Pipeline) Leases() *Leases { return &p.leases }

// DigestChecker returns the checker that compares the tree with the leader's.
func (p *Pipeline) DigestChecker() *DigestChecker { return &p.digests }

// Started returns the origin of the pipeline's clock, from which session deadlines count.
func (p *Pipeline) Started() time.Time { return p.started }

// Tree returns the tree that p serves.
func (p *Pipeline) Tree() *tree.Tree { return p.tree }

// Watches returns the table of watches.
func (p *Pipeline) Watches() *watch.Table { return p.reads.Watches }

// Clients returns the clients past their handshake, oldest first.
func (p *Pipeline) Clients() []*Client { return p.clients.all() }

// Sessions returns the table of sessions.
func (p *Pipeline) Sessions() *session.Tracker { return p.sessions }

// Counts returns the counters.
func (p *Pipeline) Counts() *Counts { return &p.counts }

// Outstanding returns the number of writes and syncs in flight.
func (p *Pipeline) Outstanding() int { return int(p.admission.outstanding.n.Load()) }
