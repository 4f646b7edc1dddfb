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

// A keeperRead is one of Keeper's reads in progress. It implements query.Stream. The goroutine that serves the read
// calls begin while the client's reader waits. Otherwise the reader owns it.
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
	batchShares = 2                      // the large request frames of all clients may use this many times MaxBatch
	batchGrace  = time.Second            // a read may retain any amount of overwritten data for this long
	batchPoll   = 100 * time.Millisecond // how often that amount is checked while the client is not reading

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

// decodeMembers decodes the member reads into req.keeperRead. It is too slow to call while a view is open.
func (req *request) decodeMembers(limit int) (code proto.Code) {
	var b *query.Batch
	if req.operation == keeperMultiRead {
		b, code = query.DecodeMulti(req.body, limit, func(op proto.OpCode) *query.Member { return lookupKeeper(op).member })
	} else {
		b, code = req.operation.member.DecodeAlone(req.body, limit)
	}
	if code == proto.OK {
		req.keeperRead = &keeperRead{Batch: b}
	}
	return code
}

// begin takes a snapshot view of the tree and a slot in the reply queue.
func (b *keeperRead) begin(c *Client, v *viewer, h reply.Header) {
	if c.srv.stopped.Load() { // the reader may have exited, so its frame may be invalid
		c.abort("")
		return
	}
	b.c, b.slot, b.header, b.latencies = c, c.out.Hold(), h, v.latencies(c.srv)
	b.began, b.checked = v.opened, v.opened
	b.Begin(&v.Read)
}

// stream sends the response, after begin.
func (b *keeperRead) stream(req *request) {
	defer b.Close()
	c, h := b.c, &b.header
	size, code, ok := b.Measure(b)
	h.Code, b.unsent = code, reply.HeaderLen+size
	last := h.Start(b.newPart(), size)
	if ok && code == proto.OK {
		last, ok = b.Append(last)
	}
	if !ok {
		c.reader.gone = true
		c.out.Discard()
		c.link.Hangup(b.whyEnded())
		return
	}
	if len(last) != b.unsent {
		panic("pipeline: the reply to a batch does not have the size that was measured")
	}
	h.Sent = c.srv.now()
	b.latencies.Took(h.Sent - h.Received)
	c.countResponse(nil, req, reply.HeaderLen+size)
	c.countOp(req.op)
	c.logSlowRead(req, responseInfo{code, reply.HeaderLen + size}, b.began, h.Sent)
	c.out.FillLast(b.slot, last, h, reply.HeaderLen+size)
}

// newPart returns a buffer for the next part, with spare room for the member that overflows it.
func (b *keeperRead) newPart() []byte {
	return make([]byte, 0, min(b.unsent, reply.Small+reply.Small/8))
}

// Missed implements query.Stream.
func (b *keeperRead) Missed(e proto.EventType, path string) { b.c.sendMissed(nil, e, path) }

// Pause implements query.Stream.
func (b *keeperRead) Pause(part []byte) ([]byte, bool) {
	c := b.c
	c.touch(c.srv.now()) // its pings are not read while it streams
	if len(part) < reply.Small {
		return part, b.wanted()
	}
	b.unsent -= len(part)
	c.out.AddPart(b.slot, part)
	c.link.Flush()
	for b.wanted() {
		if c.out.WaitPartRoom(batchPoll) {
			return b.newPart(), true
		}
	}
	return nil, false
}

// wanted reports whether the read may continue. While it runs, the tree keeps the old version of everything that is
// overwritten, so a slow client could otherwise exhaust the memory.
func (b *keeperRead) wanted() bool {
	c, now := b.c, b.c.srv.now()
	if now-b.checked > batchGrace {
		b.checked = now
		b.unwanted = b.unwanted || !c.link.Alive()
	}
	b.unwanted = b.unwanted || c.out.Closed() || c.revoked.Load() || c.srv.stopped.Load()
	b.retainsTooMuch = b.retainsTooMuch || now-b.began > batchGrace && b.Retained() > int64(c.srv.opt.MaxBatch)
	return !b.unwanted && !b.retainsTooMuch
}

// whyEnded returns the reason to log for a read that ended early.
func (b *keeperRead) whyEnded() string {
	switch {
	case b.unwanted:
		return ""
	case b.retainsTooMuch:
		return "read a large response too slowly, forcing the server to retain too much overwritten data"
	}
	return whyReplaced
}
