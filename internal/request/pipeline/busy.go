// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"hash/crc32"
	"sync/atomic"
)

// A connection is busy while a part of a request has arrived, while its reader waits, and while a write is in flight.
// It then takes several times the memory of an idle one, and thousands can become busy at once. A pause takes memory
// too, so a connection for which the server has none left is closed (docs/operate/sizing.md#requests).

// busyMemory counts the bytes of busy connections, beyond what they hold of the inputBudget.
type busyMemory struct {
	all    atomic.Int64
	byHost [1024]atomic.Int64 // by a hash of the address, so that it needs no lock; a few hosts count together
	writes atomic.Int64       // the part of all that is in flight

	// share is inputShare, as of the last policy. Up to it nothing is refused, so ordinary requests need no check.
	share atomic.Int64
}

// clientBusy is one client's part of busyMemory.
type clientBusy struct {
	host    *atomic.Int64 // in busyMemory.byHost
	partial atomic.Int64  // see KeepsPartial
}

const (
	// waiterCost is the memory of a reader that waits: its goroutine, and the buffer of its last read.
	waiterCost = 26 << 10

	// busyGrain keeps the counts out of the way of short requests.
	busyGrain = 1 << 10

	whyBusy = "so many requests are unfinished or wait that the server has no memory for another of this host"
)

func (b *busyMemory) host(ip string) *atomic.Int64 {
	return &b.byHost[crc32.ChecksumIEEE([]byte(ip))%uint32(len(b.byHost))]
}

// countBusy counts more bytes for the client, or fewer. It reports whether the client may keep them.
func (c *Client) countBusy(bytes int64) bool {
	busy := &c.srv.admission.busy
	all := busy.all.Add(bytes)
	ofHost := c.admission.busy.host.Add(bytes)
	if bytes <= 0 || all <= busy.share.Load() {
		return true
	}
	m := &c.srv.memory
	return m.Allows(m.Policy().Busy(m.Use(), c.srv.budget.Capacity(), all, ofHost), c.PeerIP)
}

// KeepsPartial records that the connection has n bytes for the start of a frame, which no claim covers. If it
// reports false, it has begun to close the connection, and the caller drops the bytes. The client's reader calls it.
func (c *Client) KeepsPartial(n int) bool {
	partial := &c.admission.busy.partial
	bytes := int64(n - n%busyGrain)
	if bytes == partial.Load() { // a swap costs more than a load
		return true
	}
	allowed := c.countBusy(bytes - partial.Swap(bytes))
	if !allowed {
		c.link.Hangup(whyBusy)
	}
	return allowed
}

// waitCost returns the memory of a wait of the client's reader. It includes what KeepsAhead allows to any client.
func (c *Client) waitCost() int64 {
	return waiterCost + min(c.admission.input.ahead.Load(), 2*FreeInput)
}

// needsCount reports whether a write counts for busyMemory.
func (r *request) needsCount() bool { return r.claim == nil && len(r.body) >= busyGrain }

// writesFill reports whether the writes in flight take their share.
func (b *busyMemory) writesFill() bool { return b.writes.Load() > b.share.Load() }

// countWrite counts a write until uncountWrite. Without memory for it, the client is disconnected.
func (c *Client) countWrite(w *request) {
	w.busy = frameCost * int64(len(w.body))
	c.srv.admission.busy.writes.Add(w.busy)
	allowed := c.countBusy(w.busy)
	if !allowed {
		c.abort(whyBusy)
	}
}

func (c *Client) uncountWrite(w *request) {
	c.srv.admission.busy.writes.Add(-w.busy)
	c.countBusy(-w.busy)
	w.busy = 0
}
