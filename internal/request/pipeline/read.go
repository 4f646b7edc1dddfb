// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"bytes"
	"time"

	"paddock/internal/data/session"
	"paddock/internal/data/tree"
	"paddock/internal/observe/audit"
	"paddock/internal/observe/meter"
	"paddock/internal/request/query"
	"paddock/internal/request/reply"
	"paddock/jute"
	"paddock/proto"
)

// viewer lets a run of reads share one view of the tree, and so one use of its lock.
type viewer struct {
	query.Read
	open     bool
	pinned   bool // the view stays open until its owner closes it
	cost     int  // of the reads in this view
	dequeued int  // reads taken from request queues

	// When the view was opened. Nothing waits inside a view, so this is the time of its answers too.
	opened time.Duration

	// The answers since the last call of report.
	received     time.Duration // of all their requests
	reads, bytes int
}

// A view is closed after so many reads, to let the applier in. Each slowBytes of a reply
// count as one more read.
const readsPerView = 64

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

func (v *viewer) close() {
	if v.open && !v.pinned {
		v.View.Close()
		v.open = false
	}
}

// countRead notes an answered read for report.
func (v *viewer) countRead(srv *shared, req *request) {
	if req.received != v.received {
		v.reportLatency(srv)
		v.received = req.received
	}
	v.reads++
}

// report passes the answers to the meters. Reads that arrived together share its cost.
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

func (v *viewer) latencies(srv *shared) *meter.Distribution {
	if v.pinned {
		return &srv.opt.Meters.Reads.Queued
	}
	return &srv.opt.Meters.Reads.Direct
}

// countResponse counts a reply of so many bytes, for the meters and for top. v is nil, or the viewer that
// has answered the read and reports it later.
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
		if weight := r.Draw(len(req.body)+bytes, uint64(req.received)+uint64(int(req.xid)+nth)<<32); weight > 0 {
			c.sample(r, weight, req, bytes)
		}
	}
}

// send queues the reply to a call.
func (c *Client) send(req *request, z proto.Zxid, code proto.Code, record []byte, now time.Duration) {
	c.countResponse(nil, req, reply.HeaderLen+len(record))
	if code == proto.OK { // Apache counts neither failed writes nor rejected requests
		c.countOp(req.op)
	}
	if req.operation.kind != kindWrite || req.refusal != proto.OK { // the applier logs a write when it has sent the reply
		c.logSlowRead(req, responseInfo{code, reply.HeaderLen + len(record)}, now, now)
	}
	c.out.End(append(c.out.Begin(), record...), &reply.Header{Xid: req.xid, Op: req.op, Zxid: z, Code: code, Received: req.received, Sent: now})
}

// A deferredWork is what answer leaves for its caller to do without a view or a lock.
type deferredWork struct {
	build    func() // builds a reply that takes long
	needs    int64  // bytes of the budget that an unanswered call needs for its next try
	reserved int64  // bytes that it has
}

// finish builds the reply, if that is left, and ends the reservation.
func (work *deferredWork) finish(c *Client) {
	if work.build != nil {
		work.build()
	}
	c.srv.budget.Release(work.reserved)
	work.build, work.reserved = nil, 0
}

