// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"time"

	"paddock/internal/data/tree"
	"paddock/internal/request/query"
	"paddock/internal/request/reply"
	"paddock/jute"
	"paddock/proto"
)

// Worker is the goroutine that reads several connections with one Reader. Package conn implements it.
type Worker interface {
	// Submitted is called when the batched writes have been submitted. Until then no other goroutine may read the
	// connections that sent them, or later requests could overtake these writes.
	Submitted()
	// Yield is called before the Reader blocks or does slow work. Another goroutine should then take over the worker's
	// other connections.
	Yield()
}

type noWorker struct{}

func (noWorker) Submitted() {}
func (noWorker) Yield()     {}

// Reader serves requests on the one goroutine that owns it. It responds to reads directly where it can, and batches
// writes, possibly of several clients, so that they are submitted together.
type Reader struct {
	p      *Pipeline
	worker Worker
	viewer viewer
	writes []*queuedRequest // the batch for SubmitWrites
	bytes  int              // total size of writes

	unserved []byte // the frames that follow the current one, during Serve
}

// NewReader returns a Reader. w is nil for a goroutine that reads only one connection.
func (p *Pipeline) NewReader(w Worker) *Reader {
	if w == nil {
		w = noWorker{}
	}
	return &Reader{p: p, worker: w}
}

// Serve serves a sequence of complete, length-prefixed frames from a client that has finished its handshake. It does
// not keep frames. The caller must then flush the client's responses, and call SubmitWrites before it waits for more
// input.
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
		now = req.received // advances if a rate limit delayed the request
	}
}

func (rd *Reader) endServe(c *Client) {
	rd.unserved = nil
	c.admission.input.releaseFrame()
	rd.viewer.close()
	rd.viewer.report(&rd.p.shared)
}

// HasBatchedWrites reports whether SubmitWrites has anything to submit.
func (rd *Reader) HasBatchedWrites() bool { return len(rd.writes) > 0 }

// SubmitWrites hands the batched writes to the server's role: a leader proposes them, and a learner forwards them. It
// does not wait for the commit. With an empty batch it does nothing, so it is cheap to call.
func (rd *Reader) SubmitWrites() {
	if len(rd.writes) == 0 {
		return
	}
	rd.viewer.close()
	rd.p.prevalidate(rd.writes, rd.writes[0].client.number)
	if !rd.p.submit(rd.writes) {
		for _, r := range rd.writes {
			r.client.reader.gone = true // shutting down; a response to a later request would be out of order
		}
	}
	clear(rd.writes)
	rd.writes = rd.writes[:0]
	rd.bytes = 0
	rd.worker.Submitted()
}

// yield is called before slow work, so that the work delays neither the applier nor other clients.
func (rd *Reader) yield() {
	rd.viewer.close()
	rd.worker.Yield()
}

// disconnect stops serving the client and closes its connection. Its earlier writes are still submitted.
func (rd *Reader) disconnect(c *Client, why string) {
	rd.SubmitWrites()
	rd.viewer.close()
	c.reader.gone = true
	c.link.Hangup(why)
}

// dispatch serves an admitted request. An accepted write, or a sync in an ensemble, returns from the switch, and gets
// its response later. Everything else, including a refused write, continues to respondInOrder.
func (rd *Reader) dispatch(c *Client, req *request) {
	if req.op == proto.OpCloseSession && c.session.Local() {
		rd.SubmitWrites()
		if c.session.Local() { // check again: a write in the batch may have upgraded the session
			req.operation = leaveSession
		}
	}
	kind := req.operation.kind
	switch {
	case req.refusal != proto.OK: // refused by a gate; respondInOrder sends the error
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
	case req.operation.isKeeperRead() && req.keeperRead == nil: // these are slow operations, so admit has closed the view
		req.refusal = req.decodeKeeperRead(rd.p.opt.MaxRecord)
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

// batchWrite decodes a write and adds it to the batch, or returns the error with which to refuse it.
func (rd *Reader) batchWrite(c *Client, req *request) proto.Code {
	p := rd.p
	r := newWrite(req, c.session.ID())
	code := r.decode(&p.opt)
	if code != proto.OK {
		return code
	}
	if r.write.Keeper && !c.tryUseKeeperOps() { // Keeper's operations were turned off just now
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
		r.write.Cxid = cmp.Or(req.xid, proto.XidClosed)
	}
	if c.reader.gone || len(rd.writes) >= batchWrites || rd.bytes > batchBytes {
		rd.SubmitWrites()
	}
	return proto.OK
}

// submitSync submits a sync, or returns the error with which to refuse it. Like a write, a sync blocks the client's
// queue until the leader has confirmed it.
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

// overtakeAfter returns how long a write must have waited before a ping's response may overtake it. That is longer than
// a slow fsync, and shorter than the time between two pings.
func (c *Client) overtakeAfter() time.Duration { return max(time.Second, c.timeout()/10) }

// respondInOrder responds to a request that needs no transaction. It does so at once if the client's queue is empty,
// and otherwise queues the request. It first submits the batched writes, so that they are in the queue.
func (rd *Reader) respondInOrder(c *Client, req *request) {
	rd.SubmitWrites()
	switch suspended := rd.p.suspended.Load(); {
	case c.reader.gone:
	case !suspended && c.queue.length.Load() == 0:
		rd.respondNow(c, req)
	case req.operation.kind == kindPing && (suspended || c.queue.stuck(req.received-c.overtakeAfter())):
		// Clients recognise this response by its xid, so it may overtake others. Without it they would time out. It
		// needs no view, which matters because the tree may be loading.
		c.send(req, proto.Zxid(rd.p.applied.Load()), proto.OK, nil, rd.p.now())
	default:
		limit := readsQueued
		if rd.isHeavy(c, req) {
			limit = 0 // queue nothing behind it, so that the applier never has to serve it before a write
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

// isHeavy reports whether a read may need much time or memory.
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

// respondNow serves a read on the reader's goroutine, including any deferredWork.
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
