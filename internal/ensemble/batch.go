// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"time"

	"paddock/internal/zab"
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
// Waiting can save one flush, so it never lasts longer than the last flush did.
type batcher struct {
	entries []zab.Entry
	due     time.Duration // when the wait ends
	sizes   [2]int        // of the last two batches
}

// maxBatchWait keeps a leader whose own disk is slow, or has just stalled, from
// delaying writes that its followers could commit without it.
const maxBatchWait = time.Millisecond

// add takes over entries.
func (b *batcher) add(entries []zab.Entry, now, lastFlush time.Duration) {
	if len(b.entries) == 0 {
		b.entries, b.due = entries, now+min(lastFlush, maxBatchWait)
	} else {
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
func (b *batcher) take() []zab.Entry {
	entries := b.entries
	if len(entries) > 0 {
		b.entries, b.sizes = nil, [2]int{len(entries), b.sizes[0]}
	}
	return entries
}
