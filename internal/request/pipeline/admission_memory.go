// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"fmt"
	"sync/atomic"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/request/limiter"
)

// FreeInput is the number of bytes of a request that a connection may always buffer, so that pings and deletes never
// wait for memory. A throttled connection may also read ahead by this much.
const FreeInput = 1 << 10

// inputBudget bounds the memory of requests, from their first byte until their response
// (docs/operate/sizing.md#requests-and-responses). It delays requests, and never rejects them. Any goroutine may use
// it.
//
// The budget is divided into equal shares. Normally requests are just counted in the common share. While that is full,
// connections are read FreeInput bytes at a time, and a longer frame stays in its socket until it gets a claim on one
// of the other shares. Each kind of frame has its own share, so a flood of one kind does not delay the others.
type inputBudget struct {
	share  atomic.Int64 // bytes in each share
	common atomic.Int64 // bytes used by frames and writes that have no claim, and by waiting readers

	short limiter.Budget // frames up to shortFrame, and deletes
	long  limiter.Budget // other frames, except that each rate limit has its own budget
	ahead atomic.Int64   // bytes that throttled connections have read ahead

	keeperReads limiter.Budget // Keeper's multiReads above Options.MaxRequest; in addition to the shares
}

const (
	inputShares = 5 // common, short, long, ahead, and one for all rate limits
	shortFrame  = 128 << 10

	// frameCost is the number of copies of a write in memory: the frame, the queued request and the transaction.
	frameCost = 3

	// waiterCost is the memory of a waiting worker in bytes: its goroutine and its read buffer. A reader that reads
	// FreeInput bytes at a time uses less, but is charged the same, so that reads stay small while many readers wait.
	waiterCost = 26 << 10

	maxReadAhead = 8 << 20 // bytes per client; every poll scans all of them

)

// clientInput is one client's part of the inputBudget.
type clientInput struct {
	frame atomic.Pointer[limiter.Claim] // claim of the current frame; a write takes it over
	dueBy atomic.Int64                  // deadline for more of the frame; see SetAwaitingFrame
	ahead atomic.Int64                  // its part of inputBudget.ahead

	partial atomic.Int64 // see SetPartialBytes
}

// sizeInput makes the request budget as large as the guaranteed part of the response budget.
func (s *shared) sizeInput() { s.admission.input.share.Store(s.budget.MinCapacity() / inputShares) }

// InputBytes returns the memory that requests use, excluding the budgets of rate limits. It is 0 on an idle server.
func (p *Pipeline) InputBytes() int64 {
	in := &p.admission.input
	return in.common.Load() + in.ahead.Load() + in.short.Used() + in.long.Used() + in.keeperReads.Used()
}

// InputIsTight reports whether the common share is full.
func (c *Client) InputIsTight() bool {
	input := &c.srv.admission.input
	return input.common.Load() > input.share.Load()
}

// SetPartialBytes records that the connection buffers n bytes of a frame that has no claim. The client's reader calls
// it.
func (c *Client) SetPartialBytes(n int) {
	partial := &c.admission.input.partial
	bytes := int64(n - n%FreeInput) // round down, so that short requests do not touch the shared counter
	if bytes != partial.Load() {
		c.srv.admission.input.common.Add(bytes - partial.Swap(bytes))
	}
}

// commonCost returns the bytes that a write in flight uses of the common share. Short writes are free, because the
// limit on requests in flight already bounds their memory.
func (r *queuedRequest) commonCost() int64 {
	if r.claim != nil || len(r.body) < FreeInput {
		return 0
	}
	return frameCost * int64(len(r.body))
}

