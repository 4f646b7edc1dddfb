// SPDX-License-Identifier: Apache-2.0

package conn

import "paddock/internal/data/datalimit"

// This file counts a connection's own memory for the data limit. Only its reader calls these methods.

// shortRecord is the length up to which a TLS record is never refused, or a client that only pings could be.
const shortRecord = 1 << 10

// countMemory makes the account show what the connection takes now. A connection that grows is judged as a new one is.
func (c *conn) countMemory() {
	bytes := int64(datalimit.ConnectionBytes)
	if c.secured != nil {
		// A tls.Conn keeps the buffer of the longest record that it has read, and that buffer grows by doubling.
		bytes += datalimit.TLSBytes + 2*int64(c.secured.longest)
	}
	if bytes == c.counted {
		return
	}
	grows := c.secured != nil && c.secured.longest > shortRecord
	c.memory.CountConnection(bytes - c.counted)
	c.counted = bytes
	if grows && !c.memory.MayConnect(c.client.PeerIP) {
		c.Hangup("memory.dataLimit leaves no room for its TLS buffers")
	}
}

// countPartial counts the start of a frame that has no memory of the budget. It reports false if that has ended the
// connection.
func (c *conn) countPartial() bool {
	n := cap(c.in.partial)
	if c.in.granted > 0 {
		n = 0
	}
	kept := c.client.KeepsPartial(n)
	if !kept {
		c.in.partial = nil
	}
	return kept
}

// uncountMemory takes a closed connection from the account.
func (c *conn) uncountMemory() { c.memory.CountConnection(-c.counted) }
