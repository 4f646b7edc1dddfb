// SPDX-License-Identifier: Apache-2.0

// Package meter has the instruments that a server updates as it works. Package admin names
// and prints them.
//
// A read costs about a microsecond, so it cannot afford a lock or a clock for a metric. The
// instruments therefore take many values at once. All zero values are ready for use.
package meter

import (
	"math"
	"math/bits"
	"slices"
	"sync"
	"time"
)

// Distribution collects sizes, or durations in nanoseconds. It is safe for concurrent use.
type Distribution struct {
	mu           sync.Mutex
	totals       Totals
	last         int64
	buckets      Buckets
	older, newer mark
}

// Totals sum up values exactly.
type Totals struct {
	Count, Min, Max int64
	Sum             float64 // the nanoseconds of a thousand requests in flight would overflow an int64 in 107 days
}

func (t *Totals) add(o Totals) {
	if t.Count == 0 || o.Count > 0 && o.Min < t.Min {
		t.Min = o.Min
	}
	t.Count, t.Sum, t.Max = t.Count+o.Count, t.Sum+o.Sum, max(t.Max, o.Max)
}

// mark is an earlier state of the buckets. Values added since then are recent.
type mark struct {
	at      time.Duration
	buckets Buckets
}

// Add records a size.
func (d *Distribution) Add(v int) { d.addN(int64(v), 1) }

// Took records a duration.
func (d *Distribution) Took(t time.Duration) { d.addN(int64(t), 1) }

// TookEach records a duration n times.
func (d *Distribution) TookEach(t time.Duration, n int) { d.addN(int64(t), int64(n)) }

// TookTogether records n equal shares of a duration.
func (d *Distribution) TookTogether(t time.Duration, n int) {
	d.TookEach(t/time.Duration(max(n, 1)), n)
}

func (d *Distribution) addN(v, n int64) {
	if n > 0 {
		v = max(v, 0) // the clocks of two servers differ
		d.add(Totals{Count: n, Min: v, Max: v, Sum: float64(v) * float64(n)}, v)
	}
}

// add records values, all in the bucket of typical.
func (d *Distribution) add(t Totals, typical int64) {
	i := bucketOf(typical)
	d.mu.Lock()
	d.totals.add(t)
	d.last = typical
	d.buckets.grow(i + 1)
	d.buckets[i] += t.Count
	d.mu.Unlock()
}

// Reset forgets all values. now is as for Read.
func (d *Distribution) Reset(now time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.totals, d.buckets, d.older, d.newer = Totals{}, nil, mark{at: now}, mark{at: now}
}

// Reading is the state of a Distribution.
type Reading struct {
	Totals
	All, Recent Buckets
	Span        time.Duration // that Recent covers
	Last        int64         // the newest value
}

// Read returns the current state. now is the time since the server's start. Only Read moves
// the window: if it is called often, the recent values are those of one to two windows.
func (d *Distribution) Read(now, window time.Duration) Reading {
	d.mu.Lock()
	defer d.mu.Unlock()
	if now-d.newer.at >= window {
		d.older, d.newer = d.newer, mark{now, slices.Clone(d.buckets)}
	}
	r := Reading{d.totals, slices.Clone(d.buckets), slices.Clone(d.buckets), now - d.older.at, d.last}
	r.Recent.add(d.older.buckets, -1)
	return r
}

// Merge adds the values of o.
func (r *Reading) Merge(o Reading) {
	r.add(o.Totals)
	r.All.add(o.All, 1)
	r.Recent.add(o.Recent, 1)
	r.Span, r.Last = max(r.Span, o.Span), o.Last
}

// Quantile estimates a quantile of r.All or r.Recent to within 7 %. It is NaN without values.
func (r *Reading) Quantile(b Buckets, q float64) float64 {
	rank := max(1, int64(math.Ceil(q*float64(b.Count()))))
	for i, n := range b {
		if rank -= n; rank <= 0 {
			return min(max((upperBound(i-1)+1+upperBound(i))/2, float64(r.Min)), float64(r.Max))
		}
	}
	return math.NaN()
}

// Buckets count values by size. Each value up to 16 has its own bucket. Above that, eight
// buckets lead from one power of two to the next.
type Buckets []int64

func bucketOf(v int64) int {
	if v <= 16 {
		return int(v)
	}
	shift := bits.Len64(uint64(v-1)) - 4
	return 8*shift + int((v-1)>>shift) + 1
}

// upperBound returns the largest value of bucket i.
func upperBound(i int) float64 {
	if i <= 16 {
		return float64(i)
	}
	return math.Ldexp(float64(8+i%8), i/8-1)
}

// Count returns the number of values.
func (b Buckets) Count() int64 { return b.UpTo(math.MaxInt64) }

// UpTo returns the number of values up to and including bound. It is exact for a power of two.
func (b Buckets) UpTo(bound int64) (count int64) {
	for _, n := range b[:min(len(b), bucketOf(bound)+1)] {
		count += n
	}
	return count
}

func (b *Buckets) grow(n int) {
	if n > len(*b) {
		*b = append(*b, make(Buckets, n-len(*b))...)
	}
}

func (b *Buckets) add(o Buckets, sign int64) {
	b.grow(len(o))
	for i, n := range o {
		(*b)[i] += sign * n
	}
}

// Run records adjacent equal durations together. Requests that arrive together have such
// durations. One goroutine uses a Run, and calls Flush at the end.
type Run struct {
	To    *Distribution
	value time.Duration
	n     int
}

// Took records a duration.
func (r *Run) Took(t time.Duration) {
	if t != r.value {
		r.Flush()
		r.value = t
	}
	r.n++
}

// Flush passes the durations on.
func (r *Run) Flush() {
	r.To.TookEach(r.value, r.n)
	r.n = 0
}
