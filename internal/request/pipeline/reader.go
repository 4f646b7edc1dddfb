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
	// Proposed is called when the gathered writes have been proposed. Until then no other
	// goroutine may read the connections that sent them, or their next requests could
	// overtake these writes.
	Proposed()
	// Yield is called before the Reader blocks or works for long. Another goroutine should
	// take over the worker's other connections.
	Yield()
}

type noWorker struct{}

func (noWorker) Proposed() {}
func (noWorker) Yield()    {}

// Reader serves requests for one goroutine. It answers reads at once where it can. It
// gathers writes, also of several clients, so that they are prepared together.
type Reader struct {
	p      *Pipeline
	worker Worker
	viewer viewer
	writes []*request
	bytes  int // of writes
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
func (r *Reader) Serve(c *Client, frames []byte) {
	defer r.viewer.report(&r.p.shared)
	defer r.viewer.close()
	defer c.releaseFrame()
	r.p.opt.Meters.Clients.BytesReceived.Add(int64(len(frames)))
	now := r.p.now()
	for n := 0; len(frames) > 0 && !c.gone; n++ {
		if n%tree.WarmMost == 0 && r.p.tree.Len() >= warmFrom {
			c.warm(&r.viewer, frames)
		}
		if c.out.Crowded() {
			r.wait(c, c.out.WaitRoom)
			now = r.p.now()
		}
		c.received.Add(1)
		var frame []byte
		if frame, frames = cutFrame(frames); len(frame) < headerLen {
			r.disconnect(c, fmt.Sprintf("frame of %d bytes is too short for a request", len(frame)))
			return
		}
		op := opOf(frame)
		q := call{xid: int32(binary.BigEndian.Uint32(frame)), op: op, row: lookup(op), body: frame[headerLen:], ids: c.IDs(), received: now}
		r.dispatch(c, &q)
		now = q.received // later, if a rule has held the request
	}
}

// Gathered reports whether there are writes to propose.
func (r *Reader) Gathered() bool { return len(r.writes) > 0 }

// Propose submits the gathered writes.
func (r *Reader) Propose() {
	if len(r.writes) == 0 {
		return
	}
	r.viewer.close()
	if !r.p.submit(r.writes) {
		for _, w := range r.writes {
			w.client.gone = true // a reply to a later request would be out of order
		}
	}
	clear(r.writes)
	r.writes, r.bytes = r.writes[:0], 0
	r.worker.Proposed()
}

// wait calls block, and makes sure that nothing else waits meanwhile. It is the Reader's only
// way to wait: any other could hold the tree's lock, or the connections of a round.
func (r *Reader) wait(c *Client, block func()) {
	r.Propose()
	r.viewer.close()
	r.viewer.report(&r.p.shared)
	r.worker.Yield()
	c.link.Flush()
	block()
}

// disconnect serves no more requests of the client.
func (r *Reader) disconnect(c *Client, why string) {
	r.Propose()
	r.viewer.close()
	c.gone = true
	c.link.Hangup(why)
}

// dispatch serves one request.
func (r *Reader) dispatch(c *Client, q *call) {
	authenticates := q.row.kind == kindAuth || q.row.kind == kindSASL
	if r.p.opt.Keeper && !authenticates {
		c.extend(q)
	}
	if c.keeperForm && !r.refuseOversize(c, q) {
		return
	}
	if authenticates {
		r.authenticate(c, q)
		return
	}
	kind := q.row.kind
	if !r.admit(c, q) {
		return
	}
	if q.op == proto.OpCloseSession && c.session.Local() {
		if r.Propose(); c.session.Local() { // unless a write before it has upgraded the session
			q.row, kind = leaveSession, kindLeave
		}
	}
	switch {
	case q.refusal != proto.OK:
	case c.readOnly && (kind == kindWrite || kind == kindSync):
		q.refusal = proto.ErrNotReadOnly
	case kind == kindWrite:
		if q.refusal = r.gather(c, q); q.refusal == proto.OK {
			return
		}
	case kind == kindSync && r.p.ensemble:
		if q.refusal = r.sync(c, q); q.refusal == proto.OK {
			return
		}
	case q.row.batched() && q.batch == nil: // admit has closed the view
		q.refusal = q.decodeMembers(r.p.opt.MaxRecord)
	case kind == kindPing:
		q.xid = proto.XidPing
	}
	r.read(c, q)
	if b := q.batch; b != nil && b.c != nil {
		r.wait(c, func() { b.stream(q) })
	}
	c.gone = c.gone || kind == kindUnknown || kind == kindLeave
}

func (r *Reader) authenticate(c *Client, q *call) {
	r.viewer.close()
	if d := c.authDelay(); d > 0 {
		if r.wait(c, func() { c.sleep(d) }); c.gone {
			return
		}
	}
	var ok bool
	var why string
	switch {
	case q.row.kind == kindSASL: // Kerberos may read its keytab
		r.wait(c, func() { ok, why = c.sasl(q) })
	case c.srv.opt.ACL.MayBlock():
		r.wait(c, func() { ok, why = c.auth(q) })
	default:
		ok, why = c.auth(q)
	}
	if !ok {
		r.disconnect(c, why)
		return
	}
	r.p.limiter.Identify(&c.limited, c.IDs())
}

// admit checks that the client may still ask, and touches its session. It reports false if it
// has disconnected the client.
func (r *Reader) admit(c *Client, q *call) bool {
	p, o := r.p, &r.p.opt
	if o.EnforceAuth != 0 && !o.ACL.Enforced(q.ids) {
		c.send(q, 0, o.EnforceAuth, nil, p.now())
		r.disconnect(c, "did not authenticate with a required scheme")
		return false
	}
	if m := c.limited.Match(); m != nil && !r.applyRules(c, q, m) {
		return false
	}
	if !c.admitted.Load() { // a store costs more than a load
		c.admitted.Store(true)
	}
	if c.revoked.Load() || q.row.kind == kindPing && c.session.Closing() {
		r.disconnect(c, "")
		return false
	}
	c.touch(q.received)
	if c.lapsed(c.session, q.received) {
		r.disconnect(c, whyLapsed)
		return false
	}
	if q.row.slow(q.body) {
		r.viewer.close()
		r.worker.Yield()
	}
	return r.limit(c, q, &p.terms.Load().Limits)
}

// gather decodes a write and keeps it for Propose. It returns an error if it does not.
func (r *Reader) gather(c *Client, q *call) proto.Code {
	p, w := r.p, newWrite(q, c.session.ID())
	if code := w.decode(&p.opt); code != proto.OK {
		return code
	}
	if w.write.Keeper && !c.rely() { // the offer has ended just now
		return proto.ErrUnimplemented
	}
	if w.client, w.large = c, p.terms.Load().largeSize(q); w.large > 0 {
		p.largeBytes.Add(int64(w.large))
	}
	most, again := p.terms.Load().WritingMax, c.wroteMuch
	c.wroteMuch = most > 0 && w.size() > most
	if again && (c.wroteMuch || c.queued.Load() > 0) {
		r.letOthersPass(c)
	} else {
		r.waitForQueue(c)
	}
	r.writes, r.bytes = append(r.writes, w), r.bytes+w.size()
	c.gone = c.gone || q.op == proto.OpCloseSession
	if c.gone || len(r.writes) >= batchWrites || r.bytes > batchBytes {
		r.Propose()
	}
	return proto.OK
}

// waitForQueue waits until the client's queue has room for a write or a sync. The next
// write of any other client is behind its bytes in the log. Its reads count too, because
// a write that the role refuses becomes one.
func (r *Reader) waitForQueue(c *Client) {
	most := int64(r.p.terms.Load().WritingMax)
	full := func() bool { return most > 0 && c.writeBytes.Load() > most || c.reads.Load() > readsQueued }
	if full() {
		r.wait(c, func() { c.waitWhile(full) })
	}
}

// longestGap bounds the time that letOthersPass leaves to other clients.
const longestGap = 50 * time.Millisecond

// letOthersPass is waitForQueue for a write right behind a large one. It also waits until the writes in
// flight are applied, since nothing can be while a large one is prepared. If other clients have written
// lately, it then leaves them as much time as it has waited for its queue. Otherwise a client that
// sends one write after the other would get only one for each large one.
func (r *Reader) letOthersPass(c *Client) {
	p, began := r.p, r.p.now()
	r.waitForQueue(c)
	gap := min(p.now()-began, longestGap)
	r.wait(c, func() {
		c.blocked.Store(true)
		p.outstanding.waitTurn(p.stopped.Load)
		c.blocked.Store(false)
		if c.overtaken.Swap(false) && gap > 0 {
			c.sleep(gap)
		}
	})
}

// sync submits a sync, which is pending like a write until the leader has answered. It
// returns an error if it does not.
func (r *Reader) sync(c *Client, q *call) proto.Code {
	d := jute.AliasDecoder(q.body)
	d.Limit(r.p.opt.MaxRecord)
	if new(proto.Path).Fields(&d); d.Err() != nil {
		return proto.ErrMarshalling
	}
	r.waitForQueue(c)
	s := newRead(q)
	s.client, s.pending = c, true
	r.writes = append(r.writes, s)
	r.Propose()
	return proto.OK
}

// overtakeAfter returns how long a write must have waited before a ping is answered ahead of it.
// That is longer than a slow flush, and shorter than the time between two pings.
func (c *Client) overtakeAfter() time.Duration { return max(time.Second, c.timeout()/10) }

// read answers a request that needs no transaction: now if its session has nothing
// pending, and otherwise in its turn.
func (r *Reader) read(c *Client, q *call) {
	r.Propose()
	switch paused := r.p.paused.Load(); {
	case c.gone:
	case !paused && c.queued.Load() == 0:
		r.answerNow(c, q)
	case q.row.kind == kindPing && (paused || c.stuck(q.received-c.overtakeAfter())):
		// Clients know this reply by its xid, so it may overtake others. Without it they would
		// give the server up. It takes no view, because the tree may be loading.
		c.send(q, proto.Zxid(r.p.applied.Load()), proto.OK, nil, r.p.now())
	default:
		most := readsQueued
		if r.heavy(c, q) {
			most = 0 // so that the applier never meets it before a write
		}
		r.viewer.close()
		r.p.measureQueue(c)
		q.submitted = r.p.now()
		if c.enqueue(newRead(q)) > most {
			r.wait(c, func() { c.waitWhile(func() bool { return int(c.reads.Load()) > most }) })
		}
	}
}

// heavy reports whether a read may take long, or much memory.
func (r *Reader) heavy(c *Client, q *call) bool {
	path := firstPath(q.body)
	if path == nil || q.row.paths != lookedUp || r.p.loading.Load() {
		return q.row.slow(q.body)
	}
	v := r.viewer.enter(c)
	n := v.Find(string(path))
	return q.row.slow(q.body) || n != 0 && (v.NumChildren(n) > query.LongList || v.DataLen(n) > reply.Small)
}

// answerNow calls answer, and does the waiting and the long work that it asks for.
func (r *Reader) answerNow(c *Client, q *call) {
	for rest := (leftover{}); ; {
		if c.answer(&r.viewer, q, &rest); rest.build != nil {
			r.viewer.close()
			r.worker.Yield()
		}
		if rest.finish(c); rest.needs == 0 {
			return
		}
		if r.viewer.close(); r.p.budget.TryReserve(rest.needs) {
			rest = leftover{reserved: rest.needs}
		} else if r.wait(c, func() { rest.reserve(c) }); rest.reserved == 0 {
			r.disconnect(c, "")
			return
		}
	}
}
