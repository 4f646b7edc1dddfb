// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"slices"
	"time"

	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// proposals is the event that a leadership queues. The pipeline may still propose in
// an epoch that the peer has left, and the loop drops those proposals.
type proposals struct {
	zab.Propose
	epoch int64
}

// batcher collects a leader's proposals for one step. A batch of any size costs every
// server a flush and several messages. Clients that were answered together tend to
// write again together, so a batch waits until it is as large as recent ones.
// Waiting can save one flush on a quorum, so it never lasts longer than the last one did.
type batcher struct {
	entries []zab.Entry
	due     time.Duration // when the wait ends
	sizes   [2]int        // of the last two batches

	// One batch at a time is timed, from its proposal until a quorum has flushed it.
	timed      proto.Zxid // its first entry; 0: none
	timedSince time.Duration
	lastFlush  time.Duration
}

// maxBatchWait keeps one stalled flush from delaying the next batch just as long.
const maxBatchWait = time.Millisecond

// add takes over entries.
func (b *batcher) add(entries []zab.Entry, now time.Duration) {
	if len(b.entries) == 0 {
		b.entries, b.due = entries, now+min(b.lastFlush, maxBatchWait)
	} else {
		b.entries = slices.Grow(b.entries, max(0, b.expected()-len(b.entries)))
		b.entries = append(b.entries, entries...)
	}
}

// expected returns the size to wait for. It looks back two batches, since the last one
// may have held only the stragglers of the one before.
func (b *batcher) expected() int { return max(b.sizes[0], b.sizes[1]) }

// waits reports whether there are entries that should wait for more.
func (b *batcher) waits(now time.Duration) bool {
	return len(b.entries) > 0 && len(b.entries) < b.expected() && now < b.due
}

// take removes and returns the entries.
func (b *batcher) take(now time.Duration) []zab.Entry {
	entries := b.entries
	if len(entries) > 0 {
		b.entries, b.sizes = nil, [2]int{len(entries), b.sizes[0]}
		if b.timed == 0 {
			b.timed, b.timedSince = entries[0].Zxid, now
		}
	}
	return entries
}

// committed records that a quorum has flushed everything up to z.
func (b *batcher) committed(z proto.Zxid, now time.Duration) {
	if b.timed != 0 && z >= b.timed {
		b.timed, b.lastFlush = 0, now-b.timedSince
	}
}
