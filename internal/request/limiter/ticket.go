// SPDX-License-Identifier: Apache-2.0

package limiter

import (
	"cmp"
	"container/list"
	"slices"
	"time"
)

// signal wakes the goroutine that waits for a Ticket or a Claim.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

// Wake makes Woken ready. It never blocks.
func (s signal) Wake() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// Woken is ready when another call of Pass is due.
func (s signal) Woken() <-chan struct{} { return s }

// Request is what the rules need to know of a request.
type Request struct {
	Paths   []string // one for each step of a multi
	Write   bool
	Deletes bool // it is a write that only deletes
	Bytes   int
}

// Ticket takes one request through the rates of all its rules, one after the other. It holds
// nothing while it waits, so rules that overlap cannot block each other. Only the goroutine that
// serves the request calls Pass, Cancel, Close and WaitedBehind.
type Ticket struct {
	signal
	shares  []share
	rules   int // in force
	waited  time.Duration
	closing bool

	// The rate that the request has reached.
	share   int
	measure measure
	place   *list.Element // in that rate's queue, or nil; changed under the bucket's lock
	tried   time.Duration // the last call of Pass
}

// share is a request's part in one rule.
type share struct {
	rule   *rule
	costs  [measures]int
	free   bool // the costs are due only if the request fails
	waited time.Duration
}

// Ticket returns nil if no rule applies to the request. It does not keep the paths.
func (m *Match) Ticket(q Request) *Ticket {
	var shares []share
	for _, r := range m.byIdentity {
		shares = append(shares, newShare(r, q, max(1, len(q.Paths))))
	}
	for _, r := range m.byPath {
		steps := 0
		for _, path := range q.Paths {
			if r.Covers(path) {
				steps++
			}
		}
		if steps > 0 {
			s := newShare(r, q, steps)
			s.free = q.Deletes // or the rule for a leak would hold up whoever removes it
			shares = append(shares, s)
		}
	}
	if shares == nil {
		return nil
	}
	return &Ticket{signal: newSignal(), shares: shares, rules: m.rules}
}

func newShare(r *rule, q Request, steps int) share {
	s := share{rule: r, costs: [measures]int{requests: steps, bytes: q.Bytes}}
	if q.Write {
		s.costs[writes] = steps
	}
	return s
}

// Pass returns 0 if the request may be served. Otherwise the caller waits for that time or for
// Woken, and then calls Pass again, or Cancel.
func (t *Ticket) Pass(now time.Duration) (wait time.Duration) {
	if t.place != nil {
		s, waited := &t.shares[t.share], now-t.tried
		t.waited += waited
		s.waited += waited
		s.rule.counts.waited.Add(waited.Microseconds())
	}
	t.tried = now
	for t.share < len(t.shares) {
		if wait := t.passRule(&t.shares[t.share], now); wait > 0 {
			return wait
		}
		t.share++
		t.measure = 0
	}
	for _, s := range t.shares {
		for m, cost := range s.costs {
			s.rule.counts.passed[m].Add(int64(cost))
		}
	}
	return 0
}

func (t *Ticket) passRule(s *share, now time.Duration) (wait time.Duration) {
	for ; t.measure < measures; t.measure++ {
		b, cost := s.rule.buckets[t.measure], s.costs[t.measure]
		if b == nil || cost == 0 {
			continue
		}
		if s.free {
			cost = 0
		}
		wait := b.take(t, cost, now)
		if wait > 0 {
			return wait
		}
	}
	return 0
}

// Cancel gives up a request for which Pass has returned a wait.
func (t *Ticket) Cancel() { t.shares[t.share].rule.buckets[t.measure].leave(t) }

// Close says that the end of the session follows the request. The request may then pass on credit.
func (t *Ticket) Close() { t.closing = true }

// WaitedBehind adds the time that the request has spent behind held requests of its connection.
func (t *Ticket) WaitedBehind(d time.Duration) { t.waited += d }

// Answered charges the bytes of the answer. The next requests of the rules wait for that debt.
func (t *Ticket) Answered(size int) {
	for _, s := range t.shares {
		s.rule.counts.passed[bytes].Add(int64(size))
		if b := s.rule.buckets[bytes]; b != nil {
			b.charge(size, t.closing)
		}
	}
}

// Failed charges a write that was free, since it has deleted nothing. A multi ends at the step that
// fails, so it counts as one.
func (t *Ticket) Failed() {
	for _, s := range t.shares {
		for m, cost := range [measures]int{requests: 1, writes: 1, bytes: s.costs[bytes]} {
			if b := s.rule.buckets[m]; b != nil && s.free {
				b.charge(cost, t.closing)
			}
		}
	}
}

// Budget returns the budget for the request's frame, or nil if no rate holds the request. Each rule has
// its own, so that the frames which wait for one rule take no memory from other clients. parts is the
// number of these budgets. t may be nil.
func (t *Ticket) Budget() (b *Budget, parts int) {
	if t == nil {
		return nil, 0
	}
	for _, s := range t.shares {
		if !s.free && s.rule.hasRate() {
			b = &s.rule.frames
		}
	}
	return b, t.rules
}

// Waited returns how long a request has waited before it passed. t may be nil.
func (t *Ticket) Waited() time.Duration {
	if t == nil {
		return 0
	}
	return t.waited
}

// HeldBy returns the name of the rule for which the request has waited longest.
func (t *Ticket) HeldBy() string {
	return slices.MaxFunc(t.shares, func(a, b share) int { return cmp.Compare(a.waited, b.waited) }).rule.Name
}
