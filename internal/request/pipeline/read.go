// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"bytes"
	"time"

	"paddock/internal/data/tree"
	"paddock/internal/observe/audit"
	"paddock/internal/observe/meter"
	"paddock/internal/request/query"
	"paddock/internal/request/reply"
	"paddock/jute"
	"paddock/proto"
)

// viewer lets consecutive reads share one view of the tree, and so one acquisition of its read lock. One goroutine owns
// each viewer: a Reader's, the applier or Client.drain.
type viewer struct {
	query.Read
	open        bool
	servesQueue bool // its owner is the applier or drain, which holds the view open until it is done
	cost        int  // reads served from this view; see readsPerView
	dequeued    int  // reads taken from request queues, for the metrics

	// opened is when the view was opened. Nothing blocks inside a view, so it also serves as the response time.
	opened time.Duration

	// Metrics that report has not recorded yet.
	received     time.Duration // when these reads arrived
	reads, bytes int
}

// readsPerView is the number of reads after which a view is reopened, to let the applier take the write lock. Every
// slowBytes of a response count as one more read.
const readsPerView = 64

// enter returns the view for one more read, and opens it if necessary.
func (v *viewer) enter(c *Client) tree.View {
	if v.cost >= readsPerView {
		v.close()
	}
	if !v.open {
		v.SetView(c.srv.tree.View(c.number))
		v.open, v.cost = true, 0
		v.opened = c.srv.now()
	}
	v.cost++
	return v.View
}

// close releases the read lock between two reads. It does nothing for queued reads, whose owner must keep the lock from
// dequeuing to responding.
func (v *viewer) close() {
	if v.open && !v.servesQueue {
		v.View.Close()
		v.open = false
	}
}

// countRead adds a served read to the metrics that report records.
func (v *viewer) countRead(srv *shared, req *request) {
	if req.received != v.received {
		v.reportLatency(srv)
		v.received = req.received
	}
	v.reads++
}

// report records the accumulated metrics. Reads that arrived together are recorded in one update.
func (v *viewer) report(srv *shared) {
	v.reportLatency(srv)
	v.Traffic.Flush()
	if v.bytes > 0 {
		srv.opt.Meters.Clients.ReplyBytes.Add(int64(v.bytes))
		v.bytes = 0
	}
}

func (v *viewer) reportLatency(srv *shared) {
	if v.reads > 0 {
		v.latencies(srv).TookEach(srv.now()-v.received, v.reads)
		v.reads = 0
	}
}

// latencies returns the metric for this viewer's reads: those that waited in a queue, or those served directly.
func (v *viewer) latencies(srv *shared) *meter.Distribution {
	if v.servesQueue {
		return &srv.opt.Meters.Reads.Queued
	}
	return &srv.opt.Meters.Reads.Direct
}

// countResponse records a response of the given size for the metrics, the rate limits and paddock top. v is the viewer
// that served the read and will report it, or nil.
func (c *Client) countResponse(v *viewer, req *request, bytes int) {
	nth := 0
	if v == nil {
		c.srv.opt.Meters.Clients.ReplyBytes.Add(int64(bytes))
	} else {
		v.countRead(c.srv, req)
		v.bytes, nth = v.bytes+bytes, v.reads
	}
	if req.ticket != nil {
		req.ticket.Answered(bytes)
	}
	if r := c.srv.recorder.Load(); r != nil {
		// Draw decides whether to sample this request. It hashes its second argument, which only has to differ between
		// requests.
		if weight := r.Draw(len(req.body)+bytes, uint64(req.received)+uint64(int(req.xid)+nth)<<32); weight > 0 {
			c.sample(r, weight, req, bytes)
		}
	}
}

// send queues the response to req. record is the encoded body.
func (c *Client) send(req *request, z proto.Zxid, code proto.Code, record []byte, now time.Duration) {
	c.countResponse(nil, req, reply.HeaderLen+len(record))
	if code == proto.OK { // Apache counts neither failed writes nor rejected requests
		c.countOp(req.op)
	}
	if req.operation.kind != kindWrite || req.refusal != proto.OK { // logSlowWrites handles the other writes
		c.logSlowRead(req, responseInfo{code, reply.HeaderLen + len(record)}, now, now)
	}
	c.out.End(append(c.out.Begin(), record...), &reply.Header{Xid: req.xid, Op: req.op, Zxid: z, Code: code,
		Received: req.received, Sent: now})
}

// deferredWork is what serveRead leaves for its caller to do after releasing the view and all locks. The caller passes
// one in, so that reads allocate nothing. serveRead has three outcomes:
//
//	needs > 0     No response is queued. Reserve that much memory, and call serveRead again.
//	build != nil  The response has a slot in the reply queue. Call build to fill it.
//	neither       The read is done.
//
// Reader.respondNow and Client.drain reserve and build on their own goroutine. The applier must not block, so
// serveHeadOnApplier reserves nothing and builds on a new goroutine.
type deferredWork struct {
	// Set by the caller.
	reserved int64 // bytes that the response may use; finish returns them to the response budget

	// Set by serveRead.
	needs int64 // bytes
	build func()
}

// finish builds the deferred response, if any, and releases the reservation.
func (work *deferredWork) finish(c *Client) {
	if work.build != nil {
		work.build()
	}
	c.srv.budget.Release(work.reserved)
	work.build, work.reserved = nil, 0
}

