// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"fmt"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/request/limiter"
	"paddock/proto"
)

// A request passes these gates, in this order. They are the only places where a Reader waits, and
// TestReaderWaitsOnlyAtGates keeps it so. A gate that reports false has disconnected the client.
//
//	gate               for                waits for, or checks
//
//	Before the request is decoded, in package conn and in Serve:
//	ReserveFrame       a long frame       the memory for it, while that is tight (input.go)
//	awaitReading       all                its client to read earlier replies
//
//	In admit:
//	checkSize          ClickHouse         that only a batch is longer than jute.maxbuffer
//	authenticate       auth and sasl      the delay after failed logins, and the login; they end here
//	checkIdentity      all                that the client has a required identity
//	passRules          a rule's clients   a place, and the rates of the keys limit.NAME
//	checkSession       all                that the session and its lease last; it renews the session
//	passLimits         all                fewer requests in flight: Apache's throttles
//
//	In dispatch, for a write or a sync:
//	awaitTurnToWrite   a write            other clients' writes, after a large one of its own
//	awaitQueueRoom     both               its client's earlier writes
//
//	In dispatch, for a read:
//	awaitQueuedReads   behind a write     that write, if too many reads are behind it
//	reserveReply       a large reply      the memory for it
//	streamBatch        Keeper's reads     its client to read the parts

// wait calls block, and makes sure that nothing else waits meanwhile. It is the Reader's only
// way to wait: any other could hold the tree's lock, or the connections of a round.
func (r *Reader) wait(c *Client, block func()) {
	r.Propose()
	r.viewer.close()
	r.viewer.report(&r.p.shared)
	r.worker.Yield()
	c.link.Flush()
	common := &r.p.admission.input.common
	common.Add(waiterCost)
	block()
	common.Add(-waiterCost)
}

// ReserveFrame is called for a frame of n bytes while InputIsTight, once FreeInput or more of it are kept, which are
// start. For a frame above Options.MaxRequest it is always called, and at once. It waits for the memory, and reports
// whether the client may send the frame. The next call of Serve must begin with that frame.
func (r *Reader) ReserveFrame(c *Client, start []byte, n int, senderWaits func() bool) bool {
	claim := c.claimFrame(start, n)
	if claim == nil {
		return false
	}
	if c.out.Crowded() { // or it would wait in Serve, with the memory
		r.awaitReading(c)
	}
	c.admission.input.frame.Store(claim)
	w := frameClaim{claim, senderWaits}
	wait := w.Pass(r.p.now())
	if wait == 0 {
		return true
	}
	r.p.counts.MemoryWaits.Add(1)
	return r.hold(c, w)
}

// awaitReading waits until the client's reply queue is no longer crowded.
func (r *Reader) awaitReading(c *Client) { r.wait(c, c.out.WaitRoom) }

// admit reports whether a request is to be dispatched.
func (r *Reader) admit(c *Client, q *call) bool {
	authenticates := q.row.kind == kindAuth || q.row.kind == kindSASL
	if r.p.opt.Keeper && !authenticates {
		c.extend(q)
	}
	if c.reader.keeperForm && !r.checkSize(c, q) {
		return false
	}
	if authenticates {
		r.authenticate(c, q)
		return false
	}
	if r.p.opt.EnforceAuth != 0 && !r.checkIdentity(c, q) {
		return false
	}
	match := c.admission.rules.Match()
	if match != nil && !r.passRules(c, q, match) {
		return false
	}
	return r.checkSession(c, q) && r.passLimits(c, q)
}

// authenticate serves an auth or a sasl packet.
func (r *Reader) authenticate(c *Client, q *call) {
	r.viewer.close()
	delay := c.authDelay()
	if delay > 0 {
		r.wait(c, func() { c.sleep(delay) })
	}
	if c.reader.gone {
		return
	}
	var ok bool
	var why string
	switch {
	case q.row.kind == kindSASL: // Kerberos may read its keytab
		r.wait(c, func() { ok, why = c.sasl(q) })
	case r.p.opt.ACL.MayBlock():
		r.wait(c, func() { ok, why = c.auth(q) })
	default:
		ok, why = c.auth(q)
	}
	if !ok {
		r.disconnect(c, why)
		return
	}
	r.p.admission.rules.Identify(&c.admission.rules, c.IDs())
}

