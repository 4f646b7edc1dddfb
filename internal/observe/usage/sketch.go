// SPDX-License-Identifier: Apache-2.0

package usage

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// sums are the weighted sums of some samples.
type sums struct {
	requests, events, in, out int64
	variance                  int64   // of requests, from sampling
	missed                    int64   // a sketch has lost at most so many more requests
	latency                   float64 // ns
	slowest                   time.Duration
}

func (s *sums) add(o *sums) {
	s.requests += o.requests
	s.events += o.events
	s.in += o.in
	s.out += o.out
	s.variance += o.variance
	s.missed += o.missed
	s.latency += o.latency
	s.slowest = max(s.slowest, o.slowest)
}

// row converts the sums to rates. The error includes three standard deviations.
func (s *sums) row(name string, span time.Duration) Row {
	const ms = Value(time.Millisecond)
	seconds := Value(max(span, 1).Seconds())
	return Row{
		Name: name, Requests: Value(s.requests) / seconds, Events: Value(s.events) / seconds,
		Error:  (Value(s.missed) + 3*Value(math.Sqrt(float64(s.variance)))) / seconds,
		MeanMs: Value(s.latency) / Value(max(s.requests, 1)) / ms, MaxMs: Value(s.slowest) / ms,
		In: Value(s.in) / seconds, Out: Value(s.out) / seconds,
	}
}

const (
	sets    = 128
	ways    = 8
	maxName = 256 // bytes
)

// A sketch keeps the sums of the keys with the most load. It is Space-Saving (Metwally, Agrawal
// and El Abbadi, 2005), divided into small sets like a processor's cache, so it needs no heap.
// A new key replaces the lightest of its set and inherits that load. So a key with more than an
// eighth of its set's load is always present.
type sketch [sets]set

type set struct {
	hashes  [ways]uint64
	loads   [ways]int64 // never below the requests of the key; 0 if the way is free
	lost    int64       // the highest load that was replaced
	entries [ways]entry
}

type entry struct {
	sums    // since the key got the entry
	session int64
	size    int
	name    [maxName + 1]byte // one more, so that Shorten sees a long name
}

// add counts a sample for the key with this hash.
func (k *sketch) add(hash uint64, name string, session, load int64, sample *sums) {
	s := &k[hash%sets]
	i := slices.Index(s.hashes[:], hash)
	if i < 0 {
		s.lost = slices.Min(s.loads[:])
		i = slices.Index(s.loads[:], s.lost)
		e := &s.entries[i]
		s.hashes[i], e.sums, e.session, e.size = hash, sums{missed: s.lost}, session, copy(e.name[:], name)
	}
	s.loads[i] += load
	s.entries[i].add(sample)
}

// merge yields the keys of several sketches with their sums. Like a sketch, it keeps only the
// heaviest keys of each set.
func merge(sketches []*sketch, yield func(name string, session int64, total *sums)) {
	type key struct {
		sums
		hash  uint64
		load  int64
		entry *entry
	}
	var keys []key
	for n := range sets {
		keys = keys[:0]
		lost := int64(0) // a key may have had so much in the sketches that lack it
		for _, k := range sketches {
			s := &k[n]
			lost += s.lost
			for i := 0; i < ways && s.loads[i] > 0; i++ {
				at := slices.IndexFunc(keys, func(k key) bool { return k.hash == s.hashes[i] })
				if at < 0 {
					at, keys = len(keys), append(keys, key{hash: s.hashes[i], entry: &s.entries[i]})
				}
				keys[at].add(&s.entries[i].sums)
				keys[at].load += s.loads[i] - s.entries[i].missed
				keys[at].missed -= s.lost
			}
		}
		slices.SortFunc(keys, func(a, b key) int { return cmp.Compare(b.load, a.load) })
		for i := range min(ways, len(keys)) {
			k := &keys[i]
			k.missed += lost
			yield(Shorten(string(k.entry.name[:k.entry.size])), k.entry.session, &k.sums)
		}
	}
}

// Shorten cuts a long path to the length that a report shows.
func Shorten(path string) string {
	if len(path) > maxName {
		return path[:maxName] + "…"
	}
	return path
}
