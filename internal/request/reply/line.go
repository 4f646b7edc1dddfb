// SPDX-License-Identifier: Apache-2.0

package reply

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// patience is how long the first waiter keeps the others from memory that is enough for them but not for it. It may
// need memory that a slow or stalled client holds for much longer.
const patience = time.Second

// A line holds the callers that wait for a Budget, in the order of their arrival.
type line struct {
	length atomic.Int64 // of waiters

	mu      sync.Mutex
	waiters []*waiter
}

type waiter struct {
	bytes    int64
	reserved chan struct{} // closed when the bytes are reserved
	first    time.Time     // when it became the first in line; guarded by line.mu
}

// Reserve waits until it can reserve n bytes. Callers are served in the order of their arrival; see admit. Reserve
// calls wanted once a second, and gives up when that returns false.
func (b *Budget) Reserve(n int64, wanted func() bool) bool {
	w := &waiter{bytes: n, reserved: make(chan struct{})}
	b.join(w)
	for {
		select {
		case <-w.reserved:
			return true
		case <-time.After(time.Second):
		}
		if !wanted() && b.leave(w) {
			return false
		}
		b.admitIfFirst(w)
	}
}

func (b *Budget) join(w *waiter) {
	l := &b.line
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiters = append(l.waiters, w)
	l.length.Add(1) // before admit reads used, so that no release is missed
	b.admit()
}

// leave takes w out of the line. It reports false if w has got its reservation meanwhile.
func (b *Budget) leave(w *waiter) bool {
	l := &b.line
	l.mu.Lock()
	defer l.mu.Unlock()
	i := slices.Index(l.waiters, w)
	if i < 0 {
		return false
	}
	l.waiters = slices.Delete(l.waiters, i, i+1)
	b.admit()
	return true
}

// admitIfFirst covers what changes without a release: the capacity, and the end of patience. One of thousands of
// waiters is enough for that.
func (b *Budget) admitIfFirst(w *waiter) {
	l := &b.line
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.waiters) > 0 && l.waiters[0] == w {
		b.admit()
	}
}

// admit reserves memory for the waiters in order. If the first does not fit, it holds back the others for patience,
// except those whose size is free again. b.line.mu is held.
func (b *Budget) admit() {
	l := &b.line
	capacity, now := b.Capacity(), time.Now()
	heldBack := false
	left := l.waiters[:0]
	for _, w := range l.waiters {
		if b.takeFree(w.bytes) || !heldBack && b.take(w.bytes, capacity) {
			close(w.reserved)
			continue
		}
		if len(left) == 0 {
			if w.first.IsZero() {
				w.first = now
			}
			heldBack = now.Sub(w.first) < patience
		}
		left = append(left, w)
	}
	clear(l.waiters[len(left):])
	l.waiters = left
	l.length.Store(int64(len(left)))
}
