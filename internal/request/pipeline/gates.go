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
//	ReserveFrame       a long frame       the memory for it, while that is tight (admission_memory.go)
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
//	reserveResponse       a large reply      the memory for it
//	streamKeeperRead        Keeper's reads     its client to read the parts

// wait calls block, and makes sure that nothing else waits meanwhile. It is the Reader's only
// way to wait: any other could hold the tree's lock, or the connections of a round.
func (rd *Reader) wait(c *Client, block func()) {
	rd.SubmitWrites()
	rd.viewer.close()
	rd.viewer.report(&rd.p.shared)
	rd.worker.Yield()
	c.link.Flush()
	common := &rd.p.admission.input.common
	common.Add(waiterCost)
	block()
	common.Add(-waiterCost)
}

// ReserveFrame is called for a frame of n bytes while InputIsTight, once FreeInput or more of it are kept, which are
// start. For a frame above Options.MaxRequest it is always called, and at once. It waits for the memory, and reports
// whether the client may send the frame. The next call of Serve must begin with that frame.
func (rd *Reader) ReserveFrame(c *Client, start []byte, n int, senderWaits func() bool) bool {
	claim := c.claimFrame(start, n)
	if claim == nil {
		return false
	}
	if c.out.Crowded() { // or it would wait in Serve, with the memory
		rd.awaitReading(c)
	}
	c.admission.input.frame.Store(claim)
	w := frameClaim{claim, senderWaits}
	wait := w.Pass(rd.p.now())
	if wait == 0 {
		return true
	}
	rd.p.counts.MemoryWaits.Add(1)
	return rd.throttle(c, w)
}

// awaitReading waits until the client's reply queue is no longer crowded.
func (rd *Reader) awaitReading(c *Client) { rd.wait(c, c.out.WaitRoom) }

// admit reports whether a request is to be dispatched.
func (rd *Reader) admit(c *Client, req *request) bool {
	authenticates := req.operation.kind == kindAuth || req.operation.kind == kindSASL
	if rd.p.opt.Keeper && !authenticates {
		c.selectKeeperOp(req)
	}
	if c.reader.keeperForm && !rd.checkSize(c, req) {
		return false
	}
	if authenticates {
		rd.authenticate(c, req)
		return false
	}
	if rd.p.opt.EnforceAuth != 0 && !rd.checkIdentity(c, req) {
		return false
	}
	match := c.admission.rules.Match()
	if match != nil && !rd.passRules(c, req, match) {
		return false
	}
	return rd.checkSession(c, req) && rd.passLimits(c, req)
}

// authenticate serves an auth or a sasl packet.
func (rd *Reader) authenticate(c *Client, req *request) {
	rd.viewer.close()
	delay := c.authDelay()
	if delay > 0 {
		rd.wait(c, func() { c.sleep(delay) })
	}
	if c.reader.gone {
		return
	}
	var ok bool
	var why string
	switch {
	case req.operation.kind == kindSASL: // Kerberos may read its keytab
		rd.wait(c, func() { ok, why = c.sasl(req) })
	case rd.p.opt.ACL.MayBlock():
		rd.wait(c, func() { ok, why = c.auth(req) })
	default:
		ok, why = c.auth(req)
	}
	if !ok {
		rd.disconnect(c, why)
		return
	}
	rd.p.admission.rules.Identify(&c.admission.rules, c.IDs())
}

func (rd *Reader) checkIdentity(c *Client, req *request) bool {
	if rd.p.opt.ACL.Enforced(req.ids) {
		return true
	}
	c.RecordRefusal(usage.FailedLogin, "no credentials for a required scheme")
	c.send(req, 0, rd.p.opt.EnforceAuth, nil, rd.p.now())
	rd.disconnect(c, "did not authenticate with a required scheme")
	return false
}