// claimFrame chooses the budget for a frame of n bytes that begins with start, and returns an unfilled claim on it. It
// returns nil if the frame is too long for this client.
func (c *Client) claimFrame(start []byte, n int) *limiter.Claim {
	srv, input := c.srv, &c.srv.admission.input
	if n > srv.opt.MaxRequest {
		if !c.reader.isClickHouse || n > srv.opt.MaxBatch {
			c.RecordRefusal(usage.Oversized, fmt.Sprintf("%d bytes, limit %d", n, srv.opt.MaxRequest))
			return nil
		}
		return input.keeperReads.Claim(int64(n), keeperReadShares*int64(srv.opt.MaxBatch))
	}
	op := opOf(start)
	req := request{op: op, operation: lookupKeeper(op), body: start[headerLen:]}
	cost, share := frameCost*int64(n), input.share.Load()
	// A frame that a rate limit will delay uses the budget of that limit. The limits divide one share equally.
	ruleBudget, ruleCount := req.newTicket(c.admission.rules.Match(), srv.opt.MaxRecord).Budget()
	switch {
	case ruleBudget != nil:
		return ruleBudget.Claim(cost, share/int64(ruleCount))
	case n <= shortFrame || req.onlyDeletes(srv.opt.MaxRecord):
		return input.short.Claim(cost, share)
	}
	return input.long.Claim(cost, share)
}

// A frameClaim is a frame's request for memory. It joins the waiting line only while senderWaits reports that the
// client is blocked on the server; otherwise it takes only spare memory. If stalled senders could join the line, each
// in turn would hold the memory for maxSilence.
type frameClaim struct {
	*limiter.Claim
	senderWaits func() bool
}

func (f frameClaim) Pass(now time.Duration) (wait time.Duration) {
	if f.senderWaits() {
		return f.Claim.Pass(now)
	}
	return f.PassIfSpare()
}

// maxSilence is how long a client may send nothing while others wait for its memory. A congested link can pause for
// seconds, but client libraries ping at least this often.
func (c *Client) maxSilence() time.Duration { return c.timeout() / 3 }

// SetAwaitingFrame records whether the reader is idle, waiting for more of a frame whose memory is granted. Only idle
// time counts against the sender, because an overloaded server can take seconds to process what it has received.
func (c *Client) SetAwaitingFrame(idle bool) {
	var due time.Duration
	if idle {
		due = c.srv.now() + c.maxSilence()
	}
	c.admission.input.dueBy.Store(int64(due))
}

func (in *clientInput) isOverdue(now int64) bool {
	due := in.dueBy.Load()
	return due != 0 && due < now
}

// takeFrame removes and returns the claim of the current frame, or nil. The caller must cancel it eventually.
func (in *clientInput) takeFrame() *limiter.Claim {
	if in.frame.Load() == nil { // a swap costs more than a load
		return nil
	}
	return in.frame.Swap(nil)
}

func (in *clientInput) releaseFrame() {
	claim := in.takeFrame()
	if claim != nil {
		claim.Cancel()
	}
}

// SetReadAhead records that the connection has read ahead n bytes, and returns how many more it may read. The client's
// reader calls it.
func (c *Client) SetReadAhead(n int) (room int) {
	input := &c.srv.admission.input
	mine := int64(n)
	all := input.ahead.Add(mine - c.admission.input.ahead.Swap(mine))
	share := input.share.Load()
	// Stay within the share, and leave at least half of it to other clients.
	allowed := min(share-all, share/2-mine, maxReadAhead-mine)
	return int(max(allowed, FreeInput-mine, 0))
}

// disconnectStalledSenders disconnects the clients that hold memory for which w waits, but do not send their frames.
func (s *shared) disconnectStalledSenders(w waiter) {
	claim, ok := w.(frameClaim)
	if !ok || !claim.SweepIsDue(s.now(), sweepPeriod) {
		return
	}
	now := int64(s.now())
	var overdue []*Client
	s.clients.each(func(c *Client) {
		frame := c.admission.input.frame.Load()
		if c.admission.input.isOverdue(now) && frame != nil && frame.Competes(claim.Claim) {
			overdue = append(overdue, c)
		}
	})
	for _, c := range overdue {
		if !c.link.Socket().Unread && c.admission.input.isOverdue(now) { // its reader may have run meanwhile
			c.link.Hangup("does not send the rest of its request, and others wait for the memory")
		}
	}
}
