// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

func TestGather(t *testing.T) {
	const ms = time.Millisecond
	for _, tc := range []struct {
		name     string
		flush    Flush
		arrivals int  // transactions after the first, one every 10 ms
		closed   bool // after the last of them
		want     time.Duration
	}{
		{"no delay", Flush{Poll: 15 * ms}, 3, false, 0},
		{"alone", Flush{Delay: 55 * ms}, 0, false, 55 * ms},
		{"a steady flow", Flush{Delay: 55 * ms, Poll: 15 * ms}, 9, false, 55 * ms},
		{"the flow stops", Flush{Delay: 55 * ms, Poll: 15 * ms}, 2, false, 35 * ms},
		{"a full batch", Flush{Delay: 55 * ms, MaxBatch: 3}, 9, false, 20 * ms},
		{"the server ends", Flush{Delay: 55 * ms}, 1, true, 10 * ms},
	} {
		t.Run(tc.name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				var arrived atomic.Int32
				var wg sync.WaitGroup
				defer wg.Wait()
				grown := make(chan struct{}, tc.arrivals)
				wg.Go(func() {
					for range tc.arrivals {
						time.Sleep(10 * ms)
						arrived.Add(1)
						grown <- struct{}{}
					}
					if tc.closed {
						close(grown)
					}
				})
				began := time.Now()
				tc.flush.Gather(func() int { return 1 + int(arrived.Load()) }, grown)
				if got := time.Since(began); got != tc.want {
					t.Errorf("waited %v, want %v", got, tc.want)
				}
			})
		})
	}
}
