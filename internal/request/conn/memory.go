// SPDX-License-Identifier: Apache-2.0

package conn

import "paddock/internal/data/datalimit"

// This file counts a connection's own memory for the data limit. Only its reader calls these methods.

// countMemory makes the account show what the connection takes now.
func (c *conn) countMemory() {
	bytes := int64(datalimit.ConnectionBytes)
	if c.secured != nil {
		// A tls.Conn keeps the buffer of the longest record that it has read, and that buffer grows by doubling.
		bytes += datalimit.TLSBytes + 2*int64(c.secured.longest)
	}
	if bytes != c.counted {
		c.memory.CountConnection(bytes - c.counted)
		c.counted = bytes
	}
}

// uncountMemory takes a closed connection from the account.
func (c *conn) uncountMemory() { c.memory.CountConnection(-c.counted) }
