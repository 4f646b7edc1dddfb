// SPDX-License-Identifier: Apache-2.0

package procs

import (
	"context"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

func TestRule(t *testing.T) {
	for _, c := range []struct {
		name    string
		from    rule
		used    []float64
		windows int // of each used
		single  bool
	}{
		{"idle for not long enough", rule{}, []float64{0}, minCalm - 1, false},
		{"idle", rule{}, []float64{0}, minCalm, true},
		{"work now and then keeps all", rule{}, []float64{0, 1, 0}, minCalm - 1, false},
		{"one would not do", rule{}, []float64{1.05}, 5 * minCalm, false},
		{"one might do", rule{}, []float64{0.95}, minCalm, true},
		{"one that is busy becomes all at once", rule{single: true}, []float64{0.95}, 1, false},
		{"one that often waits does not", rule{single: true}, []float64{0.9}, 5 * minCalm, true},
		{"a success forgets failed trials", rule{single: true, backoff: maxCalm}, []float64{0, 2, 0}, 2 * minCalm, true},
	} {
		r := c.from
		for _, u := range c.used {
			for range c.windows {
				r.observe(u)
			}
		}
		if r.single != c.single {
			t.Errorf("%s: single is %v", c.name, r.single)
		}
	}
}

// Only a small machine drops to one processor. It returns to Go's current default,
// whatever it had before: a container's limit may have changed.
func TestMachineSizes(t *testing.T) {
	runtime.SetDefaultGOMAXPROCS()
	defer runtime.SetDefaultGOMAXPROCS()
	limit := runtime.GOMAXPROCS(0)
	for _, c := range []struct{ had, idle, loaded int }{{2, 1, limit}, {4, 1, limit}, {5, 5, 5}, {64, 64, 64}} {
		runtime.GOMAXPROCS(c.had)
		update(func() { state.rule.single = true })
		idle := runtime.GOMAXPROCS(0)
		update(func() { state.rule.single = false })
		if loaded := runtime.GOMAXPROCS(0); idle != c.idle || loaded != c.loaded {
			t.Errorf("%d idle and %d loaded, want %+v", idle, loaded, c)
		}
	}
}

// The procs stage of .ci/run relies on this.
func TestEnvironmentWins(t *testing.T) {
	t.Setenv("GOMAXPROCS", "2")
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Patience)
	defer cancel()
	if Follow(ctx); ctx.Err() != nil {
		t.Error("Follow ran although GOMAXPROCS is set")
	}
}

// Two processors are little busier than one would be. Whether one is enough shows
// when it is tried: where it is, it stays; where not, that is found out less and less
// often.
func TestTrials(t *testing.T) {
	for _, c := range []struct {
		name        string
		alone       float64 // what is used of one processor
		least, most int     // of 10,000 windows with one
	}{
		{"enough", 0.8, 10000 - minCalm, 10000 - minCalm},
		{"not enough", 0.97, 5, 20},
	} {
		var r rule
		one := 0
		for range 10000 {
			used := 0.98
			if r.single {
				used = c.alone
				one++
			}
			r.observe(used)
		}
		if one < c.least || one > c.most {
			t.Errorf("%s: one processor for %d windows, want %d to %d", c.name, one, c.least, c.most)
		}
	}
}

// The process itself: bored down to one processor, all of them for the time of
// Busy, two as soon as there is work for two, all of them in the end.
func TestFollow(t *testing.T) {
	t.Setenv("GOMAXPROCS", "")
	runtime.SetDefaultGOMAXPROCS()
	most := runtime.GOMAXPROCS(0)
	if most < 2 || most > smallMachine {
		t.Skipf("%d processors", most)
	}
	testutil.VirtualTime(t, func(t *testing.T) {
		// The load is simulated, since a busy machine gives a spinning test only a part of a core.
		var loadedSince atomic.Pointer[time.Time]
		used := func() (time.Duration, bool) {
			if since := loadedSince.Load(); since != nil {
				return time.Since(*since), true
			}
			return 0, true
		}
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan struct{})
		go func() { defer close(ended); follow(ctx, used) }()
		until := func(what string, ok func(n int) bool) {
			t.Helper()
			for deadline := time.Now().Add(time.Minute); !ok(runtime.GOMAXPROCS(0)); time.Sleep(window / 10) {
				if time.Now().After(deadline) {
					t.Fatalf("%s: still %d processors", what, runtime.GOMAXPROCS(0))
				}
			}
		}
		until("idle", func(n int) bool { return n == 1 })
		done, other := Busy(), Busy()
		until("busy", func(n int) bool { return n == most })
		done()
		done() // counts once
		if n := runtime.GOMAXPROCS(0); n != most {
			t.Errorf("%d processors while something is still busy", n)
		}
		other()
		until("busy no longer", func(n int) bool { return n == 1 })

		loadedSince.Store(new(time.Now()))
		until("loaded", func(n int) bool { return n > 1 })
		cancel()
		<-ended
		if n := runtime.GOMAXPROCS(0); n != most {
			t.Errorf("%d processors after the end, want %d", n, most)
		}
		Busy()()
	})
}

func TestCPUTime(t *testing.T) {
	began := time.Now()
	before, ok := cpuTime()
	if !ok {
		t.Skip("the system does not report it")
	}
	const work = 100 * time.Millisecond
	for now := before; now-before < work; now, _ = cpuTime() {
		if time.Since(began) > time.Minute {
			t.Fatalf("a minute of spinning counts as %v", now-before)
		}
	}
	if took := time.Since(began); took < work/2 {
		t.Errorf("%v of spinning count as %v", took, work)
	}
}
