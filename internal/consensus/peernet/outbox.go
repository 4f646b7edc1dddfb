// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"

	"paddock/internal/sys/sock"
	"paddock/proto"
)

// outbox holds a link's unsent output. It copies small frames into one buffer and shares large
// ones with other links.
type outbox struct {
	limit int
	fail  func(error) // ends the link

	mu         sync.Mutex
	wake       sync.Cond // something is queued, or closed
	queue      []segment
	busy       bool         // the writer or a flush is writing
	now        *sock.Writer // for flush; nil: only the writer writes
	bytes      int          // queued, or being written
	firstBurst int          // bytes queued by the last put that found the outbox empty
	bodies     int          // bytes that bodies have written; once served, it shrinks with the backlog
	served     bool
	idle       []segment // an empty slice for reuse
	closed     bool
	stats      Output // but for QueuedBytes
}

// Output describes what a link has sent and has yet to send.
type Output struct {
	Sent, Queued int // packets
	QueuedBytes  int
	LastZxid     proto.Zxid // the last positive one that was queued; -1 after a reset
}

func (o *outbox) output() Output {
	o.mu.Lock()
	defer o.mu.Unlock()
	s := o.stats
	s.QueuedBytes = o.bytes
	return s
}

func (o *outbox) resetOutput() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.stats.Sent, o.stats.LastZxid = 0, -1
}

// segment is bytes or a body.
type segment struct {
	bytes []byte
	own   bool // bytes comes from the pool and may be appended to
	body  func(io.Writer) error

	packets int
}

const (
	shareBytes  = 4 << 10 // frames from here on are not copied
	gatherBytes = 32 << 10
)

// gathering pools the buffers for small frames.
var gathering = sync.Pool{New: func() any { return new([gatherBytes]byte) }}

func (o *outbox) init(limit int, fail func(error)) {
	o.limit, o.fail = limit, fail
	o.wake.L = &o.mu
}

// direct lets flush write to c.
func (o *outbox) direct(c net.Conn) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.now = sock.NewWriter(c)
}

// put queues items until the next flush, or ends a link whose peer does not keep up.
func (o *outbox) put(items []Item) {
	o.mu.Lock()
	if o.closed {
		o.mu.Unlock()
		return
	}
	before := o.bytes
	for i := range items {
		o.add(&items[i])
	}
	// Two allowances come on top of the limit. The first burst is free, since one frame or the
	// history that a learner missed may exceed any limit. And as much may wait as bodies have
	// written: proposals pile up while a learner receives and saves a tree, and disconnecting
	// it would only start the transfer again. A learner that reads faster than proposals
	// arrive stays within that.
	if before == 0 {
		o.firstBurst = o.bytes
	}
	over := o.bytes > o.limit+o.bodies+o.firstBurst
	waiting := o.bytes
	o.mu.Unlock()
	if over {
		o.fail(fmt.Errorf("the peer reads too slowly: %d bytes are queued, and the limit is %d", waiting, o.limit))
	}
}

// serve stops the allowance for bodies from growing. It now shrinks as the peer catches up.
func (o *outbox) serve() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.served = true
	o.bodies = min(o.bodies, o.bytes)
}

func (o *outbox) add(it *Item) {
	o.bytes += len(it.Frame)
	switch last := len(o.queue) - 1; {
	case it.Body != nil:
		body := it.Body
		o.queue = append(o.queue, segment{body: func(w io.Writer) error { return body(counting{w, o}) }})
	case len(it.Frame) >= shareBytes:
		o.queue = append(o.queue, segment{bytes: it.Frame})
	case last >= 0 && o.queue[last].own && len(o.queue[last].bytes)+len(it.Frame) <= gatherBytes:
		o.queue[last].bytes = append(o.queue[last].bytes, it.Frame...)
	default:
		b := gathering.Get().(*[gatherBytes]byte)
		o.queue = append(o.queue, segment{bytes: append(b[:0], it.Frame...), own: true})
	}
	o.queue[len(o.queue)-1].packets += it.Packets
	o.stats.Queued += it.Packets
	if it.Zxid > 0 {
		o.stats.LastZxid = it.Zxid
	}
}

