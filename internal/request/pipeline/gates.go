// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"fmt"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/request/limiter"
	"paddock/proto"
)

// A gate is a check that can delay or reject a request. A request passes the gates below, in this order. They are the
// only places where a Reader waits, and TestReaderWaitsOnlyAtGates checks that against this table. If a gate reports
// false, the connection ends: the gate has disconnected the client or, for ReserveFrame, package conn does.
//
//	gate               applies to           waits for, or checks
//
//	Before the request is decoded, in package conn and in Serve:
//	ReserveFrame       a long frame         memory for the frame, if that is scarce (admission_memory.go)
//	awaitReading       all                  the client to read earlier responses
//
//	In admit:
//	checkSize          ClickHouse           that only a multiRead exceeds jute.maxbuffer
//	authenticate       auth and sasl        the delay after failed logins, then the login; these end here
//	checkIdentity      all                  that the client has a required identity
//	passRateLimits     limited clients      the connection and rate limits of the limit.NAME settings
//	checkSession       all                  that the session and its lease are valid; it renews the session
//	passLoadLimits     all                  fewer requests in flight (Apache ZooKeeper's throttles)
//
//	In dispatch, for a write or a sync:
//	awaitTurnToWrite   a write              other clients' writes, if the client's last write was large
//	awaitQueueRoom     both                 the client's earlier requests, if its queue is full
//
//	In dispatch, for a read:
//	awaitQueuedReads   a queued read        the write ahead of it, if too many reads are queued
//	reserveResponse    a large response     memory for the response
//	streamKeeperRead   Keeper's reads       the client to read each part

// wait runs block, after releasing everything that others could be waiting for: the batched writes, the tree's read
// lock and the worker's other connections. A Reader must not block in any other way.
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

// ReserveFrame waits for the memory for a frame of n bytes, and reports whether the client may send it. start holds the
// frame's first bytes. The next call of Serve must begin with this frame.
//
// Package conn calls it at once for a frame above Options.MaxRequest. For other frames it does so only while
// InputIsTight, after buffering FreeInput bytes. senderWaits is explained at frameClaim.
func (rd *Reader) ReserveFrame(c *Client, start []byte, n int, senderWaits func() bool) bool {
	claim := c.claimFrame(start, n)
	if claim == nil {
		return false
	}
	if c.out.Crowded() { // wait now, or Serve would wait while holding the memory
		rd.awaitReading(c)
	}
	c.admission.input.frame.Store(claim)
	w := frameClaim{claim, senderWaits}
	wait := w.Pass(rd.p.now())
	if wait == 0 {
		return true
	}
	rd.p.counts.MemoryWaits.Add(1)
	return rd.waitKeepingAlive(c, w)
}

// awaitReading waits until the client has read enough of its reply queue.
func (rd *Reader) awaitReading(c *Client) { rd.wait(c, c.out.WaitRoom) }

// admit takes a request through the first gates, and reports whether to dispatch it.
func (rd *Reader) admit(c *Client, req *request) bool {
	authenticates := req.operation.kind == kindAuth || req.operation.kind == kindSASL
	if rd.p.opt.Keeper && !authenticates {
		c.selectKeeperOp(req)
	}
	if c.reader.isClickHouse && !rd.checkSize(c, req) {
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
	if match != nil && !rd.passRateLimits(c, req, match) {
		return false
	}
	return rd.checkSession(c, req) && rd.passLoadLimits(c, req)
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

// passRateLimits applies paddock's own limit.NAME settings, which limit single applications. m has those that match the
// client.
func (rd *Reader) passRateLimits(c *Client, req *request, m *limiter.Match) bool {
	if req.op == proto.OpCloseSession || c.revoked.Load() {
		return true
	}
	if m.Refusal.Refuses() { // not checked earlier, because the client might authenticate as the super user
		rd.SubmitWrites()
		c.evict(m.Refusal)
		rd.disconnect(c, "")
		return false
	}
	if req.operation.slow(req.body) {
		rd.yield()
	}
	if req.operation == keeperMultiRead {
		req.decodeKeeperRead(rd.p.opt.MaxRecord) // the limits need its paths; dispatch reports any error
	}
	req.ticket = req.newTicket(m, rd.p.opt.MaxRecord)
	if req.ticket == nil {
		return true
	}
	req.ticket.WaitedBehind(c.waitedBehind(req))
	if !rd.waitKeepingAlive(c, req.ticket) {
		return false
	}
	if req.ticket.Waited() > 0 {
		// Restart the request's clock. The wait is not server latency, and checking the lease at the earlier time could
		// serve an expired session.
		req.received = rd.p.now()
	}
	return true
}

// A waiter is a limiter.Ticket, which waits for a rate limit, or a frameClaim, which waits for memory.
type waiter interface {
	Pass(now time.Duration) (wait time.Duration)
	Wake()
	Woken() <-chan struct{}
	Cancel()
}

// waitKeepingAlive waits until w passes, and keeps the client's connection alive meanwhile (keepalive.go).
func (rd *Reader) waitKeepingAlive(c *Client, w waiter) bool {
	p, ka := rd.p, &c.reader.keepalive
	for {
		if t, ok := w.(*limiter.Ticket); ok && ka.closeQueued {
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

// checkSession renews the client's session, and disconnects the client if the session or its lease has ended.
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

// passLoadLimits applies the Limits, which bound the load of the whole server and come from Apache ZooKeeper. It may
// set req.refusal.
func (rd *Reader) passLoadLimits(c *Client, req *request) bool {
	p := rd.p
	l := &p.admission.limits.Load().Limits
	if req.operation.slow(req.body) {
		rd.yield()
	}
	// OutstandingMax delays only a client that already has a request queued, so an idle client can always send one.
	// Pings and other special requests have negative xids, and are exempt.
	if req.xid > 0 && c.queue.length.Load() > 0 && p.admission.outstanding.reached(l.OutstandingMax) {
		rd.awaitFewer(c, l.OutstandingMax)
	}
	if l.ThrottleMax > 0 && !rd.passThrottleMax(c, req, l) {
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

// passThrottleMax is the part of passLoadLimits that applies Limits.ThrottleMax.
func (rd *Reader) passThrottleMax(c *Client, req *request, l *Limits) bool {
	p := rd.p
	rd.SubmitWrites() // so that the batched writes count as in flight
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

// awaitTurnToWrite keeps a client that sends large writes from starving the others.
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

// longestGap bounds the extra time that letOthersPass gives to other clients.
const longestGap = 50 * time.Millisecond

// letOthersPass is awaitQueueRoom for a write that follows a large one. Without it, a client that sends one small write
// at a time would complete only one for each large write. After waiting for room in the queue, it:
//
//  1. waits for the writes that are in flight now, because preparing the next large one blocks the applier;
//  2. if other clients are writing, sleeps for as long as it waited for room, which gives them an equal share.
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

// awaitQueuedReads waits until at most limit reads are in the client's queue.
func (rd *Reader) awaitQueuedReads(c *Client, limit int) {
	rd.wait(c, func() { c.waitWhile(func() bool { return int(c.queue.ready.Load()) > limit }) })
}

// reserveResponse waits for the memory that a response needs.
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

// streamKeeperRead sends the response to one of Keeper's reads, after keeperRead.begin.
func (rd *Reader) streamKeeperRead(c *Client, req *request) {
	rd.wait(c, func() { req.keeperRead.stream(req) })
}
