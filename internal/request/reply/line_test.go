// SPDX-License-Identifier: Apache-2.0

package reply

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/test/testutil"
)

const mib = 1 << 20

// A caller waits in Reserve until the test ends, or until gone is set.
type caller struct{ got, gone atomic.Bool }

func waitFor(t *testing.T, b *Budget, n int64) *caller {
	c, done := new(caller), make(chan struct{})
	go func() {
		defer close(done)
		c.got.Store(b.Reserve(n, func() bool { return !c.gone.Load() }))
	}()
	t.Cleanup(func() {
		c.gone.Store(true)
		<-done
	})
	synctest.Wait()
	return c
}

// fullBudget has 8 MiB, which are reserved in parts of 1 MiB.
func fullBudget() *Budget {
	b := NewBudget(8 * mib)
	for range 8 {
		b.TryReserve(mib)
	}
	return b
}

func release(b *Budget, parts int) {
	for range parts {
		b.Release(mib)
	}
	synctest.Wait()
}

func TestWaitersAreServedInOrder(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		b := fullBudget()
		var callers []*caller
		for range 50 {
			callers = append(callers, waitFor(t, b, mib))
			time.Sleep(70 * time.Millisecond)
		}
		for turn := range callers {
			b.Release(mib)
			if b.TryReserve(mib) {
				t.Fatalf("a newcomer overtakes waiter %d", turn)
			}
			synctest.Wait()
			for i, c := range callers {
				if c.got.Load() != (i <= turn) {
					t.Fatalf("at turn %d, waiter %d has memory: %t", turn, i, c.got.Load())
				}
			}
		}
	})
}

func TestSmallerWaitersDoNotOvertake(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		b := fullBudget()
		large, small := waitFor(t, b, 3*mib), waitFor(t, b, mib)
		release(b, 2)
		if small.got.Load() || b.TryReserve(mib) {
			t.Error("the memory that the first waiter needs goes to a later one")
		}
		if !b.TryReserve(Small) {
			t.Error("a small reply must wait")
		}
		b.Release(Small)
		if release(b, 1); !large.got.Load() || small.got.Load() {
			t.Errorf("the first has memory: %t; the second: %t", large.got.Load(), small.got.Load())
		}
	})
}

// The rest of the memory is held by a client that reads slowly or not at all.
func TestFirstWaiterBlocksOnlyBriefly(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		b := fullBudget()
		large, small := waitFor(t, b, 3*mib), waitFor(t, b, mib)
		release(b, 2)
		time.Sleep(patience)
		if synctest.Wait(); !small.got.Load() {
			t.Error("the second waiter is still blocked")
		}
		if release(b, 2); !large.got.Load() {
			t.Error("the first waiter has lost its place")
		}
	})
}

func TestWaitersThatLeave(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		b := fullBudget()
		callers := []*caller{waitFor(t, b, mib), waitFor(t, b, mib), waitFor(t, b, mib), waitFor(t, b, mib)}
		for _, i := range []int{0, 1, 3} {
			callers[i].gone.Store(true)
		}
		time.Sleep(2 * time.Second)
		release(b, 8)
		for i, c := range callers {
			if c.got.Load() != (i == 2) {
				t.Errorf("waiter %d has memory: %t", i, c.got.Load())
			}
		}
		if b.Used() != mib || !b.TryReserve(mib) {
			t.Errorf("%d bytes are counted, or the line is not empty", b.Used())
		}
	})
}

func TestWaiterThatIsServedAsItLeavesOwnsTheMemory(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		b := fullBudget()
		got := b.Reserve(mib, func() bool {
			b.Release(mib)
			return false
		})
		if !got || b.Used() != 8*mib {
			t.Errorf("reserved: %t; %d bytes are counted", got, b.Used())
		}
	})
}
