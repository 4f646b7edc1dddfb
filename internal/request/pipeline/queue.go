// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/observe/audit"
	"paddock/proto"
)

// A client's queue holds its unanswered requests in order. A read in it is answered
// after the writes before it are applied and before any write behind it is. So it sees
// exactly the writes that its session sent earlier. Two goroutines answer such reads:
//
//   - the applier, before and just after it applies a write of the client;
//   - drain, which runs while there are reads at the head.
//
// Both hold the tree's lock from taking a read to answering it. Locks are taken in the
// order tree, request queue, reply queue.

const (
	// readsQueued is how many reads a client may queue before its reader waits. It bounds
	// what the applier answers before one write.
	readsQueued = 32
	// readsWithWrite is how many light reads the applier answers after a write. That is
	// cheaper than starting a goroutine, and saves a write to the socket.
	readsWithWrite = 4
)

// requestQueue is a client's queue. The counts change under mu, and may be read without it.
type requestQueue struct {
	mu         sync.Mutex
	head, tail *queuedRequest
	length     atomic.Int32
	reads      atomic.Int32 // requests that are not pending
	writeBytes atomic.Int64 // of the writes and syncs, including refused ones
	draining   bool         // a goroutine answers the reads at the head
	shrunk     sync.Cond
}

// push appends a request. q.mu is held.
func (q *requestQueue) push(r *queuedRequest) {
	if q.tail == nil {
		q.head = r
	} else {
		q.tail.next = r
	}
	q.tail = r
	q.length.Add(1)
	if r.client != nil {
		q.writeBytes.Add(int64(r.size()))
	}
	if !r.pending {
		q.reads.Add(1)
	}
}

// pop removes the head. Its reply must be queued already, because a reader that finds the
// queue empty answers at once. q.mu is held.
func (q *requestQueue) pop() {
	if q.head.client != nil {
		q.writeBytes.Add(-int64(q.head.size()))
	}
	if !q.head.pending {
		q.reads.Add(-1)
	}
	q.head = q.head.next
	if q.head == nil {
		q.tail = nil
	}
	q.length.Add(-1)
	q.shrunk.Signal()
}

// clear removes all requests. q.mu is held.
func (q *requestQueue) clear() {
	q.head = nil
	q.tail = nil
	q.reads.Store(0)
	q.length.Store(0)
	q.writeBytes.Store(0)
	q.shrunk.Signal()
}

// full reports whether a write or a sync must wait. The next write of any other client is behind the
// queue's bytes in the log. The reads count too, because a write that the role refuses becomes one.
func (q *requestQueue) full(maxBytes int64) bool {
	tooManyBytes := maxBytes > 0 && q.writeBytes.Load() > maxBytes
	return tooManyBytes || q.reads.Load() > readsQueued
}

// firstWrite returns the oldest write that waits for its transaction, or nil. q.mu is held.
func (q *requestQueue) firstWrite() *queuedRequest {
	r := q.head
	for r != nil && !r.isWrite() {
		r = r.next
	}
	return r
}

// pendingWrite reports whether the client has a write that waits for its transaction,
// and whether the oldest one was forwarded.
func (q *requestQueue) pendingWrite() (has, forwarded bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	r := q.firstWrite()
	return r != nil, r != nil && r.sent
}

// stuck reports whether the oldest request has waited for the leader or the disk since before.
func (q *requestQueue) stuck(before time.Duration) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.head != nil && q.head.pending && q.head.received < before
}

// enqueue appends a request and returns the number of reads in the queue.
func (c *Client) enqueue(r *queuedRequest) (reads int) {
	c.queue.mu.Lock()
	defer c.queue.mu.Unlock()
	c.queue.push(r)
	if !r.pending {
		c.startDrain()
	}
	return int(c.queue.reads.Load())
}

// waitWhile blocks the client's reader while full, which runs under c.queue.mu, reports true.
func (c *Client) waitWhile(full func() bool) {
	c.queue.mu.Lock()
	defer c.queue.mu.Unlock()
	defer c.admission.blocked.Store(false)
	for full() {
		c.admission.blocked.Store(c.queue.firstWrite() != nil)
		if c.srv.stopped.Load() {
			c.reader.gone = true
			return
		}
		c.queue.shrunk.Wait()
	}
}

// stopWaiting ends all waits for requests in flight, now and later. The pipeline is closed.
func (s *shared) stopWaiting() {
	s.stopped.Store(true)
	s.admission.wakeAll()
	for _, c := range s.clients.all() {
		c.queue.mu.Lock()
		c.queue.shrunk.Signal()
		c.queue.mu.Unlock()
		if claim := c.admission.input.frame.Load(); claim != nil {
			claim.Wake()
		}
	}
}

// clearQueue drops all requests without an answer.
func (c *Client) clearQueue() {
	c.queue.mu.Lock()
	defer c.queue.mu.Unlock()
	for r := c.queue.head; r != nil; r = r.next {
		if r.isWrite() { // it may still be committed
			c.auditUnapplied(&r.request, audit.Invoked)
			if r.sent {
				c.session.Adrift.Store(true)
			}
		}
		c.logSlowDropped(r)
		r.dropped = true
		c.srv.admission.uncount(r)
	}
	c.queue.clear()
}

