// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"math/rand/v2"
	"time"
)

// A backoff spreads out clients that race for one znode, since each loser costs a write.
// Its pauses are random multiples of the time that the lost attempt took.
type backoff struct {
	began time.Time     // the current attempt
	slots time.Duration // the largest multiple
}

// maxSlots leaves room for the attempts of a few hundred clients.
const maxSlots = 256

func newBackoff() *backoff { return &backoff{time.Now(), 1} }

// wait pauses after an attempt that another client has won.
func (b *backoff) wait(ctx context.Context) error {
	slot := min(max(time.Since(b.began), time.Millisecond), 50*time.Millisecond)
	b.slots = min(4*b.slots, maxSlots)
	select {
	case <-time.After(rand.N(b.slots * slot)):
		b.began = time.Now()
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
