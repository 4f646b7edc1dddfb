// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"sync"
	"sync/atomic"
)

// inflightCounter counts the requests in flight, and lets goroutines wait for the count to fall.
type inflightCounter struct {
	n         atomic.Int64
	done      atomic.Int64 // total number of completed requests
	waiters   atomic.Int32
	mu        sync.Mutex
	decreased sync.Cond
}

// sub subtracts n. It updates the count before it checks for waiters, and waitWhile registers before it checks the
// count, so no wakeup is lost.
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

// waitBelow blocks until the count is below limit or stop reports true. Call wake when stop's result changes.
func (c *inflightCounter) waitBelow(limit int, stop func() bool) {
	c.waitWhile(func() bool { return c.reached(limit) && !stop() })
}

// waitTurn is like waitBelow, but blocks until as many requests have completed as are in flight now. Later requests
// therefore cannot prolong the wait.
func (c *inflightCounter) waitTurn(stop func() bool) {
	turn := c.done.Load() // load this first, or a request that completes now could count twice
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
