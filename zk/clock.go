// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"sync"
	"sync/atomic"
	"time"
)

// minSuspension is above the jitter between two clocks that are read one after the other.
const minSuspension = 10 * time.Millisecond

// A leaseClock is like Client.now, but also counts the time in which the machine was
// suspended. The monotonic clock may stop then, so the wall clock gains on it. A wall
// clock that is set forward looks the same, and ends leases early.
type leaseClock struct {
	born      time.Time
	suspended atomic.Int64 // the sum of the wall clock's gains

	mu   sync.Mutex
	lead time.Duration // of the wall clock, at the last reading
}

func (k *leaseClock) now() time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	t := time.Now()
	age := t.Sub(k.born)
	lead := t.Round(0).Sub(k.born) - age
	if gain := lead - k.lead; gain >= minSuspension {
		k.suspended.Add(int64(gain))
	}
	k.lead = lead
	return k.at(age)
}

// at converts a recent result of Client.now.
func (k *leaseClock) at(age time.Duration) time.Duration {
	return age + time.Duration(k.suspended.Load())
}