// counting counts the bytes that a body writes.
type counting struct {
	io.Writer
	o *outbox
}

func (c counting) Write(b []byte) (int, error) {
	n, err := c.Writer.Write(b)
	c.o.mu.Lock()
	defer c.o.mu.Unlock()
	if !c.o.served {
		c.o.bodies += n
	}
	return n, err
}

func (o *outbox) empty() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.queue) == 0 && !o.busy
}

func (o *outbox) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
	o.queue = nil
	o.wake.Signal()
}

// flush writes what the socket takes at once and leaves the rest to the writer. It does not
// block. Waking the writer for a few bytes costs more than writing them.
func (o *outbox) flush() {
	o.mu.Lock()
	if o.closed || o.busy || len(o.queue) == 0 { // a busy goroutine checks the queue when it is done
		o.mu.Unlock()
		return
	}
	if o.now == nil || slices.ContainsFunc(o.queue, func(s segment) bool { return s.body != nil }) {
		o.wake.Signal()
		o.mu.Unlock()
		return
	}
	batch := o.queue
	o.queue, o.idle, o.busy = o.idle, nil, true
	o.mu.Unlock()

	written, part := 0, 0
	var err error
	for ; written < len(batch); written++ {
		if part, err = o.now.Try(batch[written].bytes); part < len(batch[written].bytes) {
			break
		}
	}
	o.mu.Lock()
	rest := batch[written:]
	if len(rest) > 0 {
		rest = slices.Clone(rest)
		rest[0].bytes = rest[0].bytes[part:]
		rest[0].own = false // it no longer starts where the pooled buffer does
		o.bytes -= part
	}
	o.release(batch[:written])
	if len(rest) > 0 && !o.closed {
		o.queue = append(rest, o.queue...)
	}
	if len(o.queue) > 0 {
		o.wake.Signal()
	}
	o.mu.Unlock()
	if err != nil {
		o.fail(fmt.Errorf("writing: %w", err))
	}
}

// writeTo is the link's writer. It runs until close or an error.
func (o *outbox) writeTo(c net.Conn) error {
	for {
		batch, ok := o.take()
		if !ok {
			return nil
		}
		if err := writeSegments(c, batch); err != nil {
			return err
		}
		o.mu.Lock()
		o.release(batch)
		o.mu.Unlock()
	}
}

func (o *outbox) take() ([]segment, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for (len(o.queue) == 0 || o.busy) && !o.closed {
		o.wake.Wait()
	}
	batch := o.queue
	o.queue, o.idle, o.busy = o.idle, nil, true
	return batch, !o.closed
}

// release ends a write and recycles its memory. mu is held.
func (o *outbox) release(batch []segment) {
	for i := range batch {
		s := &batch[i]
		o.bytes -= len(s.bytes)
		o.stats.Queued -= s.packets
		o.stats.Sent += s.packets
		if s.own {
			gathering.Put((*[gatherBytes]byte)(s.bytes[:gatherBytes]))
		}
		*s = segment{}
	}
	o.busy = false
	if o.served {
		o.bodies = min(o.bodies, o.bytes)
	}
	if !o.closed {
		o.idle = batch[:0]
	}
}

// writeSegments writes a batch, adjacent bytes in one system call.
func writeSegments(c net.Conn, batch []segment) error {
	var vec net.Buffers // WriteTo empties it
	for _, s := range batch {
		if s.body == nil {
			vec = append(vec, s.bytes)
			continue
		}
		if _, err := vec.WriteTo(c); err != nil {
			return err
		}
		w := bufio.NewWriterSize(c, chunkBytes)
		if err := s.body(w); err != nil {
			return err
		}
		if err := w.Flush(); err != nil {
			return err
		}
	}
	_, err := vec.WriteTo(c)
	return err
}