// serveRead serves a read, or sends the error of a refused request. See deferredWork for the outcomes. The response
// gets its position in the reply queue while the view is open, so it precedes the events of any watch that it sets.
func (c *Client) serveRead(v *viewer, req *request, work *deferredWork) {
	srv := c.srv
	// Sent repeats the arrival time, which saves reading the clock for each read. viewer.report records the real
	// latency.
	h := reply.Header{Xid: req.xid, Op: req.op, Zxid: v.enter(c).Zxid(), Received: req.received, Sent: req.received}
	v.Server, v.Watcher, v.Session, v.IDs, v.Body = &srv.reads, c, c.session.ID(), req.ids, req.body
	v.Memory = max(work.reserved, srv.budget.Free())
	if req.refusal == proto.OK && req.keeperRead != nil {
		req.keeperRead.begin(c, v, h)
		return
	}
	if req.refusal != proto.OK || req.operation.query == nil {
		c.respondWithoutBody(v, req)
		v.countRead(srv, req)
		return
	}
	start := c.out.Begin()
	out, code := req.operation.query(&v.Read, start)
	h.Code = code
	if code == query.ErrMemory || code == query.ErrLong {
		c.out.Cancel()
		switch {
		case c.out.Closed(): // the response would be discarded
		case code == query.ErrMemory:
			work.needs = v.Size
		default:
			work.build = c.beginLongRead(v, *req, h)
		}
		v.Build, v.Shared = nil, nil
		return
	}
	v.cost += (len(out) - len(start)) / slowBytes
	c.out.End(out, &h)
	size := reply.HeaderLen + len(out) - len(start)
	c.countResponse(v, req, size)
	c.countOp(req.op)
	c.logSlowRead(req, responseInfo{code, size}, v.opened, v.opened)
}

const whyReplaced = "the server's data was replaced during a long read"

// beginLongRead takes a snapshot view of the tree and a slot in the reply queue, and returns the function that builds
// the response. The response shows the tree as it is now, even though writes continue.
func (c *Client) beginLongRead(v *viewer, req request, h reply.Header) func() {
	slot, longView, build, size, latencies := c.out.Hold(), v.View.LongView(), v.Build, v.Size, v.latencies(c.srv)
	began, share := v.opened, v.Shared
	req.body = bytes.Clone(req.body) // for top and the slow log; the caller reuses its buffer
	return func() {
		defer longView.Close()
		req, h := req, h // local copies avoid two heap allocations
		var shared reply.Shared
		if share != nil {
			shared = share(longView)
		}
		frame, code, ok := build(longView, c.srv.budget.NewFrame(int(size)-len(shared.Bytes)))
		if !ok {
			c.out.Discard()
			c.link.Hangup(whyReplaced)
			return
		}
		h.Code, h.Sent = code, c.srv.now()
		latencies.Took(h.Sent - h.Received)
		frameLen := reply.FrameLen(frame, shared)
		c.countResponse(nil, &req, frameLen)
		c.countOp(req.op)
		c.logSlowRead(&req, responseInfo{code, frameLen}, began, h.Sent)
		c.out.FillShared(slot, frame, shared, &h)
	}
}

// respondWithoutBody handles a request whose response is only a header: a refused request, a setWatches, the close of a
// local session or an unknown opcode.
func (c *Client) respondWithoutBody(v *viewer, req *request) {
	code := req.refusal
	switch {
	case code != proto.OK:
		c.auditUnapplied(req, audit.Failure)
		if req.ticket != nil {
			req.ticket.Failed()
		}
	case req.operation.kind == kindSetWatches:
		code = c.setWatches(v, req)
		if code == proto.ErrQuotaExceeded { // clients ignore this error, and would silently miss events
			c.abort(whyNoWatches)
			return
		}
	case req.operation.kind == kindLeave:
		c.srv.endLocal(c.session)
		defer c.link.Last("")
	default:
		c.send(req, -1, proto.ErrUnimplemented, nil, c.srv.now())
		c.link.Hangup("unknown operation " + req.op.String())
		return
	}
	c.send(req, v.View.Zxid(), code, nil, c.srv.now())
}

// setWatches restores a reconnected client's watches, and queues the events that it has missed.
func (c *Client) setWatches(v *viewer, req *request) proto.Code {
	list := proto.SetWatches{WithPersistent: req.op == proto.OpSetWatches2}
	v.close() // let the applier in while a long list is decoded, unless the request was queued
	d := jute.Decoder(req.body)
	d.Limit(v.MaxRecord)
	list.Fields(&d)
	v.enter(c)
	if d.Err() != nil {
		return proto.ErrMarshalling
	}
	var event []byte
	return query.SetWatches(&v.Read, &list, func(e proto.EventType, path string) {
		event = c.sendMissed(event[:0], e, path)
	}, func() {
		v.close()
		v.enter(c)
	})
}

// sendMissed queues an event for a change that happened before the watch was set. It returns buf for reuse.
func (c *Client) sendMissed(buf []byte, e proto.EventType, path string) []byte {
	event := reply.AppendEvent(buf, e, -1, path)
	c.srv.opt.Meters.Watches.Bytes.Add(int64(len(event)))
	c.recordEvent(path, len(event))
	c.out.AddFrames(event, nil)
	return event
}
