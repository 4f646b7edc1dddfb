// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"paddock/internal/consensus/zab"
	"paddock/proto"
)

func TestBatchWait(t *testing.T) {
	const us = time.Microsecond
	for _, tc := range []struct {
		name            string
		previous        []int
		size            int
		lastFlush, want time.Duration
	}{
		{"a single client", []int{1}, 1, 300 * us, 0},
		{"as many as before", []int{20}, 20, 300 * us, 0},
		{"fewer than before", []int{20}, 19, 300 * us, 300 * us},
		{"after a straggler", []int{20, 1}, 2, 300 * us, 300 * us},
		{"the others have left", []int{20, 1, 1}, 1, 300 * us, 0},
		{"a fast disk", []int{20}, 2, 30 * us, 30 * us},
		{"after a stall", []int{20}, 2, time.Minute, time.Millisecond},
	} {
		var b batcher
		for _, n := range tc.previous {
			b.add(slices.Repeat([]zab.Entry{{Zxid: 2}}, n), -time.Hour)
			b.take(-tc.lastFlush)
			b.committed(1, -us) // of an earlier batch
			b.committed(2, 0)
		}
		b.take(0)                // an empty batch does not count
		for i := range tc.size { // later entries do not extend the wait
			b.add(make([]zab.Entry, 1), time.Duration(i)*us)
		}
		var got time.Duration
		for b.waits(got) {
			got += us
		}
		if n := len(b.take(0)); got != tc.want || n != tc.size {
			t.Errorf("%s: %d entries after %v, want %d after %v", tc.name, n, got, tc.size, tc.want)
		}
	}
}

// together makes the loop take the events that put queues in one go.
func (r *driverRig) together(put func()) {
	then(r.peer, func(zab.Located) bool { put(); return true }, zab.Out{})
	r.events.put(zab.Located{})
}

// A batch that waits in vain is proposed without any further event.
func TestProposalsAreNotLeftBehind(t *testing.T) {
	r := newDriverRig(t)
	r.peer.mu.Lock()
	r.peer.asleep = true
	r.peer.mu.Unlock()
	r.become(t, leading(1))
	for i := range 200 {
		z := 1<<32 + proto.Zxid(2*i+1)
		then[zab.Propose](r.peer, nil, zab.Out{Commit: []zab.Entry{entry(z)}})
		r.events.put(proposals{zab.Propose{Entries: slices.Repeat([]zab.Entry{entry(z)}, 20)}, 1})
		r.awaitProposal(t, z)
		then[zab.Propose](r.peer, nil, zab.Out{Commit: []zab.Entry{entry(z + 1)}})
		r.propose(1, z+1)
		r.awaitProposal(t, z+1)
	}
}

// Adjacent proposals share a step, barriers and hand-overs keep their place, and the
// proposals of an epoch that is over do not reach the peer.
func TestOrderOfProposals(t *testing.T) {
	r := newDriverRig(t)
	r.become(t, leading(1))
	next := leading(2)
	then[zab.Oracle](r.peer, nil, zab.Out{Became: &zab.Status{Epoch: 1}})
	then[zab.Oracle](r.peer, nil, zab.Out{Became: &next})
	r.together(func() {
		r.propose(1, 1)
		r.propose(1, 2)
		r.events.put(zab.Barrier{})
		r.propose(1, 3)
		r.events.put(zab.HandOver{})
		r.propose(1, 4)
		r.events.put(zab.Oracle{}) // looking
		r.propose(1, 5)
		r.events.put(zab.Oracle{}) // leading again
		r.propose(1, 6)
		r.propose(2, 7)
	})
	r.awaitProposal(t, 7)
	r.peer.mu.Lock()
	defer r.peer.mu.Unlock()
	var got []string
	for _, ev := range r.peer.seen {
		switch ev := ev.(type) {
		case zab.Propose:
			got = append(got, fmt.Sprintf("%d-%d", ev.Entries[0].Zxid, ev.Entries[len(ev.Entries)-1].Zxid))
		case zab.Barrier, zab.HandOver:
			got = append(got, fmt.Sprintf("%T", ev))
		}
	}
	if want := "[1-2 zab.Barrier 3-3 zab.HandOver 7-7]"; fmt.Sprint(got) != want {
		t.Errorf("the peer saw %v, want %s", got, want)
	}
}
