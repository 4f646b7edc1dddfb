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

// This file keeps each client's requests in order. The request queue holds its writes and syncs, and the reads that
// arrived behind them. A queued read is served after the writes before it are applied, and before any write behind it
// is. So it sees exactly the writes that its session sent earlier. Two goroutines serve queued reads:
//
//   - the applier, just before and just after it applies one of the client's writes;
//   - drain, which runs while there are reads at the head of the queue.
//
// Both hold the tree's lock from dequeuing a read until its response is queued. The lock order is tree, request queue,
// reply queue.

const (
	// readsQueued is the number of reads that a client may queue before its reader waits. It bounds the reads that the
	// applier must serve before one write.
	readsQueued = 32
	// readsWithWrite is the number of light reads that the applier serves after a write. That is cheaper than starting
	// a goroutine, and saves a write to the socket.
	readsWithWrite = 4
)

// requestQueue is a client's queue. The atomic counters are written under mu, and may be read without it.
type requestQueue struct {
	mu         sync.Mutex
	head, tail *queuedRequest
	length     atomic.Int32
	ready      atomic.Int32 // requests that need no commit: reads, confirmed syncs and refused writes
	writeBytes atomic.Int64 // size of the writes and syncs, including refused ones
	draining   bool         // drain is running
	shrunk     sync.Cond    // the client's reader waits on it, in waitWhile and sleep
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
	if !r.isRead() {
		q.writeBytes.Add(int64(r.size()))
	}
	if r.needsNoCommit() {
		q.ready.Add(1)
	}
}

// pop removes the head. Its response must already be queued, because a reader that finds the queue empty responds
// directly. q.mu is held.
func (q *requestQueue) pop() {
	if !q.head.isRead() {
		q.writeBytes.Add(-int64(q.head.size()))
	}
	if q.head.needsNoCommit() {
		q.ready.Add(-1)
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
	q.ready.Store(0)
	q.length.Store(0)
	q.writeBytes.Store(0)
	q.shrunk.Signal()
}

// full reports whether a write or a sync must wait. Bytes are limited because other clients' writes wait behind them in
// the log. Reads are checked too, because a write that the role refuses is queued like a read.
func (q *requestQueue) full(maxBytes int64) bool {
	tooManyBytes := maxBytes > 0 && q.writeBytes.Load() > maxBytes
	return tooManyBytes || q.ready.Load() > readsQueued
}

// firstWrite returns the oldest write that waits for its transaction, or nil. q.mu is held.
func (q *requestQueue) firstWrite() *queuedRequest {
	r := q.head
	for r != nil && !r.awaitsTxn() {
		r = r.next
	}
	return r
}

// pendingWrite reports whether the client has a write that waits for its transaction, and whether the oldest such write
// was forwarded.
func (q *requestQueue) pendingWrite() (has, forwarded bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	r := q.firstWrite()
	return r != nil, r != nil && r.sent
}

// stuck reports whether the oldest request arrived earlier than before, and still waits for the leader or the disk.
func (q *requestQueue) stuck(before time.Duration) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.head != nil && q.head.pending && q.head.received < before
}

// enqueue appends a request and returns requestQueue.ready.
func (c *Client) enqueue(r *queuedRequest) (reads int) {
	c.queue.mu.Lock()
	defer c.queue.mu.Unlock()
	c.queue.push(r)
	if r.needsNoCommit() {
		c.startDrain()
	}
	return int(c.queue.ready.Load())
}

// waitWhile blocks the client's reader while full reports true. full runs under c.queue.mu. If the pipeline stops,
// waitWhile sets reader.gone and returns.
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

// sleep blocks the client's reader for d. It waits on the queue's Cond, so that stopWaiting can wake it too.
func (c *Client) sleep(d time.Duration) {
	asleep := true
	stop := c.srv.opt.Scheduler.AfterFunc(d, func() {
		c.queue.mu.Lock()
		defer c.queue.mu.Unlock()
		asleep = false
		c.queue.shrunk.Broadcast()
	})
	defer stop()
	c.waitWhile(func() bool { return asleep })
}

// stopWaiting wakes every reader that waits for requests in flight, and prevents further waits. closed must be set.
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

