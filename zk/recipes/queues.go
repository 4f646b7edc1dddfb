// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"fmt"
	"strings"
	"time"

	"paddock/zk"
)

// WithLockPath sets where the consumers of a queue claim its items: the lockPath
// of Curator's QueueBuilder. The default is the queue's path followed by "-locks".
//
// In the [Kazoo] layout a queue is a LockingQueue, which has its own place for
// claims. With this option it is kazoo's plain Queue.
func WithLockPath(path string) Option { return func(o *options) { o.lockPath = path } }

// A Queue passes items to consumers, oldest first, like Curator's DistributedQueue.
// An item stays in the queue until a consumer acknowledges it. If the consumer's
// session ends first, another consumer receives the item again.
//
// All queues are safe for concurrent use. A consumer should keep its queue: from the
// second item on, that follows the changes instead of listing the items.
type Queue struct{ *queue }

// NewQueue returns the queue at path.
func NewQueue(c *zk.Client, path string, opts ...Option) *Queue {
	return &Queue{newQueue(newBase(c, path, opts), plainQueue)}
}

// Put adds an item, exactly once if it succeeds. If ctx or the session ends first,
// the item was added at most once. Without the permissions to create and delete a
// receipt in the lock path, a lost reply gives [ErrUnknownOutcome].
func (q *Queue) Put(ctx context.Context, data []byte) error {
	if q.layout == Kazoo {
		return q.put(ctx, "100-", data) // kazoo's default priority
	}
	return q.put(ctx, "", data)
}

// A PriorityQueue is like a [Queue], but items with a lower number come first. It
// is Curator's DistributedPriorityQueue.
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

// A DelayQueue is like a [Queue], but holds each item back until it is due by the
// consumer's clock. It is Curator's DistributedDelayQueue, and has no [Kazoo] layout.
type DelayQueue struct{ *queue }

// NewDelayQueue returns the delaying queue at path.
func NewDelayQueue(c *zk.Client, path string, opts ...Option) *DelayQueue {
	return &DelayQueue{newQueue(newBase(c, path, opts), delayQueue)}
}

// Put is like [Queue.Put]. It rounds due up to a millisecond.
func (q *DelayQueue) Put(ctx context.Context, data []byte, due time.Time) error {
	return q.put(ctx, dueLabel(due.Add(time.Millisecond-1)), data)
}

// An IDQueue is like a [Queue], but an item has an id by which it can be removed.
// It is Curator's DistributedIdQueue, and has no [Kazoo] layout.
type IDQueue struct{ *queue }

// NewIDQueue returns the queue with ids at path.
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
