// SPDX-License-Identifier: Apache-2.0

package limiter

import (
	"container/list"
	"sync"
	"time"
)

// Budget bounds the memory that requests hold. Claims pass in the order of their arrival, so small
// ones cannot starve a large one. The zero value is empty.
type Budget struct {
	mu    sync.Mutex
	used  int64
	queue list.List     // of *Claim
	swept time.Duration // see SweepIsDue
}

// Claim is a request's part of a Budget. Only the goroutine that serves the request calls Pass.
type Claim struct {
	signal
	budget      *Budget
	bytes, size int64

	// Guarded by Budget.mu.
	place   *list.Element // in the queue, or nil
	granted bool
}

// Claim asks for bytes of a budget that has the given size now. A claim counts for half of the size
// at most. So a request of any length passes, and no single one shuts the others out.
func (b *Budget) Claim(bytes, size int64) *Claim {
	return &Claim{signal: newSignal(), budget: b, bytes: min(bytes, size/2), size: size}
}

// Used returns the bytes that are granted.
func (b *Budget) Used() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.used
}

// wakeFirst wakes the claim that is next. b.mu is held.
func (b *Budget) wakeFirst() {
	if first := b.queue.Front(); first != nil {
		first.Value.(*Claim).Wake()
	}
}

// Pass is as Ticket.Pass.
func (c *Claim) Pass(time.Duration) (wait time.Duration) {
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	first := b.queue.Front() == c.place // or the queue is empty
	if first && b.used+c.bytes <= c.size {
		b.used += c.bytes
		c.granted = true
		c.leave()
		return 0
	}
	if c.place == nil {
		c.place = b.queue.PushBack(c)
	}
	return longestWait
}

// PassIfSpare is like Pass for a request that may never come. It takes no place in the queue, and leaves half of the
// budget to the others. Nothing wakes its caller.
func (c *Claim) PassIfSpare() (wait time.Duration) {
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if c.place != nil {
		c.leave()
	}
	if b.queue.Len() > 0 || b.used+c.bytes > c.size/2 {
		return longestWait
	}
	b.used += c.bytes
	c.granted = true
	return 0
}

// Queued reports whether the claim waits in the queue, where it is woken when its turn comes.
func (c *Claim) Queued() bool {
	c.budget.mu.Lock()
	defer c.budget.mu.Unlock()
	return c.place != nil
}

// Cancel gives the bytes back, or gives up the wait for them. A second call does nothing.
func (c *Claim) Cancel() {
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if c.granted {
		b.used -= c.bytes
		c.granted = false
	}
	c.leave()
}

// leave takes the claim out of the queue, if it is there, and wakes the next. Budget.mu is held.
func (c *Claim) leave() {
	if c.place != nil {
		c.budget.queue.Remove(c.place)
		c.place = nil
	}
	c.budget.wakeFirst()
}

// SweepIsDue reports whether the caller should look for stalled holders of the budget. It reports that to one of
// the claims that wait in each period.
func (c *Claim) SweepIsDue(now, period time.Duration) bool {
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	due := now-b.swept >= period
	if due {
		b.swept = now
	}
	return due
}

// Competes reports whether both claims are on the same budget.
func (c *Claim) Competes(other *Claim) bool { return c.budget == other.budget }
