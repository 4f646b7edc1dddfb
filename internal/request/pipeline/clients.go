// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"paddock/internal/request/reply"
)

// clientTable holds the clients that have completed their handshake, and the statistics of closed connections.
type clientTable struct {
	mu      sync.Mutex // a leaf lock, so that responding to the leader's ping never waits for a request
	set     map[*Client]struct{}
	retired ConnStats // totals of the closed connections

	retiredOps [len(OpCounters)]int64
}

func (t *clientTable) add(c *Client) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.set[c] = struct{}{}
}

// retire removes a client and adds its statistics to the totals. It skips four-letter words, which package admin
// counts.
func (t *clientTable) retire(c *Client) {
	last := c.out.StatsOf(reply.Server)
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.set, c)
	for i := range t.retiredOps {
		t.retiredOps[i] += c.stats.ops[i].Swap(0)
	}
	if !c.stats.retired && !c.SentWord() {
		c.stats.retired = true
		t.retired.Add(&last)
		t.retired.Received += c.stats.received.Load()
	}
}

// each calls visit for each client, under t.mu.
func (t *clientTable) each(visit func(*Client)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for c := range t.set {
		visit(c)
	}
}

// all returns the clients, oldest first.
func (t *clientTable) all() []*Client {
	t.mu.Lock()
	list := slices.Collect(maps.Keys(t.set))
	t.mu.Unlock()
	slices.SortFunc(list, func(a, b *Client) int { return cmp.Compare(a.number, b.number) })
	return list
}

func (t *clientTable) totals() ConnStats {
	t.mu.Lock()
	sum := t.retired
	clients := slices.Collect(maps.Keys(t.set))
	t.mu.Unlock()
	for _, c := range clients {
		s := c.out.StatsOf(reply.Server)
		sum.Add(&s)
		sum.Received += c.stats.received.Load()
	}
	return sum
}

func (t *clientTable) resetTotals() {
	for _, c := range t.all() {
		c.out.ResetStats(reply.Server)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.retired = ConnStats{}
	for c := range t.set {
		t.retired.Received -= c.stats.received.Load()
	}
}