// clearQueue drops all queued requests without responding to them.
func (c *Client) clearQueue() {
	c.queue.mu.Lock()
	defer c.queue.mu.Unlock()
	for r := c.queue.head; r != nil; r = r.next {
		if r.awaitsTxn() { // it may still be committed
			c.auditUnapplied(&r.request, audit.Invoked)
			if r.sent {
				c.session.Adrift.Store(true) // a forwarded write of the session has an unknown outcome
			}
		}
		c.logSlowDropped(r)
		r.dropped = true
		c.srv.admission.uncount(r)
	}
	c.queue.clear()
}

// drop disconnects the client and drops its queued requests. Pipeline.mu is held, so no later write of the client can
// be proposed or forwarded.
func (c *Client) drop(why string) {
	c.abort(why)
	c.clearQueue()
}

// synced records that the leader has confirmed the sync r.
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
	c.queue.ready.Add(1)
	c.srv.admission.uncount(r)
}

// headIsReady reports whether the head of the queue can be served now. c.queue.mu is held.
func (c *Client) headIsReady() bool {
	return c.queue.head != nil && c.queue.head.needsNoCommit() && !c.srv.suspended.Load()
}

// serveHead serves the read at the head of the queue, and removes it unless it must wait for memory. c.queue.mu is held
// and v.servesQueue is set.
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

// startDrain starts drain if the head is ready and drain is not running. c.queue.mu is held.
func (c *Client) startDrain() {
	if !c.queue.draining && c.headIsReady() {
		c.queue.draining = true
		c.srv.opt.Scheduler.Go(c.drain)
	}
}

// drain serves the reads at the head of the queue, on its own goroutine. Each iteration serves as many as it can from
// one view, and then releases the locks to do the deferred work and to wait for the client or for memory.
func (c *Client) drain() {
	var v viewer
	for work := (deferredWork{}); ; {
		v = viewer{open: true, servesQueue: true}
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
			c.detached.Store(true) // the next iteration discards the remaining reads
			c.abort("")
		}
	}
}

// serveHeadOnApplier is serveHead for the applier, which must not block: a long response is built on another goroutine.
// It reports false, and leaves the read queued, if a large response needs more than memory bytes.
func (c *Client) serveHeadOnApplier(v *viewer, memory int64) bool {
	// The applier cannot wait for the response budget, so it only claims to have reserved memory, and releases nothing.
	work := deferredWork{reserved: memory}
	c.serveHead(v, &work)
	if build := work.build; build != nil {
		c.srv.opt.Scheduler.Go(func() {
			build()
			c.link.Flush()
		})
	}
	return work.needs == 0
}

// serveReadsBefore serves the reads queued ahead of the write r, which the applier is about to apply. Writes commit in
// queue order, so unless r was dropped it is the first write in the queue, and the loop ends there.
func (c *Client) serveReadsBefore(r *queuedRequest, v *viewer) {
	c.queue.mu.Lock()
	defer c.queue.mu.Unlock()
	for !r.dropped && !c.queue.head.awaitsTxn() {
		if c.queue.head.pending {
			// A later write has been committed, and with it everything that was proposed before this sync.
			c.syncToRead(c.queue.head)
		}
		c.serveHeadOnApplier(v, math.MaxInt64) // the applier cannot wait for memory
	}
}

// complete responds to the write r, which the applier has just applied, and removes it from the queue. It reports false
// if r had been dropped.
func (c *Client) complete(r *queuedRequest, v *viewer, z proto.Zxid, code proto.Code, record []byte,
	now time.Duration) bool {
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
	// Record for letOthersPass whether other clients are writing.
	if c.applier.wrote != 0 && z != c.applier.wrote+1 && !c.admission.overtaken.Load() {
		c.admission.overtaken.Store(true)
	}
	c.applier.wrote = z
	c.queue.pop()
	// Serve a few cheap reads that waited for this write, and leave the rest to drain.
	for range readsWithWrite {
		if !c.headIsReady() || c.queue.head.operation.cost != light || c.out.Crowded() || !c.serveHeadOnApplier(v, 0) {
			break
		}
	}
	c.startDrain()
	return true
}
