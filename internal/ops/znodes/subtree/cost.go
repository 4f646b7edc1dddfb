// SPDX-License-Identifier: Apache-2.0

package subtree

import "fmt"

const (
	highCost = 100e6 // bytes of log above which a plan warns
	txnBytes = 57    // the checksum, length, header and digest of a log entry
)

// A Cost is the estimated number of bytes that a plan adds to the transaction log of every server.
type Cost struct {
	Total                      int64 // includes the log entries' headers
	Counters, Versions, Values int64
}

func (c *Cost) addBatch(batch []piece) {
	c.Total += txnBytes
	for _, p := range batch {
		counters := p.skips * p.skipSize()
		versions := p.sets * p.opSize()
		c.Counters += int64(counters)
		c.Versions += int64(versions)
		c.Values += int64(p.size() - counters - versions)
		c.Total += int64(p.size())
	}
}

// addACLs counts the setACL requests of a write, each of which is a transaction.
func (c *Cost) addACLs(p piece) {
	bytes := int64(p.w.ACLSets) * int64(txnBytes+p.opSize()+aclSize(p.w.Interim))
	c.Versions += bytes
	c.Total += bytes
}

// Warning names the size and the main cause of a high cost. It returns "" for a low one.
func (c Cost) Warning() string {
	if c.Total <= highCost {
		return ""
	}
	cause := "for znode values"
	switch max(c.Counters, c.Versions, c.Values) {
	case c.Counters:
		cause = "to raise sequence counters"
	case c.Versions:
		cause = "to raise versions"
	}
	return fmt.Sprintf("this operation writes about %s to the transaction log of every server, mostly %s",
		FormatSize(c.Total), cause)
}

// FormatSize rounds a large number of bytes.
func FormatSize(bytes int64) string {
	if bytes < 1e9 {
		return fmt.Sprintf("%d MB", bytes/1e6)
	}
	return fmt.Sprintf("%.1f GB", float64(bytes)/1e9)
}

// Cost returns the cost of a scheduled plan.
func (p *Plan) Cost() Cost { return p.cost }

// RepeatedBytes estimates how much data Writes would send more than once with these values of MaxRequest and
// MaxOverhead. Each transaction that raises a version must end with the whole value.
func (p *Plan) RepeatedBytes(maxRequest, maxOverhead int) (bytes int64) {
	for _, w := range p.Writes {
		ops := w.Sets
		if w.Create {
			ops++
		}
		opsPerTxn := max(1, min(maxRequest-len(w.Data), maxOverhead)/p.whole(w).opSize())
		bytes += int64(max(0, ops-1)/opsPerTxn) * int64(len(w.Data))
	}
	return bytes
}