func (r *Reader) checkIdentity(c *Client, q *call) bool {
	if r.p.opt.ACL.Enforced(q.ids) {
		return true
	}
	c.RecordRefusal(usage.FailedLogin, "no credentials for a required scheme")
	c.send(q, 0, r.p.opt.EnforceAuth, nil, r.p.now())
	r.disconnect(c, "did not authenticate with a required scheme")
	return false
}

func (r *Reader) passRules(c *Client, q *call, m *limiter.Match) bool {
	if q.op == proto.OpCloseSession || c.revoked.Load() {
		return true
	}
	if m.Refusal.Refuses() { // only now, since an authentication may have shown the super user
		r.Propose()
		c.evict(m.Refusal)
		r.disconnect(c, "")
		return false
	}
	if q.row.slow(q.body) {
		r.yield()
	}
	if q.row == keeperMultiRead {
		q.decodeMembers(r.p.opt.MaxRecord) // for its paths; dispatch reports an error
	}
	q.ticket = q.newTicket(m, r.p.opt.MaxRecord)
	if q.ticket == nil {
		return true
	}
	q.ticket.WaitedBehind(c.waitedBehind(q))
	if !r.hold(c, q.ticket) {
		return false
	}
	if q.ticket.Waited() > 0 {
		// The request counts as received only now. The wait is not the server's latency, and a
		// check of the lease at the earlier time could answer for a session that has expired.
		q.received = r.p.now()
	}
	return true
}

// A waiter is a limiter.Ticket or a frameClaim.
type waiter interface {
	Pass(now time.Duration) (wait time.Duration)
	Wake()
	Woken() <-chan struct{}
	Cancel()
}

// hold waits until w passes. held.go says what happens to the client meanwhile.
func (r *Reader) hold(c *Client, w waiter) bool {
	p, h := r.p, &c.reader.held
	for {
		if t, ok := w.(*limiter.Ticket); ok && h.closing {
			t.Close()
		}
		began := p.now()
		wait := w.Pass(began)
		if wait == 0 {
			return true
		}
		r.wait(c, func() {
			if c.revoked.Load() || p.stopped.Load() {
				return
			}
			stop := p.opt.Scheduler.AfterFunc(min(wait, c.lookPeriod(w)-h.sinceLook), w.Wake)
			defer stop()
			<-w.Woken()
		})
		h.behind = true
		h.sinceLook += p.now() - began
		if !r.keepHeld(c, w) {
			w.Cancel()
			return false
		}
	}
}

func (r *Reader) checkSession(c *Client, q *call) bool {
	if !c.admission.admitted.Load() { // a store costs more than a load
		c.admission.admitted.Store(true)
	}
	if c.revoked.Load() || (q.row.kind == kindPing && c.session.Closing()) {
		r.disconnect(c, "")
		return false
	}
	if c.reader.held.behind {
		justHeard := c.touchIfHeard()
		c.reader.held.behind = !justHeard
	} else {
		c.touch(q.received)
	}
	if c.lapsed(c.session, q.received) {
		r.disconnect(c, whyLapsed)
		return false
	}
	return true
}

// passLimits applies the Limits. It may set the request's refusal.
func (r *Reader) passLimits(c *Client, q *call) bool {
	p := r.p
	l := &p.admission.terms.Load().Limits
	if q.row.slow(q.body) {
		r.yield()
	}
	if q.xid > 0 && c.queue.length.Load() > 0 && p.admission.outstanding.reached(l.OutstandingMax) {
		r.awaitFewer(c, l.OutstandingMax)
	}
	if l.ThrottleMax > 0 && !r.passThrottle(c, q, l) {
		return false
	}
	if !p.admission.largeFits(l, q) {
		p.counts.LargeRejected.Add(1)
		const why = "large request of %d bytes while others are in flight (largeRequestMaxBytes)"
		r.disconnect(c, fmt.Sprintf(why, l.largeSize(q)))
		return false
	}
	if l.mayThrottle(q) && p.now()-q.received > l.ThrottledOpWait {
		p.counts.Throttled.Add(1)
		q.refusal = proto.ErrThrottled
	}
	return true
}

