// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"sync"
	"sync/atomic"
)

// gauge counts the requests in flight, and lets goroutines wait for fewer.
type gauge struct {
	n       atomic.Int64
	done    atomic.Int64 // all that sub has subtracted
	waiters atomic.Int32
	mu      sync.Mutex
	fallen  sync.Cond
}

// sub subtracts n. It changes the count before it looks for waiters, and waitWhile does
// the reverse, so one of the two sees the other.
func (g *gauge) sub(n int64) {
	g.n.Add(-n)
	g.done.Add(n)
	if g.waiters.Load() > 0 {
		g.wake()
	}
}

func (g *gauge) wake() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.fallen.Broadcast()
}

// reached reports whether the count has reached limit. 0 means no limit.
func (g *gauge) reached(limit int) bool { return limit > 0 && g.n.Load() >= int64(limit) }

// waitBelow blocks until the count is below limit, or until stop reports true after a
// call of wake.
func (g *gauge) waitBelow(limit int, stop func() bool) {
	g.waitWhile(func() bool { return g.reached(limit) && !stop() })
}

// waitTurn is like waitBelow, but blocks until as many requests have ended as are in flight now.
// So later requests cannot make it longer.
func (g *gauge) waitTurn(stop func() bool) {
	turn := g.done.Load() // first, or a request that ends now could count twice
	turn += g.n.Load()
	g.waitWhile(func() bool { return g.done.Load() < turn && !stop() })
}

func (g *gauge) waitWhile(busy func() bool) {
	g.waiters.Add(1)
	defer g.waiters.Add(-1)
	g.mu.Lock()
	defer g.mu.Unlock()
	for busy() {
		g.fallen.Wait()
	}
}
