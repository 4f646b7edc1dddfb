// SPDX-License-Identifier: Apache-2.0

package reply

import (
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"

	"paddock/internal/test/testutil"
)

func newOuts(n int, sum int64) (*Budget, []Queue) {
	all, outs := NewBudget(sum), make([]Queue, n)
	for i := range outs {
		outs[i].Init(all, 4*crowded, func() {})
	}
	return all, outs
}

// queue adds a reply of n bytes.
func queue(o *Queue, n int) (overflow bool) {
	o.onOverflow = func() { overflow = true }
	o.AddFrames(make([]byte, n), &Header{})
	return overflow
}

func fill(o *Queue, s *Slot, record string) {
	o.Fill(s, append(make([]byte, HeaderLen), record...), &Header{})
}

// letters writes the queue out and returns the small letters in it.
func letters(o *Queue) (got string) {
	for b := o.Take(); b != nil; b = o.Take() {
		for _, c := range b.Bytes {
			if c >= 'a' && c <= 'z' {
				got += string(c)
			}
		}
		o.Put(b)
	}
	return got
}

// TestOutLimit: what was just made is sent, however much it is; what comes on top of
// too much is not.
func TestOutLimit(t *testing.T) {
	_, outs := newOuts(1, 0)
	o := &outs[0]
	if queue(o, 5*crowded) {
		t.Fatal("an answer above the limit is not sent")
	}
	b := o.Take()
	if b == nil || len(b.Bytes) != 5*crowded {
		t.Fatal("it is not there to be written")
	}
	if queue(o, 5*crowded) {
		t.Error("another one is not sent while the first is being written")
	}
	if !queue(o, 1) {
		t.Error("the limit holds nothing back")
	}
	if o.Put(b); o.Take() != nil {
		t.Error("there is something to be written past the limit")
	}
}

// TestOutSum: what waits for all clients is counted, and where it is too much each may
// only have a little.
func TestOutSum(t *testing.T) {
	all, outs := newOuts(3, 2*crowded)
	count := func(what string, want int) {
		t.Helper()
		if got := all.Used(); got != int64(want) {
			t.Errorf("%s: %d bytes are counted, want %d", what, got, want)
		}
	}
	queue(&outs[0], Small)
	count("a little", 0)
	queue(&outs[0], 1)
	count("more", Small+1)
	if outs[0].Crowded() {
		t.Error("a client has to wait while there is room")
	}
	queue(&outs[1], crowded)
	if !outs[0].Crowded() || outs[2].Crowded() {
		t.Error("most of the budget is not kept for clients without a backlog")
	}
	queue(&outs[2], 9*crowded)
	count("one client with much queued counts for half of the budget", Small+1+crowded+crowded)
	if !outs[1].Crowded() || !outs[0].Crowded() {
		t.Error("clients may have more than a little where there is no room")
	}
	b := outs[2].Take()
	count("being written", Small+1+crowded+crowded)
	outs[2].Put(b)
	count("written", Small+1+crowded)
	outs[1].Discard()
	outs[0].Discard()
	count("dropped", 0)
}

func TestCapacityFollowsSpareMemory(t *testing.T) {
	const gib = int64(1 << 30)
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(8 * gib))
	b := NewBudget(0)
	for spare, want := range map[int64]int64{-gib: 2 * gib, 6 * gib: 3 * gib, 100 * gib: 4 * gib} {
		b.SetSpare(spare)
		if got := b.Capacity(); got != want {
			t.Errorf("with %d spare bytes the capacity is %d, want %d", spare, got, want)
		}
	}
}

func TestReserveWaitsForAWrite(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		all, outs := newOuts(2, 2*crowded)
		queue(&outs[0], crowded)
		queue(&outs[1], crowded)
		got := false
		go func() { got = all.Reserve(crowded, func() bool { return true }) }()
		if synctest.Wait(); got {
			t.Fatal("a full budget had room")
		}
		outs[0].Put(outs[0].Take())
		if synctest.Wait(); !got {
			t.Error("the memory of a written reply is not reserved")
		}
		if all.Reserve(crowded, func() bool { return false }) {
			t.Error("memory was reserved twice")
		}
	})
}

