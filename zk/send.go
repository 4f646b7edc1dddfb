// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"math"
	"time"

	"paddock/proto"
)

// sendBatch limits the size of one write. Requests beyond it stay queued.
const sendBatch = 256 << 10

// take appends to b the frames to send now and counts them as in flight. It
// returns errMoving when the client can leave the server without failing a call.
func (c *Client) take(b []byte) ([]byte, error) {
	c.mu.Lock()
	defer c.unlock()
	moving := c.moving && !c.closing
	if moving && c.inFlight.len() == 0 {
		return b, errMoving
	}
	now := c.clock.at(c.now())
	for len(c.control) > 0 && len(b) < sendBatch {
		r := c.control[0]
		c.control = c.control[1:]
		if r.auth != nil {
			r.setXid(proto.XidAuth)
			c.authSent = append(c.authSent, r.auth)
		} else {
			c.markSent(r, now)
		}
		b = append(b, r.frame...)
	}
	n := 0
	for !moving && n < len(c.pending) && len(b) < sendBatch {
		r := c.pending[n]
		n++
		if r.finished {
			c.dropped--
			continue
		}
		if err := r.ctx.Err(); err != nil { // a Future may have no goroutine that waits for its context
			c.finish(r, err)
			continue
		}
		if !c.offer.features.Has(r.needs) { // Apache's server would close the connection
			if c.now() < c.offer.until {
				c.finish(r, errNotOffered)
				continue
			}
			if n--; !c.offer.asked { // r and the requests behind it wait for the answer
				q := c.ask(r)
				c.markSent(q, now)
				b = append(b, q.frame...)
			}
			break
		}
		c.markSent(r, now)
		b = append(b, r.frame...)
		r.frame = nil
	}
	rest := copy(c.pending, c.pending[n:])
	clear(c.pending[rest:])
	c.pending = c.pending[:rest]
	return b, nil
}

func (c *Client) markSent(r *request, now time.Duration) {
	if c.lastXid == math.MaxInt32 {
		c.lastXid = 0
	}
	c.lastXid++
	r.setXid(c.lastXid)
	r.sent, r.sentAt = len(r.frame), now
	c.inFlight.push(r)
}

// fifo is a queue of requests that reuses its memory.
type fifo struct {
	items []*request
	head  int
}

func (f *fifo) len() int { return len(f.items) - f.head }

func (f *fifo) push(r *request) {
	if f.head > len(f.items)/2 && len(f.items) == cap(f.items) {
		n := copy(f.items, f.items[f.head:])
		clear(f.items[n:])
		f.items, f.head = f.items[:n], 0
	}
	f.items = append(f.items, r)
}

func (f *fifo) front() *request {
	if f.len() == 0 {
		return nil
	}
	return f.items[f.head]
}

func (f *fifo) pop() *request {
	r := f.items[f.head]
	f.items[f.head] = nil
	f.head++
	if f.head == len(f.items) {
		f.items, f.head = f.items[:0], 0
	}
	return r
}
