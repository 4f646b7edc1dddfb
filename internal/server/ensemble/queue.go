// SPDX-License-Identifier: Apache-2.0

package ensemble

import "sync"

// queue carries items from any goroutine to one consumer, which runs
//
//	for range q.ready {
//		items = q.take(items[:0])
//		…
//	}
//
// No wake-up can be lost: every put leaves a token in ready after it has added its
// item, and the consumer takes all items after it has received a token. put never
// blocks, so the caller may hold any lock.
type queue[T any] struct {
	ready chan struct{} // capacity 1

	mu     sync.Mutex
	items  []T
	closed bool
}

func newQueue[T any]() *queue[T] { return &queue[T]{ready: make(chan struct{}, 1)} }

// put adds an item. After close it drops the item and returns false.
func (q *queue[T]) put(item T) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return false
	}
	q.items = append(q.items, item)
	select {
	case q.ready <- struct{}{}:
	default:
	}
	return true
}

// take moves all items to the end of list.
func (q *queue[T]) take(list []T) []T {
	q.mu.Lock()
	defer q.mu.Unlock()
	list = append(list, q.items...)
	clear(q.items)
	q.items = q.items[:0]
	return list
}

// close ends the consumer's loop once it has taken the remaining items.
func (q *queue[T]) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.closed {
		q.closed = true
		close(q.ready)
	}
}
