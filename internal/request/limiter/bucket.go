// SPDX-License-Identifier: Apache-2.0

package limiter

import (
	"container/list"
	"sync"
	"time"
)

// bucket is a token bucket with a queue. It saves up a second's worth at most, and may be in debt.
//
// A connection has one request in the queue at most, so the connections move in turn. A request pays
// when it passes, and reserves nothing. Otherwise clients that give up and reconnect would run up a
// debt without bound for requests that were never served.
//
// The rate that nobody uses builds up a credit. The last requests of a session may pass on it at once, so
// that its client need not wait to close. Clients that close often still keep to the rate in the long run.
type bucket struct {
	rate float64 // a second

	mu       sync.Mutex
	balance  float64
	credit   float64
	refilled time.Duration
	queue    list.List // of *Ticket
	retired  bool      // all requests pass
}

const (
	// leastWait lets the requests of a high rate pass in groups, which share a timer and a flush of the log.
	leastWait = time.Millisecond
	// longestWait is the wait of a request that is not the first in its queue, and is woken when it is.
	longestWait = time.Hour
	// creditSeconds is for how long an unused rate builds up credit.
	creditSeconds = 600
)

func newBucket(rate int64) *bucket {
	return &bucket{rate: float64(rate), balance: float64(rate), credit: creditSeconds * float64(rate)}
}

// take pays for a request and returns 0. Otherwise it keeps the ticket in the queue, and returns how
// long the ticket waits unless it is woken. A request without a cost waits only for a debt.
func (b *bucket) take(t *Ticket, cost int, now time.Duration) (wait time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.refill(now)
	first := b.queue.Front() == t.place // or the queue is empty
	// A request above a second's worth needs only a full bucket, or it would never pass.
	missing := min(float64(cost), b.rate) - b.balance
	switch inTurn := first || cost == 0; {
	case b.retired || (inTurn && missing <= 0):
		b.balance -= float64(cost)
		b.remove(t)
		return 0
	case t.closing && b.credit >= float64(max(1, cost)):
		b.credit -= float64(cost)
		b.remove(t)
		return 0
	}
	if t.place == nil {
		t.place = b.queue.PushBack(t)
	}
	if !first {
		return longestWait
	}
	seconds := min(missing/b.rate, longestWait.Seconds())
	return max(leastWait, time.Duration(seconds*float64(time.Second))+1)
}

// refill ignores a time that another goroutine has overtaken. b.mu is held.
func (b *bucket) refill(now time.Duration) {
	if now > b.refilled {
		sum := b.balance + (now-b.refilled).Seconds()*b.rate
		b.balance = min(b.rate, sum)
		b.credit = min(creditSeconds*b.rate, b.credit+sum-b.balance)
		b.refilled = now
	}
}

// remove takes a ticket out of the queue, if it is there, and wakes the first. b.mu is held.
func (b *bucket) remove(t *Ticket) {
	if t.place == nil {
		return
	}
	b.queue.Remove(t.place)
	t.place = nil
	if next := b.queue.Front(); next != nil {
		next.Value.(*Ticket).Wake()
	}
}

func (b *bucket) leave(t *Ticket) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.remove(t)
}

// charge takes a cost that is known only afterwards.
func (b *bucket) charge(cost int, closing bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if closing && b.credit > 0 {
		b.credit -= float64(cost)
	} else {
		b.balance -= float64(cost)
	}
}

func (b *bucket) retire() {
	b.mu.Lock()
	b.retired = true
	b.mu.Unlock()
	b.wakeAll()
}

func (b *bucket) wakeAll() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for e := b.queue.Front(); e != nil; e = e.Next() {
		e.Value.(*Ticket).Wake()
	}
}
