// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"paddock/internal/sys/sock"
)

// table holds the connections of a port and enforces the limits on their number.
type table struct {
	nClosing atomic.Int64 // connections in the table that are past open

	mu        sync.Mutex
	n         int
	byAddress map[string]map[*conn]struct{}
}

const (
	// reservedFiles is how many descriptors are kept for logs, snapshots and the
	// other servers. A server that cannot open its log stops.
	reservedFiles = 256
	// maxClosing is how many closing connections may exceed a limit. Some peers
	// are slow to close.
	maxClosing = 128
	// maxProbes bounds the system calls that a refused connection costs.
	maxProbes = 512
)

// add adds c, or returns the limit that forbids it.
func (t *table) add(c *conn, opt *Options) (limit string) {
	open, most, ok := sock.OpenFiles(c.tcp)
	reserve := min(most/8, reservedFiles) // local peers may use a quarter of it, so that the doctor gets through
	if ok && open >= most-reserve && (!sock.IsLocal(c.tcp) || open >= most-reserve*3/4) {
		return "open files=" + strconv.FormatUint(most, 10)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	ip := c.client.PeerIP
	switch {
	case opt.MaxPerAddress > 0 && full(t.byAddress[ip], opt.MaxPerAddress):
		return "maxClientCnxns=" + strconv.Itoa(opt.MaxPerAddress)
	case opt.MaxTotal > 0 && t.n-min(int(t.nClosing.Load()), maxClosing) >= opt.MaxTotal:
		return "maxCnxns=" + strconv.Itoa(opt.MaxTotal)
	}
	if t.byAddress[ip] == nil {
		t.byAddress[ip] = map[*conn]struct{}{}
	}
	t.byAddress[ip][c] = struct{}{}
	t.n++
	return ""
}

// full reports whether limit of conns are open. A connection does not count if it
// is closing or its peer has left. Each call probes them in another order.
func full(conns map[*conn]struct{}, limit int) bool {
	open, probes := len(conns), 0
	for c := range conns {
		if probes++; open < limit || open >= limit+maxClosing || probes > maxProbes {
			break
		}
		if c.closing.Load() || !c.Alive() {
			open--
		}
	}
	return open >= limit
}

// remove removes a connection that has been closed.
func (t *table) remove(c *conn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.n--
	t.nClosing.Add(-1)
	ip := c.client.PeerIP
	if delete(t.byAddress[ip], c); len(t.byAddress[ip]) == 0 {
		delete(t.byAddress, ip)
	}
}

func (t *table) len() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.n
}

func (t *table) all() []*conn {
	t.mu.Lock()
	defer t.mu.Unlock()
	list := make([]*conn, 0, t.n)
	for _, conns := range t.byAddress {
		list = slices.AppendSeq(list, maps.Keys(conns))
	}
	return list
}
