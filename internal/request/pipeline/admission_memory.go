// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"fmt"
	"sync/atomic"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/request/limiter"
)

// FreeInput is how many bytes a connection may always hold of a request, so that no ping or delete waits for
// memory. It may read as many ahead of a request that waits.
const FreeInput = 1 << 10

// inputBudget bounds the memory of requests, from their first bytes until they are answered
// (docs/operate/sizing.md#requests-and-responses). It only makes clients wait.
//
// Requests take the common share without asking. While that is full, connections are read in steps of FreeInput, and
// a longer frame stays in its socket until it has a claim on another share. Each kind of frame has its own, so that a
// flood of one kind does not hold up the others.
type inputBudget struct {
	share  atomic.Int64 // the size of each share
	common atomic.Int64 // bytes of frames and writes without a claim, and of readers that wait

	short limiter.Budget // frames up to shortFrame, and deletes
	long  limiter.Budget // other frames; those that a rate holds have the budgets of their rules instead
	ahead atomic.Int64   // bytes that the connections of held clients have read ahead

	batches limiter.Budget // Keeper's batches above Options.MaxRequest; it has batchShares of Options.MaxBatch
}

const (
	inputShares = 5 // common, short, long, all rules together, and ahead
	shortFrame  = 128 << 10

	// frameCost is the memory of a write for each of its bytes: the frame, the request's copy, and the
	// transaction on its way to the log.
	frameCost = 3

	// waiterCost is the memory of a worker that waits: its goroutine, and the buffer of its last read. A reader that
	// takes steps of FreeInput needs only what datalimit.ConnectionBytes includes. It counts the same, so that the
	// steps stay short for as long as many readers wait.
	waiterCost = 26 << 10

	maxReadAhead = 8 << 20 // bytes for one client; each look goes through all of them

)

// clientInput is what one client holds of the inputBudget.
type clientInput struct {
	frame atomic.Pointer[limiter.Claim] // until the frame is served, or its write takes the claim over
	dueBy atomic.Int64                  // when the frame counts as stalled; 0 unless the reader waits for it
	ahead atomic.Int64                  // its part of inputBudget.ahead

	partial atomic.Int64 // see KeepsPartial
}

// sizeInput makes the budget for requests as large as the guaranteed one for responses.
func (s *shared) sizeInput() { s.admission.input.share.Store(s.budget.MinCapacity() / inputShares) }

// InputBytes returns the memory that requests hold, except in the shares of rate limits. An idle server has none.
func (p *Pipeline) InputBytes() int64 {
	in := &p.admission.input
	return in.common.Load() + in.ahead.Load() + in.short.Used() + in.long.Used() + in.batches.Used()
}

// InputIsTight reports whether the common share is full.
func (c *Client) InputIsTight() bool {
	input := &c.srv.admission.input
	return input.common.Load() > input.share.Load()
}

// KeepsPartial records that the connection has n bytes for a frame that no claim covers. The client's reader calls it.
func (c *Client) KeepsPartial(n int) {
	partial := &c.admission.input.partial
	bytes := int64(n - n%FreeInput) // so that short requests do not touch the shared count
	if bytes != partial.Load() {
		c.srv.admission.input.common.Add(bytes - partial.Swap(bytes))
	}
}

// commonCost returns the bytes that a write in flight takes of the common share. The number of writes in flight
// bounds the memory of short ones.
func (r *queuedRequest) commonCost() int64 {
	if r.claim != nil || len(r.body) < FreeInput {
		return 0
	}
	return frameCost * int64(len(r.body))
}

// claimFrame returns the claim for a frame of n bytes that begins with start, or nil if the client may not send it.
func (c *Client) claimFrame(start []byte, n int) *limiter.Claim {
	srv, input := c.srv, &c.srv.admission.input
	if n > srv.opt.MaxRequest {
		if !c.reader.keeperForm || n > srv.opt.MaxBatch {
			c.RecordRefusal(usage.Oversized, fmt.Sprintf("%d bytes, limit %d", n, srv.opt.MaxRequest))
			return nil
		}
		return input.batches.Claim(int64(n), batchShares*int64(srv.opt.MaxBatch))
	}
	op := opOf(start)
	req := request{op: op, operation: lookupKeeper(op), body: start[headerLen:]}
	cost, share := frameCost*int64(n), input.share.Load()
	ofRule, parts := req.newTicket(c.admission.rules.Match(), srv.opt.MaxRecord).Budget()
	switch {
	case ofRule != nil:
		return ofRule.Claim(cost, share/int64(parts))
	case n <= shortFrame || req.onlyDeletes(srv.opt.MaxRecord):
		return input.short.Claim(cost, share)
	}
	return input.long.Claim(cost, share)
}

// A frameClaim waits in turn only if its sender waits for the server. Otherwise senders that have stalled would get
// the memory one after the other, and each would keep it for maxSilence.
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

// maxSilence is how long nothing may arrive from a client while others wait for its memory. A congested link can
// pause for seconds, but client libraries ping at least this often.
func (c *Client) maxSilence() time.Duration { return c.timeout() / 3 }

// SetAwaitingFrame records whether the reader is idle until more of a granted frame arrives. Only that time counts as
// the sender's silence: on a server that is short of CPU, a reader can take seconds to process what it has received.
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

// KeepsAhead records that the connection has n bytes that it has read ahead. It returns how many more it may read.
// The client's reader calls it.
func (c *Client) KeepsAhead(n int) (room int) {
	input := &c.srv.admission.input
	mine := int64(n)
	all := input.ahead.Add(mine - c.admission.input.ahead.Swap(mine))
	share := input.share.Load()
	ofShare := min(share-all, share/2-mine, maxReadAhead-mine)
	return int(max(ofShare, FreeInput-mine, 0))
}

// disconnectStalledSenders disconnects the clients that do not send the frames for whose memory w waits.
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
