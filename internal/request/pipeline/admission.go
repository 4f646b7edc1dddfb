// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"sync/atomic"
	"time"

	"paddock/internal/request/limiter"
	"paddock/proto"
)

// Limits decide when a request is admitted (docs/protocol/client.md#limits). Unless noted, 0 means no limit.
type Limits struct {
	OutstandingMax int // at this many requests in flight, clients with a queued request wait
	WritingMax     int // a client waits while its writes in flight exceed this many bytes
	ThrottleMax    int // at this many requests in flight, all clients wait

	ThrottleStale   bool          // drop a throttled request if its connection has closed
	ThrottleLate    bool          // drop a throttled request that has waited longer than its session timeout
	ThrottledOpWait time.Duration // a request that waited longer gets ErrThrottled
	LargeThreshold  int           // a request is large above this many bytes; <= 0 is off
	LargeMax        int64         // bounds the bytes of large requests in flight; 0 admits none
}

// admission holds the current limits and counts what admitted requests use of them. Its own methods never block;
// readers wait for its counters in gates.go. Any goroutine may use it.
type admission struct {
	limits atomic.Pointer[activeLimits]
	rules  limiter.Limiter

	outstanding inflightCounter // writes and syncs in flight
	largeBytes  atomic.Int64    // total size of the large writes in flight
	input       inputBudget
}

// activeLimits are the options that SetLimits can change at run time. Read them here, not in Options.
type activeLimits struct {
	Limits
	minTimeout, maxTimeout time.Duration // bounds on the session timeout of new connections
	bucket                 *TokenBucket
	slowRequest            time.Duration
	enforceQuota           bool
}

// clientAdmission is the admission state of one client. Any goroutine may use it.
type clientAdmission struct {
	rules       limiter.Conn
	input       clientInput
	renewedUpTo atomic.Int64 // touchIfHeard has renewed the session for all input up to this time
	admitted    atomic.Bool  // at least one request has passed the rate limits
	blocked     atomic.Bool  // its reader is waiting for writes to commit
	overtaken   atomic.Bool  // another transaction was applied between two of its writes; see letOthersPass
}

func (a *admission) init(opt *Options) {
	a.outstanding.decreased.L = &a.outstanding.mu
	a.set(opt)
}

func (a *admission) set(opt *Options) {
	a.limits.Store(&activeLimits{
		Limits:       opt.Limits,
		minTimeout:   opt.MinSessionTimeout,
		maxTimeout:   opt.MaxSessionTimeout,
		bucket:       opt.ConnectionBucket,
		slowRequest:  opt.SlowRequest,
		enforceQuota: opt.EnforceQuota,
	})
	a.rules.Set(opt.Rules)
}

// negotiate returns the session timeout granted to a client that asks for askedMs.
func (l *activeLimits) negotiate(askedMs int32) int32 {
	asked := time.Duration(askedMs) * time.Millisecond
	return int32(min(max(asked, l.minTimeout), l.maxTimeout).Milliseconds())
}

// largeFits reports whether req fits within LargeMax, given the large requests in flight.
func (a *admission) largeFits(l *Limits, req *request) bool {
	n := l.largeSize(req)
	return n == 0 || a.largeBytes.Load()+int64(n) <= l.LargeMax
}

// countLarge adds a write to largeBytes if it is large.
func (a *admission) countLarge(r *queuedRequest) {
	r.largeBytes = a.limits.Load().largeSize(&r.request)
	if r.largeBytes > 0 {
		a.largeBytes.Add(int64(r.largeBytes))
	}
}

// count adds writes and syncs to the requests in flight.
func (a *admission) count(list ...*queuedRequest) {
	for _, r := range list {
		r.counted = true
	}
	a.outstanding.n.Add(int64(len(list)))
}

// uncount releases everything that the requests hold against the limits. It is idempotent.
func (a *admission) uncount(list ...*queuedRequest) {
	var n, common int64
	for _, r := range list {
		if r.largeBytes > 0 {
			a.largeBytes.Add(-int64(r.largeBytes))
		}
		if r.claim != nil {
			r.claim.Cancel()
		}
		common += r.commonBytes
		if r.counted {
			n++
		}
		r.largeBytes = 0
		r.commonBytes = 0
		r.counted = false
	}
	if common > 0 {
		a.input.common.Add(-common)
	}
	if n > 0 {
		a.outstanding.sub(n)
	}
}

// wakeAll makes every reader that waits at a limit check it again.
func (a *admission) wakeAll() {
	a.outstanding.wake()
	a.rules.WakeAll()
}

// largeSize returns the size of a request if it counts as large, and 0 otherwise.
func (l *Limits) largeSize(req *request) int {
	if req.operation == keeperMultiRead { // it bundles many small reads, and has its own memory budget
		return 0
	}
	if n := headerLen + len(req.body); l.LargeThreshold > 0 && n > l.LargeThreshold {
		return n
	}
	return 0
}

// mayThrottle reports whether ThrottledOpWait applies to req.
func (l *Limits) mayThrottle(req *request) bool {
	return l.ThrottledOpWait > 0 && req.operation.kind != kindPing && req.op != proto.OpCloseSession
}
