// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"sync"
	"time"
)

// Scheduler provides the pipeline's clock, timers and goroutines, so that the simulator can run it on virtual time. Go
// and AfterFunc never call f synchronously.
type Scheduler interface {
	Now() time.Time
	Since(t time.Time) time.Duration
	Go(f func())
	AfterFunc(d time.Duration, f func()) (stop func() bool)
}

// system is the Scheduler of a real server.
type system struct{}

func (system) Now() time.Time                  { return time.Now() }
func (system) Since(t time.Time) time.Duration { return time.Since(t) }
func (system) Go(f func())                     { go f() }

func (system) AfterFunc(d time.Duration, f func()) func() bool { return time.AfterFunc(d, f).Stop }

// repeat calls f after d, and then again after the time that f returns. When stop
// returns, f is not running and is not called again.
func repeat(s Scheduler, d time.Duration, f func() time.Duration) (stop func()) {
	var (
		mu     sync.Mutex
		cancel func() bool // nil once stopped
		run    func()
	)
	run = func() {
		mu.Lock()
		defer mu.Unlock()
		if cancel != nil {
			cancel = s.AfterFunc(f(), run)
		}
	}
	mu.Lock()
	defer mu.Unlock()
	cancel = s.AfterFunc(d, run)
	return func() {
		mu.Lock()
		defer mu.Unlock()
		if cancel != nil {
			cancel()
			cancel = nil
		}
	}
}
