// SPDX-License-Identifier: Apache-2.0

package reply

import (
	"cmp"
	"math"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// Small is how many bytes each connection may have queued without asking the Budget.
const Small = 64 << 10

// least replaces Small while the Budget is exhausted.
const least = 1 << 10

// Budget bounds what is queued for all connections together. A reply larger than Small
// is built only after its memory is reserved. So clients that do not read cost the
// others time, and not memory.
type Budget struct {
	limit   int64
	used    atomic.Int64 // bytes queued or reserved
	queues  atomic.Int64 // that are part of used
	garbage atomic.Int64 // bytes written since the last collection
	spare   atomic.Int64 // see SetSpare
	known   atomic.Int64 // the last result of Capacity, which takes a lock of the runtime
	written sync.Pool    // of weak.Pointer[Buffer]; see recycle

	line line // the calls of Reserve
}

// NewBudget returns a Budget of limit bytes. 0 means no limit.
func NewBudget(limit int64) *Budget {
	b := &Budget{limit: cmp.Or(limit, math.MaxInt64)}
	b.known.Store(b.limit)
	return b
}

// Used returns the bytes that count against the budget.
func (b *Budget) Used() int64 { return b.used.Load() }

// SetSpare records how much memory the server's data leaves unused.
func (b *Budget) SetSpare(bytes int64) {
	b.spare.Store(bytes)
	b.Capacity() // updates known
}

// MinCapacity is the Capacity without spare memory.
func (b *Budget) MinCapacity() int64 { return min(b.limit, debug.SetMemoryLimit(-1)/4) }

// Capacity is half of the spare memory, but between a quarter and half of the collector's limit, and within the
// budget's own.
func (b *Budget) Capacity() int64 {
	least := b.MinCapacity()
	capacity := min(max(b.spare.Load()/2, least), 2*least, b.limit)
	b.known.Store(capacity)
	return capacity
}

// mostUnreserved is what a queue can take while the budget is full. It has two buffers, and each gets another reply
// as long as it has no more than Small.
const mostUnreserved = 4 * Small

// exhausted reports whether replies without a reservation exceed the budget by a quarter. That takes many clients
// that do not read. A single large reply can exceed it too, but must not make short ones wait for its reader.
func (b *Budget) exhausted() bool {
	capacity := b.known.Load()
	return b.used.Load()-capacity > capacity/4 && b.queues.Load()*mostUnreserved > capacity/4
}

// Free returns the size up to which a reply needs no reservation.
func (b *Budget) Free() int64 {
	if b.exhausted() {
		return least
	}
	return Small
}

// share is what n bytes for one client count, so that no client takes the whole budget.
func (b *Budget) share(n int64) int64 { return min(n, b.limit/2) }

// overdrawnBy reports whether the budget is exceeded, and n is more than an equal share of it.
func (b *Budget) overdrawnBy(n int) bool {
	capacity := b.Capacity()
	return b.used.Load() > capacity && int64(n) > capacity/max(1, b.queues.Load())
}

func (b *Budget) add(n int64) {
	b.used.Add(n)
	if n < 0 && b.line.length.Load() > 0 {
		b.line.mu.Lock()
		defer b.line.mu.Unlock()
		b.admit()
	}
}

// TryReserve reserves n bytes if they are free again. Otherwise it does so only if no call of Reserve waits, and
// they fit or nothing else is counted.
func (b *Budget) TryReserve(n int64) bool {
	return b.takeFree(n) || b.line.length.Load() == 0 && b.take(n, b.Capacity())
}

// takeFree reserves n bytes if a reply of that size needs no reservation now.
func (b *Budget) takeFree(n int64) bool {
	free := n <= b.Free()
	if free {
		b.used.Add(b.share(n))
	}
	return free
}

// take reserves n bytes if they fit into capacity, or if nothing else is counted.
func (b *Budget) take(n, capacity int64) bool {
	n = b.share(n)
	for {
		used := b.used.Load()
		if used > 0 && used+n > capacity {
			return false
		}
		if b.used.CompareAndSwap(used, used+n) {
			return true
		}
	}
}

// Release ends a reservation. The reply counts by itself once it is queued.
func (b *Budget) Release(n int64) {
	if n > 0 {
		b.add(-b.share(n))
	}
}

// discard counts a large buffer as garbage, and starts a collection when there is much.
// The collector itself waits for several times the live heap, which suits a small heap.
func (b *Budget) discard(n int64) {
	const worthCollecting = 64 << 20
	if g := b.garbage.Add(n); g > max(worthCollecting, b.used.Load()/8) && b.garbage.CompareAndSwap(g, 0) {
		go runtime.GC()
	}
}
