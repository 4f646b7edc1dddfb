// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"encoding/binary"
	"fmt"
	"time"

	"paddock/internal/data/tree"
	"paddock/internal/request/query"
	"paddock/internal/request/reply"
	"paddock/jute"
	"paddock/proto"
)

// Worker is a goroutine that reads several connections with one Reader.
type Worker interface {
	// Submitted is called when the gathered writes have been proposed. Until then no other
	// goroutine may read the connections that sent them, or their next requests could
	// overtake these writes.
	Submitted()
	// Yield is called before the Reader blocks or works for long. Another goroutine should
	// take over the worker's other connections.
	Yield()
}

type noWorker struct{}

func (noWorker) Submitted() {}
func (noWorker) Yield()     {}

// Reader serves requests for one goroutine. It answers reads at once where it can. It
// gathers writes, also of several clients, so that they are prepared together.
type Reader struct {
	p      *Pipeline
	worker Worker
	viewer viewer
	writes []*queuedRequest
	bytes  int // of writes

	unserved []byte // the frames of this call of Serve that follow the current one
}

// NewReader returns a Reader. w is nil for a goroutine that reads only one connection.
func (p *Pipeline) NewReader(w Worker) *Reader {
	if w == nil {
		w = noWorker{}
	}
	return &Reader{p: p, worker: w}
}

// Serve serves whole frames, each with its length, of a client past its handshake. It
// does not keep frames. The caller then flushes the client's replies, and calls Propose
// before it waits for more.
func (rd *Reader) Serve(c *Client, frames []byte) {
	defer rd.endServe(c)
	rd.p.opt.Meters.Clients.BytesReceived.Add(int64(len(frames)))
	now := rd.p.now()
	for n := 0; len(frames) > 0 && !c.reader.gone; n++ {
		if n%tree.WarmMost == 0 && rd.p.tree.Len() >= warmFrom {
			c.warm(&rd.viewer, frames)
		}
		if c.out.Crowded() {
			rd.awaitReading(c)
			now = rd.p.now()
		}
		c.stats.received.Add(1)
		var frame []byte
		frame, frames = cutFrame(frames)
		rd.unserved = frames
		if len(frame) < headerLen {
			rd.disconnect(c, fmt.Sprintf("frame of %d bytes is too short for a request", len(frame)))
			return
		}
		op := opOf(frame)
		xid := int32(binary.BigEndian.Uint32(frame))
		req := request{xid: xid, op: op, operation: lookup(op), body: frame[headerLen:], ids: c.IDs(), received: now}
		if rd.admit(c, &req) {
			rd.dispatch(c, &req)
		}
		now = req.received // later, if a rule has held the request
	}
}

func (rd *Reader) endServe(c *Client) {
	rd.unserved = nil
	c.admission.input.releaseFrame()
	rd.viewer.close()
	rd.viewer.report(&rd.p.shared)
}

// HasBatchedWrites reports whether there are writes to propose.
func (rd *Reader) HasBatchedWrites() bool { return len(rd.writes) > 0 }

// SubmitWrites submits the gathered writes.
func (rd *Reader) SubmitWrites() {
	if len(rd.writes) == 0 {
		return
	}
	rd.viewer.close()
	rd.p.prevalidate(rd.writes, rd.writes[0].client.number)
	if !rd.p.submit(rd.writes) {
		for _, r := range rd.writes {
			r.client.reader.gone = true // a reply to a later request would be out of order
		}
	}
	clear(rd.writes)
	rd.writes = rd.writes[:0]
	rd.bytes = 0
	rd.worker.Submitted()
}

// yield prepares for work that may take long, so that it holds up neither the applier nor other clients.
func (rd *Reader) yield() {
	rd.viewer.close()
	rd.worker.Yield()
}

// disconnect serves no more requests of the client.
func (rd *Reader) disconnect(c *Client, why string) {
	rd.SubmitWrites()
	rd.viewer.close()
	c.reader.gone = true
	c.link.Hangup(why)
}

