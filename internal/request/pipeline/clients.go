// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"paddock/internal/request/reply"
)

// clientTable has the clients past their handshake, and the sums of those that have gone.
type clientTable struct {
	mu      sync.Mutex // taken last, so the answer to a leader's ping never waits for a request
	set     map[*Client]struct{}
	retired ConnStats // sums over the connections that are closed

	retiredOps [len(OpCounters)]int64
}

func (t *clientTable) add(c *Client) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.set[c] = struct{}{}
}

// retire removes a client and keeps its sums. Package admin counts the words.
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
