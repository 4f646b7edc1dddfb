// SPDX-License-Identifier: Apache-2.0

package replica

import "time"

// Flush says how long a batch waits for more transactions before it is written.
// By default it does not wait.
type Flush struct {
	Delay    time.Duration // the longest wait; 0: none
	Poll     time.Duration // the wait ends when no transaction arrives for this long; 0: Delay
	MaxBatch int           // this many transactions end the wait; 0: no limit
}

// Gather waits for a batch to fill. size returns the number of its transactions.
// grown delivers a token when the batch has grown, and ends the wait when it is
// closed. Gather uses up tokens, so the caller must take the batch afterwards.
func (f Flush) Gather(size func() int, grown <-chan struct{}) {
	if f.Delay <= 0 {
		return
	}
	poll := f.Delay
	if f.Poll > 0 {
		poll = f.Poll
	}
	end := time.Now().Add(f.Delay)
	for open := true; open; {
		n, left := size(), time.Until(end)
		if n == 0 || left <= 0 || f.MaxBatch > 0 && n >= f.MaxBatch {
			return
		}
		select {
		case _, open = <-grown:
		case <-time.After(min(poll, left)):
			return
		}
	}
}
