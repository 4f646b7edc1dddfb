// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"sync"
	"sync/atomic"
)

// inflightCounter counts the requests in flight, and lets goroutines wait for fewer.
type inflightCounter struct {
	n         atomic.Int64
	done      atomic.Int64 // all that sub has subtracted
	waiters   atomic.Int32
	mu        sync.Mutex
	decreased sync.Cond
}

// sub subtracts n. It changes the count before it looks for waiters, and waitWhile does
// the reverse, so one of the two sees the other.
func (c *inflightCounter) sub(n int64) {
	c.n.Add(-n)
	c.done.Add(n)
	if c.waiters.Load() > 0 {
		c.wake()
	}
}

func (c *inflightCounter) wake() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.decreased.Broadcast()
}

// reached reports whether the count has reached limit. 0 means no limit.
func (c *inflightCounter) reached(limit int) bool { return limit > 0 && c.n.Load() >= int64(limit) }

// waitBelow blocks until the count is below limit, or until stop reports true after a
// call of wake.
func (c *inflightCounter) waitBelow(limit int, stop func() bool) {
	c.waitWhile(func() bool { return c.reached(limit) && !stop() })
}

// waitTurn is like waitBelow, but blocks until as many requests have ended as are in flight now.
// So later requests cannot make it longer.
func (c *inflightCounter) waitTurn(stop func() bool) {
	turn := c.done.Load() // first, or a request that ends now could count twice
	turn += c.n.Load()
	c.waitWhile(func() bool { return c.done.Load() < turn && !stop() })
}

func (c *inflightCounter) waitWhile(busy func() bool) {
	c.waiters.Add(1)
	defer c.waiters.Add(-1)
	c.mu.Lock()
	defer c.mu.Unlock()
	for busy() {
		c.decreased.Wait()
	}
}