// serveRead answers a call that needs no transaction. The reply has its place in the queue
// before the view closes, so no event of a watch that the call sets can overtake it.
// If the reply is large and takes more than is reserved, answer only sets rest.needs.
func (c *Client) serveRead(v *viewer, req *request, work *deferredWork) {
	srv := c.srv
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
		case c.out.Closed(): // the reply would be dropped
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

// beginLongRead takes a long view of the tree and a place in the queue for a long read. The
// reply shows the tree as it is now, while writes go on.
func (c *Client) beginLongRead(v *viewer, req request, h reply.Header) func() {
	slot, longView, build, size, latencies := c.out.Hold(), v.View.LongView(), v.Build, v.Size, v.latencies(c.srv)
	began, shared := v.opened, v.Shared
	req.body = bytes.Clone(req.body) // for top and the log; the caller reuses its own
	return func() {
		defer longView.Close()
		req, h := req, h // so that they take no allocations of their own
		frame, code, ok := build(longView, c.srv.budget.NewFrame(int(size)-len(shared)))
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
		if code == proto.ErrQuotaExceeded { // no client reads this answer, so it would miss its events in silence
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

// setWatches sets the watches of a setWatches, and queues the events that they missed.
func (c *Client) setWatches(v *viewer, req *request) proto.Code {
	list := proto.SetWatches{WithPersistent: req.op == proto.OpSetWatches2}
	v.close() // the list may be long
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

// sendMissed queues the event of a change from before its watch was set. It encodes the event into buf, and returns that.
func (c *Client) sendMissed(buf []byte, e proto.EventType, path string) []byte {
	event := reply.AppendEvent(buf, e, -1, path)
	c.srv.opt.Meters.Watches.Bytes.Add(int64(len(event)))
	c.recordEvent(path, len(event))
	c.out.AddFrames(event, nil)
	return event
}

// endLocal ends a session if it is local. It leaves the connection open.
func (s *shared) endLocal(local *session.Session) {
	if local.End() {
		s.counts.SessionsClosed.Add(1)
		s.sessions.Remove(local.ID())
	}
}

// stalledAfter is the least time for which a client may stop reading while others wait for its memory.
const stalledAfter = 3 * time.Second

// reserve waits for what the call needs. It reports false if the reply is no longer wanted.
func (work *deferredWork) reserve(c *Client) bool {
	srv, since := c.srv, c.srv.now()
	ok := work.needs == 0 || srv.budget.TryReserve(work.needs)
	if !ok {
		srv.counts.MemoryWaits.Add(1)
		ok = srv.budget.Reserve(work.needs, func() bool {
			if srv.now()-since > stalledAfter {
				srv.disconnectStalled(c.maxSilence())
			}
			return c.keepWaiting()
		})
	}
	if ok {
		work.reserved = work.needs
	}
	work.needs = 0
	return ok
}

// keepWaiting reports whether a client that waits for memory is still to be served.
func (c *Client) keepWaiting() bool {
	if c.srv.closed.Load() || c.detached.Load() || c.revoked.Load() || !c.link.Alive() {
		return false
	}
	c.touchIfHeard() // its pings are not read meanwhile
	return true
}

// sweepPeriod is the least time between two searches for stalled clients, since thousands of clients may wait.
const sweepPeriod = 250 * time.Millisecond

// disconnectStalled disconnects all clients that hold memory without reading. If it spared some, other stalled
// clients would take the little that it frees, and a healthy one would wait for each of them in turn. A pause is
// tolerated for as long as the waiting client's patience, unless the data is near its limit.
func (s *shared) disconnectStalled(patience time.Duration) {
	last, now := s.sweptAt.Load(), int64(s.now())
	if now-last < int64(sweepPeriod) || !s.sweptAt.CompareAndSwap(last, now) {
		return
	}
	if s.memory.Policy().NearLimit(s.memory.Use()) {
		patience = 0
	}
	for _, c := range s.clients.all() {
		if c.stoppedReading(patience) {
			s.counts.SlowReaders.Add(1)
			c.revoked.Store(true)
			c.link.Reset("does not read what it asked for, " +
				"and its unread responses hold memory that other clients need")
		}
	}
}

// stoppedReading reports whether the client's output is stuck, and not merely delayed by a congested link.
func (c *Client) stoppedReading(patience time.Duration) bool {
	pause := max(stalledAfter, min(patience, c.maxSilence()))
	if c.out.Stalled(pause) == 0 {
		return false
	}
	return !c.link.Socket().WindowOpen || c.link.Silence(c.timeout()/8) > c.maxSilence()
}
