// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"strconv"
	"sync"
	"testing"
	"time"

	"paddock/zk"
)

// A ledger judges what happens to the items of a queue.
type ledger struct {
	w *world

	mu      sync.Mutex
	put     []string // Put succeeded
	records map[string]*itemRecord
}

type itemRecord struct {
	holder *Item // the latest
	client *zk.Client
	acked  bool
}

func (l *ledger) taken(c *zk.Client, it *Item) {
	l.mu.Lock()
	defer l.mu.Unlock()
	// An expiry by call gives no warning, so its victim may still believe in its claim.
	valid := func(c *zk.Client, it *Item) bool { return it.Context().Err() == nil && !l.w.wasExpired(c) }
	switch r := l.records[string(it.Data)]; {
	case r == nil:
		l.records[string(it.Data)] = &itemRecord{holder: it, client: c}
	case r.holder.claim.path != it.claim.path:
		l.w.t.Errorf("item %s was added twice", it.Data)
	case !valid(c, it):
	case r.acked:
		l.w.t.Errorf("item %s returned after its Ack", it.Data)
	case valid(r.client, r.holder):
		l.w.t.Errorf("item %s has two holders", it.Data)
	default:
		r.holder, r.client = it, c
	}
}

func (l *ledger) acked(it *Item) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := l.records[string(it.Data)]
	if r.acked {
		l.w.t.Errorf("item %s was acknowledged twice", it.Data)
	}
	r.acked = true
}

// consume takes items until ctx ends.
func (l *ledger) consume(ctx context.Context, q *queue) error {
	for {
		it, err := q.Take(ctx)
		if err != nil {
			return ignore(err, context.Canceled)
		}
		l.taken(q.c, it)
		time.Sleep(20 * time.Millisecond)
		if err := it.Ack(l.w.ctx); err != nil {
			return err
		}
		l.acked(it)
	}
}

func TestQueueUnderFaults(t *testing.T) {
	for _, tc := range []struct {
		name             string
		kind             queueKind
		layout           Layout
		items, consumers int
	}{
		{"plain", plainQueue, Curator, 2, 2},
		{"priority", priorityQueue, Kazoo, 1, 1},
		{"delay", delayQueue, Curator, 1, 1},
		{"id", idQueue, Curator, 1, 1},
	} {
		open := func(c *zk.Client) *queue { return newQueue(newBase(c, "/q", []Option{WithLayout(tc.layout)}), tc.kind) }
		t.Run(tc.name, func(t *testing.T) {
			explore(t, func(w *world) { passItems(w, open, tc.items, tc.consumers) })
		})
	}
}

func passItems(w *world, open func(*zk.Client) *queue, items, consumers int) {
	l := &ledger{w: w, records: map[string]*itemRecord{}}
	ctx, finish := context.WithCancel(w.ctx)
	defer finish()
	for range consumers {
		w.spawn(func(c *zk.Client) error { return l.consume(ctx, open(c)) })
	}
	for q, n := open(w.connect()), 0; len(l.put) < items; n++ {
		if err := putAny(w.ctx, q, []byte(strconv.Itoa(n))); sessionOver(err) {
			q = open(w.connect())
		} else {
			w.must(err)
			l.put = append(l.put, strconv.Itoa(n))
		}
	}
	w.lists(open(w.admin).path, "[]")
	w.heal()
	finish()
	w.wait()
	w.lists(open(w.admin).lockPath, "[]")
	for _, item := range l.put {
		if l.records[item] == nil {
			w.t.Errorf("item %s is lost", item)
		}
	}
}

func putAny(ctx context.Context, q *queue, data []byte) error {
	switch q.kind {
	case priorityQueue:
		return (&PriorityQueue{q}).Put(ctx, data, 7)
	case delayQueue:
		return (&DelayQueue{q}).Put(ctx, data, time.Now().Add(100*time.Millisecond))
	case idQueue:
		return (&IDQueue{q}).Put(ctx, data, "id")
	}
	return (&Queue{q}).Put(ctx, data)
}

func TestIDQueueRemoveUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		q := NewIDQueue(w.admin, "/q")
		w.must(q.Put(w.ctx, []byte("a"), "drop"))
		w.must(q.Put(w.ctx, []byte("b"), "keep"))
		n, err := NewIDQueue(w.connect(), "/q").Remove(w.ctx, "drop")
		w.lists("/q-locks", "[]")
		if left := drain(w, q.queue); !sessionOver(err) || left != "a b" && left != "b" {
			w.shows(results(n, err, left), "[1 <nil> b]")
		}
	})
}

// A repeated Ack must not drop the next item of the same znode.
func TestQueueBatchUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		w.store("/q-locks", "")
		w.store("/q/queue-0000000000", string(encodeItems([]byte("a"), []byte("b"))))
		it, err := NewQueue(w.connect(), "/q").Take(w.ctx)
		if err == nil {
			err = it.Ack(w.ctx)
		}
		w.lists("/q-locks", "[]")
		left := drain(w, NewQueue(w.admin, "/q").queue)
		if allowed := left == "a b" || left == "b" && it != nil; !sessionOver(err) || !allowed {
			w.shows(results(err, left), "[<nil> b]")
		}
	})
}

func TestQueueCallsThatTimeOutLeaveNoClaim(t *testing.T) {
	calm(t, func(w *world) {
		q := NewQueue(w.connect(), "/q")
		w.must(q.Put(w.ctx, nil))
		for d := time.Duration(0); d < 8*time.Millisecond; d += 100 * time.Microsecond {
			w.must(ignore(q.Put(w.within(d), nil), context.DeadlineExceeded))
			it, err := q.Take(w.within(d))
			if err == nil {
				err = it.Release(w.within(d / 4))
			}
			w.must(ignore(err, context.DeadlineExceeded))
			w.lists("/q-locks", "[]")
		}
	})
}
