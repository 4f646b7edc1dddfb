// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"sync/atomic"
	"time"

	"paddock/internal/request/limiter"
	"paddock/proto"
)

// Limits decide when a request is admitted (docs/protocol/client.md#limits). 0 means none.
type Limits struct {
	OutstandingMax int // requests in flight above which clients that have one are not read
	WritingMax     int // bytes of writes in flight above which their client is not read
	ThrottleMax    int // requests in flight above which no client is read

	ThrottleStale   bool          // a throttled request is dropped if its connection has closed
	ThrottleLate    bool          // or if it has waited longer than its session's timeout
	ThrottledOpWait time.Duration // a request that waited longer gets ErrThrottled
	LargeThreshold  int           // bytes above which a request is large; <= 0 is off
	LargeMax        int64         // bytes of large requests in flight; 0 admits none
}

// admission has the limits in force, and counts what the admitted requests hold of them. It decides,
// and gates.go does the waiting. Any goroutine may use it.
type admission struct {
	limits atomic.Pointer[activeLimits]
	rules  limiter.Limiter

	outstanding inflightCounter // writes and syncs in flight
	largeBytes  atomic.Int64    // of the large writes among them
	input       inputBudget
}

// activeLimits are the options that SetLimits replaces. Read them here, not in Options.
type activeLimits struct {
	Limits
	minTimeout, maxTimeout time.Duration // of the sessions that connect from now on
	bucket                 *TokenBucket
	slowRequest            time.Duration
	enforceQuota           bool
}

// clientAdmission is what admission knows of one client. Any goroutine may use it.
type clientAdmission struct {
	rules     limiter.Conn
	input     clientInput
	heard     atomic.Int64 // touchIfHeard has counted all that arrived before this time
	admitted  atomic.Bool  // a request has passed the rules
	blocked   atomic.Bool  // its reader waits for writes to be committed
	overtaken atomic.Bool  // a transaction of another came between two of its own; letOthersPass clears it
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

// negotiate returns the timeout that a session gets if its client asks for askedMs.
func (l *activeLimits) negotiate(askedMs int32) int32 {
	asked := time.Duration(askedMs) * time.Millisecond
	return int32(min(max(asked, l.minTimeout), l.maxTimeout).Milliseconds())
}

// largeFits reports whether the large requests in flight leave room for q.
func (a *admission) largeFits(l *Limits, req *request) bool {
	n := l.largeSize(req)
	return n == 0 || a.largeBytes.Load()+int64(n) <= l.LargeMax
}

// countLarge counts a write among the large requests in flight, if it is one.
func (a *admission) countLarge(r *queuedRequest) {
	r.largeBytes = a.limits.Load().largeSize(&r.request)
	if r.largeBytes > 0 {
		a.largeBytes.Add(int64(r.largeBytes))
	}
}

// count counts writes and syncs as in flight.
func (a *admission) count(list ...*queuedRequest) {
	for _, r := range list {
		r.counted = true
	}
	a.outstanding.n.Add(int64(len(list)))
}

// uncount takes requests out of the limits. A second call for a request does nothing.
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

// wakeAll makes all readers that wait for a limit look at it again.
func (a *admission) wakeAll() {
	a.outstanding.wake()
	a.rules.WakeAll()
}

// largeSize returns the size of a request if it counts as large, and 0 otherwise.
func (l *Limits) largeSize(req *request) int {
	if req.operation == keeperMultiRead { // it stands for many small requests, and waits for memory of its own
		return 0
	}
	if n := headerLen + len(req.body); l.LargeThreshold > 0 && n > l.LargeThreshold {
		return n
	}
	return 0
}

// mayThrottle reports whether q gets ErrThrottled if it has waited for longer than ThrottledOpWait.
func (l *Limits) mayThrottle(req *request) bool {
	return l.ThrottledOpWait > 0 && req.operation.kind != kindPing && req.op != proto.OpCloseSession
}
