// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"paddock/internal/data/datalimit"
	"paddock/internal/request/reply"
)

// This file counts a connection's memory. Only its reader calls these methods, except for countBlocked.

const (
	// shortRecord is the length up to which a TLS record is never refused, or a client that only pings could be.
	shortRecord = 1 << 10

	handshakeBytes = 24 << 10 // of a TLS handshake: its goroutine and its keys
	writerBytes    = 4 << 10  // of a goroutine that waits for the peer to read
)

// countMemory makes the account of the data limit show that the connection takes so many bytes for TLS. It reports
// whether the connection has grown.
func (c *conn) countMemory(forTLS int) (grown bool) {
	more := int64(datalimit.ConnectionBytes+forTLS) - c.counted
	if more != 0 {
		c.memory.CountConnection(more)
		c.counted += more
	}
	return more > 0
}

// countHandshake counts a TLS handshake whose buffers take so many bytes.
func (c *conn) countHandshake(buffers int) {
	grown := c.countMemory(datalimit.TLSBytes + handshakeBytes + buffers)
	if grown {
		c.judgeGrowth()
	}
}

// countRecords counts a connection after its TLS handshake.
func (c *conn) countRecords() {
	records := &c.secured.records
	grown := c.countMemory(datalimit.TLSBytes + records.bufferBytes())
	if grown && records.longest > shortRecord {
		c.judgeGrowth()
	}
}

// judgeGrowth judges a connection as a new one is judged. A pause would not help, since TLS keeps its buffers.
func (c *conn) judgeGrowth() {
	if !c.memory.MayConnect(c.client.PeerIP) {
		c.Hangup("memory.dataLimit leaves no room for its TLS buffers")
	}
}

// countPartial counts the start of a frame that has no claim on the budget.
func (c *conn) countPartial() {
	n := cap(c.in.partial)
	if c.in.granted > 0 {
		n = 0
	}
	c.client.SetPartialBytes(n)
}

// countBlocked counts a write of b that may wait for the peer.
func (c *conn) countBlocked(b *reply.Buffer) {
	bytes := writerBytes + min(cap(b.Bytes)-len(b.Bytes), reply.Small)
	if c.secured != nil {
		bytes += min(len(b.Bytes), sealStep)
	}
	if !c.Socket().WindowOpen { // otherwise the kernel's part drains, and must not cost a burst of events its room
		bytes += maxUnsent
	}
	c.client.Out().Blocks(bytes)
}

// uncountMemory takes a closed connection from the account.
func (c *conn) uncountMemory() { c.memory.CountConnection(-c.counted) }
