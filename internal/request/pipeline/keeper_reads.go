// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"fmt"
	"time"

	"paddock/internal/observe/meter"
	"paddock/internal/observe/usage"
	"paddock/internal/request/query"
	"paddock/internal/request/reply"
	"paddock/proto"
)

// This file serves ClickHouse Keeper's reads (docs/protocol/keeper.md#large-batches), whose responses can be very
// large. Such a read takes its view of the tree in session order, like any other. The client's reader then streams the
// response in parts, and serves no other request meanwhile. So the request frame needs no copy, and no later response
// can overtake an event of a watch that the read sets.

// A keeperRead is one of Keeper's reads in progress. Package query does the reading: a query.Batch is the decoded
// request, and its members are the single reads in it. The query calls back through query.Stream, which keeperRead
// implements, to send what it has built so far.
//
// The goroutine that serves the read calls begin while the client's reader waits. Otherwise the reader owns it.
type keeperRead struct {
	*query.Batch
	c *Client // nil until the read has begun

	slot      *reply.Slot
	header    reply.Header
	latencies *meter.Distribution
	began     time.Duration
	checked   time.Duration // when the connection was last known to be open
	unsent    int           // bytes of the response frame that are not queued yet

	// Reasons to end early.
	unwanted       bool // the client has disconnected, or the server is stopping
	retainsTooMuch bool // its view holds too much overwritten data
}

const (
	keeperReadShares = 2                      // the large request frames of all clients may use this many times MaxBatch
	retainGrace      = time.Second            // a read may retain any amount of overwritten data for this long
	retainPoll       = 100 * time.Millisecond // how often that amount is checked while the client is not reading

	oversizeLinesPerSecond = 1
	oversizeKept           = 4 << 10 // bytes kept of a refused write, enough to log its path
)

// checkSize enforces jute.maxbuffer for a ClickHouse client, whose connection accepts longer frames for the sake of
// multiRead. An oversized write must never pass, because no other server could read it from the log. It gets an error
// response, since ClickHouse would lose its session along with the connection. Any other oversized request disconnects
// the client, and checkSize reports false.
func (rd *Reader) checkSize(c *Client, req *request) bool {
	p, size := rd.p, headerLen+len(req.body)
	if size <= p.opt.MaxRequest || req.operation == keeperMultiRead {
		return true
	}
	c.RecordRefusal(usage.Oversized, fmt.Sprintf("%d bytes, limit %d", size, p.opt.MaxRequest))
	if req.operation.kind != kindWrite {
		rd.disconnect(c, fmt.Sprintf("%v of %d bytes is longer than %d (jute.maxbuffer)", req.op, size, p.opt.MaxRequest))
		return false
	}
	note, ok := p.oversizeLines.Allow(p.opt.Scheduler.Now(), oversizeLinesPerSecond)
	if ok {
		args := []any{"op", req.op.String(), "bytes", size, "jute.maxbuffer", p.opt.MaxRequest,
			"session", proto.SessionID(c.session.ID()), "peer", c.Peer}
		p.opt.Logger.Warn("a write is longer than jute.maxbuffer, and is refused", append(args, note...)...)
	}
	req.refusal = proto.ErrBadArguments
	req.body = req.body[:min(len(req.body), oversizeKept)]
	return true
}

// isKeeperRead reports whether the operation is one of Keeper's reads.
func (o *operation) isKeeperRead() bool {
	return o == keeperMultiRead || o.feature != 0 && o.kind == kindRead
}

// decodeKeeperRead decodes the member reads into req.keeperRead. It is too slow to call while a view is open.
func (req *request) decodeKeeperRead(limit int) (code proto.Code) {
	var b *query.Batch
	if req.operation == keeperMultiRead {
		find := func(op proto.OpCode) *query.Member { return lookupKeeper(op).keeperRead }
		b, code = query.DecodeMulti(req.body, limit, find)
	} else {
		b, code = req.operation.keeperRead.DecodeAlone(req.body, limit)
	}
	if code == proto.OK {
		req.keeperRead = &keeperRead{Batch: b}
	}
	return code
}