func TestSlotsKeepTheOrder(t *testing.T) {
	_, outs := newOuts(1, 0)
	o := &outs[0]
	add := func(s string) { o.AddFrames([]byte(s), nil) }
	want := func(s string, idle bool) {
		t.Helper()
		if got := letters(o); got != s || o.Idle() != idle {
			t.Fatalf("wrote %q, idle %t; want %q, %t", got, o.Idle(), s, idle)
		}
	}
	add("a")
	first := o.Hold()
	add("c")
	second, third := o.Hold(), o.Hold()
	add("f")
	want("a", false)
	fill(o, second, "d")
	want("", false)
	fill(o, first, "b")
	add("g")
	want("bcd", false)
	// Close must not leave a hole before replies that are queued.
	o.Close()
	add("x")
	fill(o, o.Hold(), "y")
	fill(o, third, "e")
	want("efg", true)
	if o.queued != 0 || o.filled != 0 {
		t.Errorf("%d and %d bytes are still counted", o.queued, o.filled)
	}
}

// An event behind a reply that is larger than the limit does not disconnect the client.
func TestEventBehindALargeReply(t *testing.T) {
	_, outs := newOuts(1, 0)
	o := &outs[0]
	fill(o, o.Hold(), strings.Repeat(" ", 5*crowded)+"a")
	o.AddFrames([]byte("b"), nil)
	if got := letters(o); got != "ab" {
		t.Errorf("wrote %q", got)
	}
}

// Unread events stay within the budget, and a client that reads its events gets them all.
func TestUnreadEventsAreBounded(t *testing.T) {
	const limit, size = 8 * crowded, 10 << 10
	all, outs := newOuts(30, limit)
	event, read := make([]byte, size), 0
	for round := range 400 {
		for i := range outs {
			outs[i].AddFrames(event, nil)
		}
		if round%10 == 9 {
			if b := outs[0].Take(); b != nil {
				read += len(b.Bytes)
				outs[0].Put(b)
			}
		}
		if n := all.Used(); n > limit+int64(len(outs))*size {
			t.Fatalf("%d bytes wait, the budget is %d", n, limit)
		}
	}
	if read != 400*size {
		t.Errorf("the client that reads got %d bytes, want %d", read, 400*size)
	}
}

func TestShortAnswersThatAreNotReadCount(t *testing.T) {
	budget := NewBudget(1 << 20)
	var queues [60]Queue
	var unread [len(queues)]*Buffer
	for i := range queues {
		q := &queues[i]
		q.Init(budget, 0, nil)
		q.AddFrames(make([]byte, 20_000), &Header{})
		unread[i] = q.Take()
		q.Blocks(5_000)
	}
	var reader Queue
	reader.Init(budget, 0, nil)
	reader.Begin()
	reader.Cancel()
	if reader.ready != nil {
		t.Error("a client that waits for memory keeps a buffer")
	}
	if budget.Used() != 60*25_000 || budget.Free() != least || !queues[0].Crowded() || reader.Crowded() {
		t.Errorf("%d bytes are counted, and a reply may have %d", budget.Used(), budget.Free())
	}
	for i := range queues {
		free := budget.Free() == Small
		if budget.TryReserve(Small) != free {
			t.Fatalf("with %d bytes counted, a short reply waits: %t", budget.Used(), free)
		}
		if free {
			budget.Release(Small)
		}
		queues[i].Put(unread[i])
	}
	if budget.Used() != 0 || budget.Free() != Small || queues[0].Crowded() {
		t.Errorf("%d bytes stay counted", budget.Used())
	}
}

// A long list of children can be larger than the budget, and its client may read it slowly.
func TestOneLargeAnswerHoldsUpNoShortOnes(t *testing.T) {
	budget := NewBudget(512 << 20)
	budget.known.Store(16 << 20) // as beside a tree that takes most of the memory
	var q Queue
	q.Init(budget, 0, nil)
	q.AddFrames(make([]byte, 21<<20), &Header{})
	q.Take()
	q.Blocks(5_000)
	if budget.Free() != Small {
		t.Errorf("a reply may have %d bytes", budget.Free())
	}
}
