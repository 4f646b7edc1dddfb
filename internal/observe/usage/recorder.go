// SPDX-License-Identifier: Apache-2.0

package usage

import (
	"cmp"
	"hash/maphash"
	"maps"
	"math"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"paddock/proto"
)

const (
	// Period is the time between two calls of Recorder.Rotate.
	Period = 2 * time.Second
	// Linger is how long a server goes on recording after its last report.
	Linger = 30 * time.Second

	periodsKept = 5 // besides the current one

	// A Recorder aims at roundSamples in each roundTime. That takes about 1 % of a core.
	roundSamples = 2000
	roundTime    = 100 * time.Millisecond
	maxWeight    = 1 << 20

	// Quiet rounds save up to so many samples for a burst, such as the events of one change.
	// A weight that suits the burst would spoil the rates of the light load after it.
	maxSaved = 10 * roundSamples

	// Each loadBytes of a request count as one more request, both for its chance to be sampled
	// and for its place in a sketch. Otherwise the byte rates would miss rare, large requests.
	loadBytes = 2 << 10
)

// Recorder counts recent requests. It is safe for concurrent use. Its times are those of one
// monotonic clock.
type Recorder struct {
	weight atomic.Int64 // one in so many small requests is sampled
	seed   maphash.Seed
	_      [128]byte // every request reads weight, so samples must not write to its cache line

	mu         sync.Mutex
	current    *period
	past       []*period // immutable, oldest first
	roundBegan time.Duration
	samples    int // in this round
	saved      int
}

type period struct {
	began          time.Duration
	operations     byOperation
	paths, clients sketch
}

func newPeriod(now time.Duration) *period {
	return &period{began: now, operations: make(byOperation, 32)}
}

type byOperation map[proto.OpCode]sums

func (b byOperation) add(op proto.OpCode, s sums) {
	old := b[op]
	s.add(&old)
	b[op] = s
}

// Sample is an answered request, or a watch event if Op is proto.OpNotification.
type Sample struct {
	Weight         int64        // from Recorder.Draw
	Op             proto.OpCode // never any number that a client may choose: each takes memory
	Session        int64
	Peer           string
	In, Out        int // bytes
	Received, Sent time.Duration
}

// NewRecorder returns a Recorder that begins now.
func NewRecorder(now time.Duration) *Recorder {
	r := &Recorder{seed: maphash.MakeSeed(), current: newPeriod(now), roundBegan: now, saved: maxSaved / 2}
	r.weight.Store(1)
	return r
}

// Draw decides whether to sample a request that has so many bytes with its reply. It returns the
// number of requests that the sample stands for, or 0. The choice is random because clients
// repeat themselves: every nth request might always be the same one. It is a hash of nonce,
// which must differ between requests. A random number generator would cost a read 1 %.
func (r *Recorder) Draw(bytes int, nonce uint64) (weight int64) {
	weight = r.weight.Load()
	if bytes >= loadBytes {
		weight = max(1, weight/int64(1+bytes/loadBytes))
	}
	const odd = 0x9e3779b97f4a7c15 // 2^64 divided by the golden ratio
	if hi, lo := bits.Mul64(nonce, odd); int64((hi^lo)*odd>>32)*weight>>32 != 0 {
		return 0
	}
	return weight
}

// Add counts a sample. Each path gets one request and an equal share of the bytes.
func (r *Recorder) Add(s *Sample, paths ...string) {
	w, took := s.Weight, s.Sent-s.Received
	sum := sums{in: w * int64(s.In), out: w * int64(s.Out)}
	if s.Op == proto.OpNotification {
		sum.events = w
	} else {
		sum.requests, sum.variance, sum.latency, sum.slowest = w, w*(w-1), float64(w)*float64(took), took
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.current
	p.operations.add(s.Op, sum)
	p.clients.add(maphash.Comparable(r.seed, s.Session), s.Peer, s.Session, w+(sum.in+sum.out)/loadBytes, &sum)
	if n := int64(len(paths)); n > 1 {
		sum.in, sum.out = sum.in/n, sum.out/n
	}
	for _, path := range paths {
		p.paths.add(maphash.String(r.seed, path), path, 0, w+(sum.in+sum.out)/loadBytes, &sum)
	}
	r.samples += max(1, len(paths))
	r.adapt(s.Sent)
}

// adapt sets the weight at the end of a round. r.mu is held.
func (r *Recorder) adapt(now time.Duration) {
	took := now - r.roundBegan
	if r.samples < roundSamples && took < roundTime {
		return
	}
	excess := float64(r.samples) / roundSamples * float64(roundTime) / float64(max(took, time.Millisecond))
	r.saved = min(max(0, r.saved+int(took*roundSamples/roundTime)-r.samples), maxSaved)
	if weight := r.weight.Load(); weight > 1 || r.saved == 0 {
		r.weight.Store(int64(min(max(1, math.Ceil(float64(weight)*excess)), maxWeight)))
	}
	r.roundBegan, r.samples = now, 0
}

// Rotate begins a new period and forgets the oldest.
func (r *Recorder) Rotate(now time.Duration) {
	next := newPeriod(now)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.past = slices.Concat(r.past[max(0, len(r.past)+1-periodsKept):], []*period{r.current})
	r.current = next
	r.adapt(now)
}

// Report returns the rates of the kept periods. The caller adds watches and ephemerals.
func (r *Recorder) Report(now time.Duration) Report {
	current := new(period)
	r.mu.Lock()
	*current = *r.current
	current.operations = maps.Clone(current.operations)
	periods := append(slices.Clone(r.past), current)
	r.mu.Unlock()

	span := now - periods[0].began
	report := Report{Seconds: span.Seconds()}
	report.Total, report.Operations = operationRows(periods, span)
	var paths, clients []*sketch
	for _, p := range periods {
		paths, clients = append(paths, &p.paths), append(clients, &p.clients)
	}
	merge(paths, func(path string, _ int64, s *sums) { report.Paths = append(report.Paths, s.row(path, span)) })
	merge(clients, func(peer string, session int64, s *sums) {
		row := s.row(peer, span)
		row.Session = proto.SessionID(session).String()
		report.Clients = append(report.Clients, row)
	})
	return report
}

func operationRows(periods []*period, span time.Duration) (total Row, rows []Row) {
	all, each := sums{}, byOperation{}
	for _, p := range periods {
		for op, s := range p.operations {
			each.add(op, s)
		}
	}
	// The negative opcodes come last.
	for _, op := range slices.SortedFunc(maps.Keys(each), func(a, b proto.OpCode) int { return cmp.Compare(uint32(a), uint32(b)) }) {
		s := each[op]
		all.add(&s)
		row := s.row(op.String(), span)
		row.Watches, row.Ephemerals = Unknown, Unknown
		rows = append(rows, row)
	}
	return all.row("", span), rows
}
