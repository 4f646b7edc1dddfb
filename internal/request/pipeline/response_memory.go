// SPDX-License-Identifier: Apache-2.0

package pipeline

import "time"

// This file makes large responses wait for memory, and disconnects the clients that hold it without reading.

// stalledAfter is the minimum time that a client may stop reading while others wait for response memory.
const stalledAfter = 3 * time.Second

// reserve blocks until work.needs bytes are reserved. It reports false if the response is no longer wanted.
func (work *deferredWork) reserve(c *Client) bool {
	srv, since := c.srv, c.srv.now()
	ok := work.needs == 0 || srv.budget.TryReserve(work.needs)
	if !ok {
		srv.counts.MemoryWaits.Add(1)
		work.needs += work.needs / 8 // a response that outgrows its reservation during the wait must queue again
		ok = srv.budget.Reserve(work.needs, func() bool {
			if srv.now()-since > stalledAfter {
				srv.disconnectStalled(c.maxSilence())
			}
			return c.keepWaiting()
		})
	}
	if ok {
		work.reserved = work.needs
	}
	work.needs = 0
	return ok
}

// keepWaiting reports whether a client that waits for memory is still connected, and renews its session if so.
func (c *Client) keepWaiting() bool {
	if c.srv.closed.Load() || c.detached.Load() || c.revoked.Load() || !c.link.Alive() {
		return false
	}
	c.touchIfHeard() // its pings are not read during the wait
	return true
}

// sweepPeriod is the minimum time between two scans for stalled clients, because thousands of clients may be waiting.
const sweepPeriod = 250 * time.Millisecond

// disconnectStalled disconnects every client that holds response memory and has not read for patience, or for
// stalledAfter if the data is near its limit. It takes them all at once: otherwise other stalled clients would take the
// freed memory, and a healthy client would wait for each in turn.
func (s *shared) disconnectStalled(patience time.Duration) {
	last, now := s.sweptAt.Load(), int64(s.now())
	if now-last < int64(sweepPeriod) || !s.sweptAt.CompareAndSwap(last, now) {
		return
	}
	if s.memory.Policy().NearLimit(s.memory.Use()) {
		patience = 0
	}
	for _, c := range s.clients.all() {
		if c.stoppedReading(patience) {
			s.counts.SlowReaders.Add(1)
			c.revoked.Store(true)
			c.link.Reset("does not read what it asked for, " +
				"and its unread responses hold memory that other clients need")
		}
	}
}

// stoppedReading reports whether the client's output is stuck, and not merely delayed by a congested link.
func (c *Client) stoppedReading(patience time.Duration) bool {
	pause := max(stalledAfter, min(patience, c.maxSilence()))
	if c.out.Stalled(pause) == 0 {
		return false
	}
	return !c.link.Socket().WindowOpen || c.link.Silence(c.timeout()/8) > c.maxSilence()
}
