// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"sync"
	"time"
)

// TokenBucket limits the rate of new connections (docs/protocol/client.md#connection-throttle). The exported fields are
// Apache ZooKeeper's connection_throttle settings, and are immutable.
type TokenBucket struct {
	Capacity, FillCount        int
	FillTime                   time.Duration
	NewCost, RenewCost         int
	FreezeTime                 time.Duration // minimum time between changes to drop; <= 0 is off
	Increase, Decrease, Margin float64

	mu       sync.Mutex
	tokens   int
	filled   time.Time
	drop     float64 // probability of dropping a connection
	adjusted time.Time
}

// take spends the tokens for one connection, and reports false if it must be dropped. renew means that it resumes a
// session. random is uniform in [0, 1).
func (t *TokenBucket) take(renew bool, now time.Time, random float64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.filled.IsZero() {
		t.tokens, t.filled, t.adjusted = t.Capacity, now, now
	}
	if n := int(now.Sub(t.filled) / max(t.FillTime, time.Microsecond)); n > 0 {
		t.tokens = min(t.Capacity, t.tokens+min(n, t.Capacity+1)*t.FillCount)
		t.filled = t.filled.Add(time.Duration(n) * max(t.FillTime, time.Microsecond))
	}
	if t.FreezeTime > 0 && now.Sub(t.adjusted) >= t.FreezeTime {
		t.adjusted = now
		switch missing := float64(t.Capacity - t.tokens); {
		case t.tokens <= 0:
			t.drop = min(1, t.drop+t.Increase)
		case missing <= t.Margin*float64(t.Capacity):
			t.drop = max(0, t.drop-t.Decrease)
		}
	}
	if t.drop > 0 && random < t.drop {
		return false
	}
	cost := t.NewCost
	if renew {
		cost = t.RenewCost
	}
	if t.tokens < cost {
		return false
	}
	t.tokens -= cost
	return true
}

// state returns the missing tokens and the drop probability, as of the last connection. t may be nil.
func (t *TokenBucket) state() (deficit int, drop float64) {
	if t == nil {
		return 0, 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.filled.IsZero() {
		return 0, 0
	}
	return t.Capacity - t.tokens, t.drop
}
