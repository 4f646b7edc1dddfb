// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"sort"

	"paddock/proto"
)

// window is the newest part of the history that a leader may send: committed,
// gapless within an epoch (docs/protocol/quorum.md#diff-trunc-or-snap).
type window struct {
	entries  []Entry
	before   proto.Zxid // the transaction before the first of them; 0 if that is not known
	bytes    int64
	max      int
	maxBytes int64
}

// windowGrowth is the most spare capacity that add asks for, in entries.
const windowGrowth = 4096

func (w *window) empty() bool { return len(w.entries) == 0 }

// first and last are the zxids of the ends; 0 if there are none.
func (w *window) first() proto.Zxid {
	if w.empty() {
		return 0
	}
	return w.entries[0].Zxid
}

func (w *window) last() proto.Zxid {
	if w.empty() {
		return 0
	}
	return w.entries[len(w.entries)-1].Zxid
}

// add appends e unless it is there. An entry that does not follow the last one
// starts the window anew: a learner that was sent a window with a hole would
// lose transactions for good.
func (w *window) add(e Entry) {
	if last := w.last(); !w.empty() {
		if e.Zxid <= last {
			return
		}
		if e.Zxid != last+1 && e.Zxid.Epoch() == last.Epoch() {
			w.clear()
		}
	}
	if w.empty() {
		w.before = 0
	}
	if n := len(w.entries); n == cap(w.entries) {
		// trim drops entries from the front, so append's own growth would copy the window every few hundred writes.
		w.entries = slices.Grow(w.entries, min(8*n, windowGrowth))
	}
	w.entries = append(w.entries, e)
	w.bytes += int64(len(e.Data))
}

// load fills an empty window with the tail of the log on disk, whose history ends at last.
func (w *window) load(tail []Entry, last proto.Zxid) {
	for _, e := range tail {
		w.add(e)
	}
	if w.last() != last {
		w.clear()
	}
	w.trim(last)
}

// trim drops the oldest entries past the limits, but none after keep.
func (w *window) trim(keep proto.Zxid) {
	drop := 0
	for drop < len(w.entries)-1 && w.entries[drop].Zxid <= keep && (len(w.entries)-drop > w.max || w.bytes > w.maxBytes) {
		w.bytes -= int64(len(w.entries[drop].Data))
		drop++
	}
	if drop == 0 {
		return
	}
	w.before = w.entries[drop-1].Zxid
	clear(w.entries[:drop])
	w.entries = w.entries[drop:]
}

// truncate drops all entries after z.
func (w *window) truncate(z proto.Zxid) {
	n := w.after(z)
	for _, e := range w.entries[n:] {
		w.bytes -= int64(len(e.Data))
	}
	clear(w.entries[n:])
	w.entries = w.entries[:n]
}

func (w *window) clear() { w.entries, w.bytes = nil, 0 }

// after is the index of the first entry past z.
func (w *window) after(z proto.Zxid) int {
	return sort.Search(len(w.entries), func(i int) bool { return w.entries[i].Zxid > z })
}