// drop disconnects the client and drops its requests. Pipeline.mu is held, so no later
// write of the client is proposed or forwarded.
func (c *Client) drop(why string) {
	c.abort(why)
	c.clearQueue()
}

// synced records that the leader has answered the sync r.
func (c *Client) synced(r *queuedRequest) {
	c.queue.mu.Lock()
	defer c.queue.mu.Unlock()
	if r.pending && !r.dropped {
		c.syncToRead(r)
		c.startDrain()
	}
}

// syncToRead makes a pending sync an ordinary read. c.queue.mu is held.
func (c *Client) syncToRead(r *queuedRequest) {
	r.pending = false
	c.queue.reads.Add(1)
	c.srv.admission.uncount(r)
}

// headIsReady reports whether the head can be answered now. c.queue.mu is held.
func (c *Client) headIsReady() bool {
	return c.queue.head != nil && !c.queue.head.pending && !c.srv.paused.Load()
}

// serveHead calls answer for the read at the head, and removes the read unless it needs
// memory. c.queue.mu is held and v is pinned.
func (c *Client) serveHead(v *viewer, work *deferredWork) {
	r := c.queue.head
	if !c.detached.Load() {
		c.serveRead(v, &r.request, work)
	}
	if work.needs == 0 {
		v.dequeued++
		c.queue.pop()
		r.free()
	}
}

// startDrain starts drain if it has work. c.queue.mu is held.
func (c *Client) startDrain() {
	if !c.queue.draining && c.headIsReady() {
		c.queue.draining = true
		c.srv.opt.Scheduler.Go(c.drain)
	}
}

// drain answers the reads at the head of the queue.
func (c *Client) drain() {
	var v viewer
	for work := (deferredWork{}); ; {
		v = viewer{open: true, pinned: true}
		v.SetView(c.srv.tree.View(c.number))
		v.opened = c.srv.now()
		c.queue.mu.Lock()
		for v.cost < readsPerView && c.headIsReady() && !c.out.Crowded() {
			c.serveHead(&v, &work)
			if work.needs > 0 || work.build != nil || work.reserved > 0 {
				break
			}
		}
		more := c.headIsReady() || work.build != nil
		c.queue.draining = more
		c.queue.mu.Unlock()
		v.View.Close()
		v.report(c.srv)
		c.srv.opt.Meters.Reads.ByDrain.Add(v.dequeued)

		work.finish(c)
		c.link.Flush()
		if !more {
			return
		}
		c.out.WaitRoom()
		if !work.reserve(c) {
			c.detached.Store(true)
			c.abort("")
		}
	}
}

// serveHeadOnApplier is serveHead for the applier, which leaves long work to another
// goroutine. It reports whether the read is answered.
func (c *Client) serveHeadOnApplier(v *viewer, memory int64) bool {
	work := deferredWork{reserved: memory} // not of the budget, so there is nothing to release
	c.serveHead(v, &work)
	if build := work.build; build != nil {
		c.srv.opt.Scheduler.Go(func() {
			build()
			c.link.Flush()
		})
	}
	return work.needs == 0
}

// serveReadsBefore answers the reads before the write r, which the applier applies next.
func (c *Client) serveReadsBefore(r *queuedRequest, v *viewer) {
	c.queue.mu.Lock()
	defer c.queue.mu.Unlock()
	for !r.dropped && !c.queue.head.isWrite() {
		if c.queue.head.pending {
			// A write behind this sync is committed, and so is all that its leader
			// proposed before.
			c.syncToRead(c.queue.head)
		}
		c.serveHeadOnApplier(v, math.MaxInt64) // the applier cannot wait for memory
	}
}

// complete answers the write r, which the applier has just applied. It reports false if
// r was dropped.
func (c *Client) complete(r *queuedRequest, v *viewer, z proto.Zxid, code proto.Code, record []byte, now time.Duration) bool {
	c.queue.mu.Lock()
	defer c.queue.mu.Unlock()
	switch {
	case r.dropped:
		return false
	case c.queue.head != r:
		panic("pipeline: a write is applied out of its session's order")
	case c.detached.Load():
		c.srv.opt.Meters.Clients.StaleReplies.Add(1)
	case code == proto.ErrSessionMoved:
		c.abort(whyMoved)
	default:
		c.send(&r.request, z, code, record, now)
		if r.op == proto.OpCloseSession {
			c.link.Last("")
		}
	}
	if c.applier.wrote != 0 && z != c.applier.wrote+1 && !c.admission.overtaken.Load() {
		c.admission.overtaken.Store(true)
	}
	c.applier.wrote = z
	c.queue.pop()
	for range readsWithWrite {
		if !c.headIsReady() || c.queue.head.operation.cost != light || c.out.Crowded() || !c.serveHeadOnApplier(v, 0) {
			break
		}
	}
	c.startDrain()
	return true
}
