// SPDX-License-Identifier: Apache-2.0

package zk

import "sync"

// queueBuffer is the capacity of a queue's channel. Further values go to the
// backlog.
const queueBuffer = 64

// A queue delivers values to a channel in order, without blocking the sender.
// Values that do not fit go to a backlog. A goroutine runs while there is a
// backlog and moves it to the channel.
type queue[T any] struct {
	ch   chan T
	gone chan struct{} // closed when the reader has left

	mu      sync.Mutex
	backlog []T
	pumping bool
	ended   bool // no more puts; ch is closed after the last value
	dropped bool
}

func newQueue[T any]() *queue[T] {
	return &queue[T]{ch: make(chan T, queueBuffer), gone: make(chan struct{})}
}

func (q *queue[T]) put(v T) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.ended {
		return
	}
	if !q.pumping {
		select {
		case q.ch <- v:
			return
		default:
		}
		q.pumping = true
		go q.pump()
	}
	q.backlog = append(q.backlog, v)
}

// end closes the channel after all queued values.
func (q *queue[T]) end() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.ended {
		return
	}
	q.ended = true
	if !q.pumping {
		close(q.ch)
	}
}

// drop is like end, but discards the backlog.
func (q *queue[T]) drop() {
	q.end()
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.dropped {
		q.dropped = true
		close(q.gone)
	}
}

func (q *queue[T]) pump() {
	for {
		q.mu.Lock()
		if len(q.backlog) == 0 {
			q.backlog = nil
			q.pumping = false
			if q.ended {
				close(q.ch)
			}
			q.mu.Unlock()
			return
		}
		v := q.backlog[0]
		var zero T
		q.backlog[0] = zero
		q.backlog = q.backlog[1:]
		q.mu.Unlock()
		select {
		case q.ch <- v:
		case <-q.gone:
			close(q.ch)
			return
		}
	}
}