func (r *Reader) passThrottle(c *Client, q *call, l *Limits) bool {
	p := r.p
	r.Propose() // so that the gathered writes count
	if !p.admission.outstanding.reached(l.ThrottleMax) {
		return true
	}
	meters := &p.opt.Meters.Clients
	meters.ThrottleWaits.Add(1)
	r.awaitFewer(c, l.ThrottleMax)
	waited := p.now() - q.received
	meters.ThrottleTime.Took(waited)
	late := l.ThrottleLate && waited.Milliseconds() > int64(c.timeoutMs)
	stale := l.ThrottleStale && !c.link.Alive()
	if late || stale {
		meters.StaleRequests.Add(1)
		r.disconnect(c, "dropped a stale request that was throttled for too long")
		return false
	}
	return true
}

// awaitFewer waits until fewer than limit requests are in flight.
func (r *Reader) awaitFewer(c *Client, limit int) {
	r.wait(c, func() {
		c.admission.blocked.Store(true)
		r.p.admission.outstanding.waitBelow(limit, func() bool { return r.p.stopped.Load() || c.revoked.Load() })
		c.admission.blocked.Store(false)
	})
}

func (r *Reader) awaitTurnToWrite(c *Client, w *request) {
	most := r.p.admission.terms.Load().WritingMax
	afterLarge := c.reader.wroteMuch
	c.reader.wroteMuch = most > 0 && w.size() > most
	if afterLarge && (c.reader.wroteMuch || c.queue.length.Load() > 0) {
		r.letOthersPass(c)
	} else {
		r.awaitQueueRoom(c)
	}
}

// longestGap bounds the time that letOthersPass leaves to other clients.
const longestGap = 50 * time.Millisecond

// letOthersPass is awaitQueueRoom for a write right behind a large one. It also waits until the writes in
// flight are applied, since nothing can be while a large one is prepared. If other clients have written
// lately, it then leaves them as much time as it has waited for its queue. Otherwise a client that
// sends one write after the other would get only one for each large one.
func (r *Reader) letOthersPass(c *Client) {
	p := r.p
	began := p.now()
	r.awaitQueueRoom(c)
	gap := min(p.now()-began, longestGap)
	r.wait(c, func() {
		c.admission.blocked.Store(true)
		p.admission.outstanding.waitTurn(p.stopped.Load)
		c.admission.blocked.Store(false)
		overtaken := c.admission.overtaken.Swap(false)
		if overtaken && gap > 0 {
			c.sleep(gap)
		}
	})
}

// awaitQueueRoom waits until the client's queue has room for a write or a sync.
func (r *Reader) awaitQueueRoom(c *Client) {
	most := int64(r.p.admission.terms.Load().WritingMax)
	if c.queue.full(most) {
		r.wait(c, func() { c.waitWhile(func() bool { return c.queue.full(most) }) })
	}
}

// awaitQueuedReads waits until the client's queue has at most so many reads.
func (r *Reader) awaitQueuedReads(c *Client, most int) {
	r.wait(c, func() { c.waitWhile(func() bool { return int(c.queue.reads.Load()) > most }) })
}

// reserveReply reserves the memory that a reply needs.
func (r *Reader) reserveReply(c *Client, rest *leftover) bool {
	r.viewer.close()
	if r.p.budget.TryReserve(rest.needs) {
		*rest = leftover{reserved: rest.needs}
		return true
	}
	r.wait(c, func() { rest.reserve(c) })
	c.reader.held.behind = true
	if rest.reserved == 0 {
		r.disconnect(c, "")
		return false
	}
	return true
}

// streamBatch sends the reply to one of Keeper's reads that has begun.
func (r *Reader) streamBatch(c *Client, q *call) { r.wait(c, func() { q.batch.stream(q) }) }
