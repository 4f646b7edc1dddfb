// SPDX-License-Identifier: Apache-2.0

package reply

import (
	"bytes"
	"runtime"
	"testing"
)

func TestNewFrameReusesWrittenBuffers(t *testing.T) {
	const size = 500_000
	put := func(q *Queue, b *Buffer) { q.Put(b) }
	for _, c := range []struct {
		name   string
		after  func(*Queue, *Buffer)
		next   int
		reused bool
	}{
		{"same size", put, size, true},
		{"slightly smaller", put, size - 1000, true},
		{"larger", put, size + 1, false},
		{"much smaller", put, size / 2, false},
		{"still being written", func(*Queue, *Buffer) {}, size, false},
		{"after a garbage collection", func(q *Queue, b *Buffer) { q.Put(b); runtime.GC() }, size, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			reused := false
			for range 50 { // a sync.Pool may drop any item
				var q Queue
				budget := NewBudget(0)
				q.Init(budget, 0, nil)
				first := budget.NewFrame(size)[:HeaderLen+size]
				q.Fill(q.Hold(), first, &Header{})
				c.after(&q, q.Take())

				next := budget.NewFrame(c.next)
				if len(next) != HeaderLen || cap(next) < HeaderLen+c.next {
					t.Fatalf("frame has length %d and capacity %d", len(next), cap(next))
				}
				if other := budget.NewFrame(c.next); &other[0] == &next[0] {
					t.Fatal("two frames share a buffer")
				}
				reused = reused || &next[0] == &first[0]
			}
			if reused != c.reused {
				t.Errorf("reused = %v, want %v", reused, c.reused)
			}
		})
	}
}

func TestSharedValueIsCountedButNeverReused(t *testing.T) {
	value := bytes.Repeat([]byte("v"), 500_000)
	h := &Header{Xid: 7}
	want := append(AppendBuffer(h.Start(nil, 4+len(value)+len("stat")), value), "statevent"...)
	for range 50 { // a sync.Pool may drop any item
		var q Queue
		budget := NewBudget(0)
		q.Init(budget, 0, nil)
		slot := q.Hold()
		q.AddFrames([]byte("event"), nil)
		q.FillShared(slot, append(budget.NewFrame(4), "stat"...), Shared{Count: len(value), Bytes: value}, h)
		if budget.Used() != int64(len(want)) {
			t.Fatalf("the budget counts %d bytes, want %d", budget.Used(), len(want))
		}
		var got []byte
		shared := false
		for b := q.Take(); b != nil; b = q.Take() {
			got = append(got, b.Bytes...)
			shared = shared || &b.Bytes[0] == &value[0]
			q.Put(b)
		}
		if !bytes.Equal(got, want) || !shared || budget.Used() != 0 {
			t.Fatalf("wrote %d of %d bytes; shared: %v; still counted: %d", len(got), len(want), shared, budget.Used())
		}
		if &budget.NewFrame(len(value) - HeaderLen)[0] == &value[0] {
			t.Fatal("a new frame would overwrite the value")
		}
	}
}

func TestSharedListCountsAsGarbageOnce(t *testing.T) {
	list, budget := make([]byte, 500_000), NewBudget(0)
	for reader := range 10 {
		var q Queue
		q.Init(budget, 0, nil)
		q.FillShared(q.Hold(), budget.NewFrame(0), Shared{Count: 1, Bytes: list, Fresh: reader == 0}, &Header{})
		for b := q.Take(); b != nil; b = q.Take() {
			q.Put(b)
		}
	}
	if got := budget.garbage.Load(); got != int64(len(list)) {
		t.Errorf("ten readers leave %d bytes of garbage, want %d", got, len(list))
	}
}