// begin takes a snapshot view of the tree and a slot in the reply queue.
func (kr *keeperRead) begin(c *Client, v *viewer, h reply.Header) {
	if c.srv.stopped.Load() { // the reader may have exited, so its frame may be invalid
		c.abort("")
		return
	}
	kr.c, kr.slot, kr.header, kr.latencies = c, c.out.Hold(), h, v.latencies(c.srv)
	kr.began, kr.checked = v.opened, v.opened
	kr.Begin(&v.Read)
}

// stream sends the response, after begin. It makes two passes over the snapshot view, because the frame starts with its
// length: Measure computes the size, and Append builds the parts.
func (kr *keeperRead) stream(req *request) {
	defer kr.Close()
	c, h := kr.c, &kr.header
	size, code, ok := kr.Measure(kr)
	h.Code, kr.unsent = code, reply.HeaderLen+size
	last := h.Start(kr.newPart(), size)
	if ok && code == proto.OK {
		last, ok = kr.Append(last)
	}
	if !ok {
		c.reader.gone = true
		c.out.Discard()
		c.link.Hangup(kr.whyEnded())
		return
	}
	if len(last) != kr.unsent {
		panic("pipeline: the reply to a batch does not have the size that was measured")
	}
	h.Sent = c.srv.now()
	kr.latencies.Took(h.Sent - h.Received)
	c.countResponse(nil, req, reply.HeaderLen+size)
	c.countOp(req.op)
	c.logSlowRead(req, responseInfo{code, reply.HeaderLen + size}, kr.began, h.Sent)
	c.out.FillLast(kr.slot, last, h, reply.HeaderLen+size)
}

// newPart returns a buffer for the next part, with spare room for the member that overflows it.
func (kr *keeperRead) newPart() []byte {
	return make([]byte, 0, min(kr.unsent, reply.Small+reply.Small/8))
}

// Missed implements query.Stream. It queues the event for a znode that changed before the read could set its watch.
func (kr *keeperRead) Missed(e proto.EventType, path string) { kr.c.sendMissed(nil, e, path) }

// Pause implements query.Stream. The query calls it between chunks of work, with no lock held. Once part is large
// enough, Pause sends it, waits for the client to read, and returns a new buffer. It reports false to end the read.
func (kr *keeperRead) Pause(part []byte) ([]byte, bool) {
	c := kr.c
	c.touch(c.srv.now()) // its pings are not read while it streams
	if len(part) < reply.Small {
		return part, kr.wanted()
	}
	kr.unsent -= len(part)
	c.out.AddPart(kr.slot, part)
	c.link.Flush()
	for kr.wanted() {
		if c.out.WaitPartRoom(retainPoll) {
			return kr.newPart(), true
		}
	}
	return nil, false
}

// wanted reports whether the read may continue. While it runs, the tree keeps the old version of everything that is
// overwritten, so a slow client could otherwise exhaust the memory.
func (kr *keeperRead) wanted() bool {
	c, now := kr.c, kr.c.srv.now()
	if now-kr.checked > retainGrace {
		kr.checked = now
		kr.unwanted = kr.unwanted || !c.link.Alive()
	}
	kr.unwanted = kr.unwanted || c.out.Closed() || c.revoked.Load() || c.srv.stopped.Load()
	kr.retainsTooMuch = kr.retainsTooMuch || now-kr.began > retainGrace && kr.Retained() > int64(c.srv.opt.MaxBatch)
	return !kr.unwanted && !kr.retainsTooMuch
}

// whyEnded returns the reason to log for a read that ended early.
func (kr *keeperRead) whyEnded() string {
	switch {
	case kr.unwanted:
		return ""
	case kr.retainsTooMuch:
		return "read a large response too slowly, forcing the server to retain too much overwritten data"
	}
	return whyReplaced
}
