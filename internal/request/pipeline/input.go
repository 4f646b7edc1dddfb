// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"sync/atomic"
	"time"

	"paddock/internal/request/limiter"
)

// FreeInput is how many bytes of a request a connection may hold without asking the inputBudget. It may
// read as many ahead of a request that waits.
const FreeInput = 16 << 10

// inputBudget bounds the memory of requests, from their first bytes until they are answered
// (docs/operate/sizing.md#requests). It is as large as the budget for answers. Each kind of input has a
// share of its own, so that a flood of one kind does not hold up the others.
type inputBudget struct {
	short limiter.Budget // frames up to shortFrame, and deletes
	long  limiter.Budget // other frames; those that a rate holds have the budgets of their rules instead
	ahead atomic.Int64   // bytes that the connections of held clients have read ahead

	batches limiter.Budget // Keeper's batches above Options.MaxRequest; it has batchShares of Options.MaxBatch
}

const (
	inputShares = 4 // short, long, all rules together, and ahead
	shortFrame  = 128 << 10

	// frameCost is the memory of a write for each of its bytes: the frame, the request's copy, and the
	// transaction on its way to the log.
	frameCost = 3

	mostAhead = 8 << 20 // bytes for one client; each look goes through all of them

	// While others wait for its memory, a frame must arrive at so many bytes a second, with gaps of
	// stalledAfter at most.
	slowestSender = 64 << 10
)

// clientInput is what one client holds of the inputBudget.
type clientInput struct {
	frame atomic.Pointer[limiter.Claim] // until the frame is served, or its write takes the claim over
	dueBy atomic.Int64                  // when the frame counts as stalled; 0 once it has arrived
	ahead atomic.Int64                  // its part of inputBudget.ahead
}

func (s *shared) inputShare() int64 { return s.budget.Capacity() / inputShares }

// claimFrame returns the claim for a frame of n bytes that begins with start, or nil if the client may not send it.
func (c *Client) claimFrame(start []byte, n int) *limiter.Claim {
	srv, input := c.srv, &c.srv.admission.input
	if n > srv.opt.MaxRequest {
		if !c.reader.keeperForm || n > srv.opt.MaxBatch {
			return nil
		}
		return input.batches.Claim(int64(n), batchShares*int64(srv.opt.MaxBatch))
	}
	op := opOf(start)
	q := call{op: op, row: lookupKeeper(op), body: start[headerLen:]}
	cost, share := frameCost*int64(n), srv.inputShare()
	ofRule, parts := q.newTicket(c.admission.rules.Match(), srv.opt.MaxRecord).Budget()
	switch {
	case ofRule != nil:
		return ofRule.Claim(cost, share/int64(parts))
	case n <= shortFrame || q.onlyDeletes(srv.opt.MaxRecord):
		return input.short.Claim(cost, share)
	}
	return input.long.Claim(cost, share)
}

// FrameArrives is called for each n bytes of the frame that ReserveFrame has granted. whole says that they
// are the last.
func (c *Client) FrameArrives(n int, whole bool) {
	due := &c.admission.input.dueBy
	if whole {
		due.Store(0)
		return
	}
	earned := time.Duration(n) * time.Second / slowestSender
	due.Store(min(due.Load()+int64(earned), int64(c.srv.now()+stalledAfter)))
}

// takeFrame returns the claim of the frame that is being served, or nil. The caller has to end it.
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

// KeepsAhead records that the connection has n bytes that it has read ahead. It reports whether it may read more.
// The client's reader calls it.
func (c *Client) KeepsAhead(n int) (more bool) {
	all := c.countAhead(n)
	if n < FreeInput && !c.reader.held.inFrame { // the start of that frame has used the free bytes
		return true
	}
	share := c.srv.inputShare()
	return all < share && int64(n) < min(mostAhead, share/2)
}

// countAhead returns the bytes of all clients.
func (c *Client) countAhead(n int) (all int64) {
	before := c.admission.input.ahead.Swap(int64(n))
	return c.srv.admission.input.ahead.Add(int64(n) - before)
}

// disconnectStalledSenders disconnects the clients that do not send the frames for whose memory w waits.
func (s *shared) disconnectStalledSenders(w waiter) {
	claim, ok := w.(*limiter.Claim)
	if !ok || !claim.First() {
		return
	}
	now := int64(s.now())
	for _, c := range s.clients.all() {
		frame, due := c.admission.input.frame.Load(), c.admission.input.dueBy.Load()
		if frame != nil && frame.Competes(claim) && due != 0 && due < now {
			c.link.Hangup("does not send the rest of its request, and others wait for the memory")
		}
	}
}
