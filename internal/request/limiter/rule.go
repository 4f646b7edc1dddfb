// SPDX-License-Identifier: Apache-2.0

package limiter

import (
	"sync/atomic"

	"paddock/internal/config/limit"
	"paddock/internal/observe/usage"
)

// rule is a rule in force.
type rule struct {
	limit.Rule
	counts  *counts
	buckets [measures]*bucket // nil where the rule has no rate
	frames  Budget            // see Ticket.Budget

	// places has the connections of the rule's identity, by session; guarded by Limiter.mu. A client
	// that reconnects takes over the place of its old connection, which may not be closed yet.
	// Otherwise its own dead connection could keep the client out until the session expires.
	places map[int64]*Conn
}

// A measure is what a rate counts.
type measure int

const (
	requests measure = iota
	writes
	bytes
	measures // their number
)

type counts struct {
	passed  [measures]atomic.Int64
	waited  atomic.Int64 // microseconds: nanoseconds overflow in 107 days with 1,000 throttled connections
	refused atomic.Int64 // connections
}

func newRule(spec limit.Rule, counts *counts) *rule {
	r := &rule{Rule: spec, counts: counts, places: map[int64]*Conn{}}
	for m, rate := range [measures]int64{requests: spec.Requests, writes: spec.Writes, bytes: spec.Bytes} {
		if rate > 0 {
			r.buckets[m] = newBucket(rate)
		}
	}
	return r
}

func (r *rule) hasRate() bool { return r.buckets != [measures]*bucket{} }

func (r *rule) eachBucket(yield func(*bucket) bool) {
	for _, b := range r.buckets {
		if b != nil && !yield(b) {
			return
		}
	}
}

// retire lets the requests pass that wait for a rule which is no longer in force.
func (r *rule) retire() {
	for b := range r.eachBucket {
		b.retire()
	}
}

func (r *rule) hasPlace(session int64) bool {
	return r.Connections == limit.Unlimited || int64(len(r.places)) < r.Connections || r.places[session] != nil
}

func (r *rule) refusal() Refusal { return Refusal{Rule: r.Name, Who: r.Who} }

func (r *rule) usage() usage.RuleCounts {
	u := usage.RuleCounts{
		Name:          r.Name,
		Figures:       r.Figures(),
		Requests:      r.counts.passed[requests].Load(),
		Writes:        r.counts.passed[writes].Load(),
		Bytes:         r.counts.passed[bytes].Load(),
		WaitedSeconds: float64(r.counts.waited.Load()) / 1e6,
		Refused:       r.counts.refused.Load(),
	}
	if r.Who.Scheme != limit.Path {
		u.Connections = new(len(r.places))
	}
	return u
}