// dispatch serves a request that is admitted.
func (rd *Reader) dispatch(c *Client, req *request) {
	if req.op == proto.OpCloseSession && c.session.Local() {
		rd.SubmitWrites()
		if c.session.Local() { // unless a write before it has upgraded the session
			req.operation = leaveSession
		}
	}
	kind := req.operation.kind
	switch {
	case req.refusal != proto.OK:
	case c.readOnly && (kind == kindWrite || kind == kindSync):
		req.refusal = proto.ErrNotReadOnly
	case kind == kindWrite:
		req.refusal = rd.batchWrite(c, req)
		if req.refusal == proto.OK {
			return
		}
	case kind == kindSync && rd.p.ensemble:
		req.refusal = rd.submitSync(c, req)
		if req.refusal == proto.OK {
			return
		}
	case req.operation.isKeeperRead() && req.keeperRead == nil: // admit has closed the view
		req.refusal = req.decodeMembers(rd.p.opt.MaxRecord)
	case kind == kindPing:
		req.xid = proto.XidPing
		answered := c.notePing(req.received)
		if answered {
			return
		}
	}
	rd.respondInOrder(c, req)
	if req.keeperRead != nil && req.keeperRead.c != nil {
		rd.streamKeeperRead(c, req)
	}
	if kind == kindUnknown || kind == kindLeave {
		c.reader.gone = true
	}
}

// batchWrite decodes a write and keeps it for Propose. It returns an error if it does not.
func (rd *Reader) batchWrite(c *Client, req *request) proto.Code {
	p := rd.p
	r := newWrite(req, c.session.ID())
	code := r.decode(&p.opt)
	if code != proto.OK {
		return code
	}
	if r.write.Keeper && !c.useKeeperOps() { // the offer has ended just now
		return proto.ErrUnimplemented
	}
	r.client = c
	r.claim = c.admission.input.takeFrame()
	p.admission.countLarge(r)
	rd.awaitTurnToWrite(c, r)
	rd.writes = append(rd.writes, r)
	rd.bytes += r.size()
	if req.op == proto.OpCloseSession {
		c.reader.gone = true
	}
	if c.reader.gone || len(rd.writes) >= batchWrites || rd.bytes > batchBytes {
		rd.SubmitWrites()
	}
	return proto.OK
}

// submitSync submits a sync, which is pending like a write until the leader has answered. It
// returns an error if it does not.
func (rd *Reader) submitSync(c *Client, req *request) proto.Code {
	d := jute.AliasDecoder(req.body)
	d.Limit(rd.p.opt.MaxRecord)
	new(proto.Path).Fields(&d)
	if d.Err() != nil {
		return proto.ErrMarshalling
	}
	rd.awaitQueueRoom(c)
	s := newRead(req)
	s.client = c
	s.pending = true
	rd.writes = append(rd.writes, s)
	rd.SubmitWrites()
	return proto.OK
}

// overtakeAfter returns how long a write must have waited before a ping is answered ahead of it.
// That is longer than a slow flush, and shorter than the time between two pings.
func (c *Client) overtakeAfter() time.Duration { return max(time.Second, c.timeout()/10) }

// respondInOrder answers a request that needs no transaction: now if its session has nothing
// pending, and otherwise in its turn.
func (rd *Reader) respondInOrder(c *Client, req *request) {
	rd.SubmitWrites()
	switch paused := rd.p.paused.Load(); {
	case c.reader.gone:
	case !paused && c.queue.length.Load() == 0:
		rd.respondNow(c, req)
	case req.operation.kind == kindPing && (paused || c.queue.stuck(req.received-c.overtakeAfter())):
		// Clients know this reply by its xid, so it may overtake others. Without it they would
		// give the server up. It takes no view, because the tree may be loading.
		c.send(req, proto.Zxid(rd.p.applied.Load()), proto.OK, nil, rd.p.now())
	default:
		limit := readsQueued
		if rd.isHeavy(c, req) {
			limit = 0 // so that the applier never meets it before a write
		}
		rd.viewer.close()
		rd.p.measureQueue(c)
		req.submitted = rd.p.now()
		reads := c.enqueue(newRead(req))
		if reads > limit {
			rd.awaitQueuedReads(c, limit)
		}
	}
}

// isHeavy reports whether a read may take long, or much memory.
func (rd *Reader) isHeavy(c *Client, req *request) bool {
	path := firstPath(req.body)
	if path == nil || req.operation.paths != lookedUp || rd.p.loading.Load() {
		return req.operation.slow(req.body)
	}
	v := rd.viewer.enter(c)
	n := v.Find(string(path))
	large := n != 0 && (v.NumChildren(n) > query.LongList || v.DataLen(n) > reply.Small)
	return large || req.operation.slow(req.body)
}

// respondNow calls answer, and does the waiting and the long work that it asks for.
func (rd *Reader) respondNow(c *Client, req *request) {
	var work deferredWork
	for {
		c.serveRead(&rd.viewer, req, &work)
		if work.build != nil {
			rd.yield()
		}
		work.finish(c)
		if work.needs == 0 || !rd.reserveResponse(c, &work) {
			return
		}
	}
}
