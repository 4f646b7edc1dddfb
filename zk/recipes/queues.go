// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"fmt"
	"strings"
	"time"

	"paddock/zk"
)

// WithLockPath sets the path under which a queue's consumers record their claims on
// items. It corresponds to lockPath in Curator's QueueBuilder. The default is the queue's
// path followed by "-locks".
//
// In the [Kazoo] layout, this option also selects the queue's format. Without it, the
// queue is compatible with kazoo's LockingQueue, which stores claims under the queue's
// own path. With it, the queue is compatible with kazoo's plain Queue.
func WithLockPath(path string) Option { return func(o *options) { o.lockPath = path } }

// A Queue delivers items to consumers, oldest first, like Curator's DistributedQueue. An
// item stays in the queue until a consumer acknowledges it. If the consumer's session
// ends first, the item is redelivered to another consumer.
//
// All queue types are safe for concurrent use. Reuse a Queue rather than creating one per
// item: after the first item, it watches for changes instead of listing all items on each
// call.
type Queue struct{ *queue }

// NewQueue returns the queue at path.
func NewQueue(c *zk.Client, path string, opts ...Option) *Queue {
	return &Queue{newQueue(newBase(c, path, opts), plainQueue)}
}

// Put adds an item to the queue. If it returns nil, the item was added exactly once. If
// ctx is done or the session ends first, the item was added at most once.
//
// To recover from a lost reply, Put creates a receipt (a temporary znode) under the lock
// path; see [WithLockPath]. Without permission to create and delete znodes there, it
// returns [ErrUnknownOutcome] when a reply is lost.
func (q *Queue) Put(ctx context.Context, data []byte) error {
	if q.layout == Kazoo {
		return q.put(ctx, "100-", data) // kazoo's default priority
	}
	return q.put(ctx, "", data)
}

// A PriorityQueue is like a [Queue], but items with a lower priority value are delivered
// first. It is compatible with Curator's DistributedPriorityQueue.
type PriorityQueue struct{ *queue }

// NewPriorityQueue returns the priority queue at path.
func NewPriorityQueue(c *zk.Client, path string, opts ...Option) *PriorityQueue {
	return &PriorityQueue{newQueue(newBase(c, path, opts), priorityQueue)}
}

// Put is like [Queue.Put]. In the [Kazoo] layout, priority must be from 0 to 999.
func (q *PriorityQueue) Put(ctx context.Context, data []byte, priority int32) error {
	switch {
	case q.layout == Kazoo && (priority < 0 || priority > 999):
		return fmt.Errorf("recipes: priority %d is not in kazoo's range of 0 to 999: %w", priority, zk.ErrBadArguments)
	case q.layout == Kazoo:
		return q.put(ctx, fmt.Sprintf("%03d-", priority), data)
	case priority < 0:
		return q.put(ctx, fmt.Sprintf("0%08X", uint32(priority)), data)
	}
	return q.put(ctx, fmt.Sprintf("1%08X", priority), data)
}

// A DelayQueue is like a [Queue], but delivers each item only once it is due, according
// to the consumer's clock. It is compatible with Curator's DistributedDelayQueue. In the
// [Kazoo] layout, its methods return [errors.ErrUnsupported].
type DelayQueue struct{ *queue }

// NewDelayQueue returns the [DelayQueue] at path.
func NewDelayQueue(c *zk.Client, path string, opts ...Option) *DelayQueue {
	return &DelayQueue{newQueue(newBase(c, path, opts), delayQueue)}
}

// Put is like [Queue.Put], but the item is not delivered before due, which is rounded up
// to a whole millisecond.
func (q *DelayQueue) Put(ctx context.Context, data []byte, due time.Time) error {
	return q.put(ctx, dueLabel(due.Add(time.Millisecond-1)), data)
}

// An IDQueue is like a [Queue], but each item has an id by which it can be removed. It is
// compatible with Curator's DistributedIdQueue. In the [Kazoo] layout, its methods return
// [errors.ErrUnsupported].
type IDQueue struct{ *queue }

// NewIDQueue returns the [IDQueue] at path.
func NewIDQueue(c *zk.Client, path string, opts ...Option) *IDQueue {
	return &IDQueue{newQueue(newBase(c, path, opts), idQueue)}
}

var idCleaner = strings.NewReplacer("/", "_", "|", "_")

// Put is like [Queue.Put]. Ids need not be unique. Each "/" or "|" in id becomes "_".
func (q *IDQueue) Put(ctx context.Context, data []byte, id string) error {
	return q.put(ctx, "|"+idCleaner.Replace(id)+"|", data)
}

// Remove deletes the items with the given id, except those that consumers hold.
// It returns how many it deleted.
func (q *IDQueue) Remove(ctx context.Context, id string) (removed int, err error) {
	entries, err := q.entries(ctx)
	if err != nil {
		return 0, err
	}
	id = idCleaner.Replace(id)
	for _, e := range entries {
		if e.id != id {
			continue
		}
		cl, err := q.claim(ctx, e.name)
		if err == errMissed {
			continue
		}
		if err != nil {
			return removed, err
		}
		drop := change{op: zk.DeleteOp(q.child(e.name), zk.AnyVersion)}
		if err := complete(ctx, func(ctx context.Context) error { return cl.end(ctx, drop) }); err != nil {
			return removed, err
		}
		removed++
	}
	return removed, nil
}