func (rd *Reader) passRules(c *Client, req *request, m *limiter.Match) bool {
	if req.op == proto.OpCloseSession || c.revoked.Load() {
		return true
	}
	if m.Refusal.Refuses() { // only now, since an authentication may have shown the super user
		rd.SubmitWrites()
		c.evict(m.Refusal)
		rd.disconnect(c, "")
		return false
	}
	if req.operation.slow(req.body) {
		rd.yield()
	}
	if req.operation == keeperMultiRead {
		req.decodeMembers(rd.p.opt.MaxRecord) // for its paths; dispatch reports an error
	}
	req.ticket = req.newTicket(m, rd.p.opt.MaxRecord)
	if req.ticket == nil {
		return true
	}
	req.ticket.WaitedBehind(c.waitedBehind(req))
	if !rd.throttle(c, req.ticket) {
		return false
	}
	if req.ticket.Waited() > 0 {
		// The request counts as received only now. The wait is not the server's latency, and a
		// check of the lease at the earlier time could answer for a session that has expired.
		req.received = rd.p.now()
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

// throttle waits until w passes. keepalive.go says what happens to the client meanwhile.
func (rd *Reader) throttle(c *Client, w waiter) bool {
	p, ka := rd.p, &c.reader.keepalive
	for {
		if t, ok := w.(*limiter.Ticket); ok && ka.closing {
			t.Close()
		}
		began := p.now()
		wait := w.Pass(began)
		if wait == 0 {
			return true
		}
		rd.wait(c, func() {
			if c.revoked.Load() || p.stopped.Load() {
				return
			}
			stop := p.opt.Scheduler.AfterFunc(min(wait, c.pollPeriod(w)-ka.sincePoll), w.Wake)
			defer stop()
			<-w.Woken()
		})
		ka.backlogged = true
		ka.sincePoll += p.now() - began
		if !rd.tendThrottled(c, w) {
			w.Cancel()
			return false
		}
	}
}

func (rd *Reader) checkSession(c *Client, req *request) bool {
	if !c.admission.admitted.Load() { // a store costs more than a load
		c.admission.admitted.Store(true)
	}
	if c.revoked.Load() || (req.operation.kind == kindPing && c.session.Closing()) {
		rd.disconnect(c, "")
		return false
	}
	if c.reader.keepalive.backlogged {
		justHeard := c.touchIfHeard()
		c.reader.keepalive.backlogged = !justHeard
	} else {
		c.touch(req.received)
	}
	if c.leaseExpired(c.session, req.received) {
		rd.disconnect(c, whyLeaseExpired)
		return false
	}
	return true
}

// passLimits applies the Limits. It may set the request's refusal.
func (rd *Reader) passLimits(c *Client, req *request) bool {
	p := rd.p
	l := &p.admission.limits.Load().Limits
	if req.operation.slow(req.body) {
		rd.yield()
	}
	if req.xid > 0 && c.queue.length.Load() > 0 && p.admission.outstanding.reached(l.OutstandingMax) {
		rd.awaitFewer(c, l.OutstandingMax)
	}
	if l.ThrottleMax > 0 && !rd.passThrottle(c, req, l) {
		return false
	}
	if !p.admission.largeFits(l, req) {
		p.counts.LargeRejected.Add(1)
		const why = "large request of %d bytes while others are in flight (largeRequestMaxBytes)"
		rd.disconnect(c, fmt.Sprintf(why, l.largeSize(req)))
		return false
	}
	if l.mayThrottle(req) && p.now()-req.received > l.ThrottledOpWait {
		p.counts.Throttled.Add(1)
		req.refusal = proto.ErrThrottled
	}
	return true
}

func (rd *Reader) passThrottle(c *Client, req *request, l *Limits) bool {
	p := rd.p
	rd.SubmitWrites() // so that the gathered writes count
	if !p.admission.outstanding.reached(l.ThrottleMax) {
		return true
	}
	meters := &p.opt.Meters.Clients
	meters.ThrottleWaits.Add(1)
	rd.awaitFewer(c, l.ThrottleMax)
	waited := p.now() - req.received
	meters.ThrottleTime.Took(waited)
	late := l.ThrottleLate && waited.Milliseconds() > int64(c.timeoutMs)
	stale := l.ThrottleStale && !c.link.Alive()
	if late || stale {
		meters.StaleRequests.Add(1)
		rd.disconnect(c, "dropped a stale request that was throttled for too long")
		return false
	}
	return true
}

// awaitFewer waits until fewer than limit requests are in flight.
func (rd *Reader) awaitFewer(c *Client, limit int) {
	rd.wait(c, func() {
		c.admission.blocked.Store(true)
		rd.p.admission.outstanding.waitBelow(limit, func() bool { return rd.p.stopped.Load() || c.revoked.Load() })
		c.admission.blocked.Store(false)
	})
}

func (rd *Reader) awaitTurnToWrite(c *Client, r *queuedRequest) {
	limit := rd.p.admission.limits.Load().WritingMax
	afterLarge := c.reader.wroteLarge
	c.reader.wroteLarge = limit > 0 && r.size() > limit
	if afterLarge && (c.reader.wroteLarge || c.queue.length.Load() > 0) {
		rd.letOthersPass(c)
	} else {
		rd.awaitQueueRoom(c)
	}
}

// longestGap bounds the time that letOthersPass leaves to other clients.
const longestGap = 50 * time.Millisecond

// letOthersPass is awaitQueueRoom for a write right behind a large one. It also waits until the writes in
// flight are applied, since nothing can be while a large one is prepared. If other clients have written
// lately, it then leaves them as much time as it has waited for its queue. Otherwise a client that
// sends one write after the other would get only one for each large one.
func (rd *Reader) letOthersPass(c *Client) {
	p := rd.p
	began := p.now()
	rd.awaitQueueRoom(c)
	gap := min(p.now()-began, longestGap)
	rd.wait(c, func() {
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
func (rd *Reader) awaitQueueRoom(c *Client) {
	limit := int64(rd.p.admission.limits.Load().WritingMax)
	if c.queue.full(limit) {
		rd.wait(c, func() { c.waitWhile(func() bool { return c.queue.full(limit) }) })
	}
}

// awaitQueuedReads waits until the client's queue has at most so many reads.
func (rd *Reader) awaitQueuedReads(c *Client, limit int) {
	rd.wait(c, func() { c.waitWhile(func() bool { return int(c.queue.reads.Load()) > limit }) })
}

// reserveResponse reserves the memory that a reply needs.
func (rd *Reader) reserveResponse(c *Client, work *deferredWork) bool {
	rd.viewer.close()
	if rd.p.budget.TryReserve(work.needs) {
		*work = deferredWork{reserved: work.needs}
		return true
	}
	rd.wait(c, func() { work.reserve(c) })
	c.reader.keepalive.backlogged = true
	if work.reserved == 0 {
		rd.disconnect(c, "")
		return false
	}
	return true
}

// streamKeeperRead sends the reply to one of Keeper's reads that has begun.
func (rd *Reader) streamKeeperRead(c *Client, req *request) {
	rd.wait(c, func() { req.keeperRead.stream(req) })
}
