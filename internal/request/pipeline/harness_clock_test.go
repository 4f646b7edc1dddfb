// SPDX-License-Identifier: Apache-2.0

package pipeline_test

import (
	"slices"
	"time"
)

// clock is a Scheduler on virtual time. Its work runs in advance, on the test's
// goroutine.
type clock struct {
	now    time.Time
	timers []*timer // the earliest first
}

type timer struct {
	at time.Time
	f  func()
}

func (c *clock) Now() time.Time                  { return c.now }
func (c *clock) Since(t time.Time) time.Duration { return c.now.Sub(t) }
func (c *clock) Go(f func())                     { c.AfterFunc(0, f) }

func (c *clock) AfterFunc(d time.Duration, f func()) (stop func() bool) {
	t := &timer{c.now.Add(max(d, 0)), f}
	c.timers = append(c.timers, t)
	slices.SortStableFunc(c.timers, func(a, b *timer) int { return a.at.Compare(b.at) })
	return func() bool {
		i := slices.Index(c.timers, t)
		if i >= 0 {
			c.timers = slices.Delete(c.timers, i, i+1)
		}
		return i >= 0
	}
}

// advance moves the time by d and runs the work that is due.
func (c *clock) advance(d time.Duration) {
	end := c.now.Add(d)
	for len(c.timers) > 0 && !c.timers[0].at.After(end) {
		t := c.timers[0]
		c.now, c.timers = t.at, c.timers[1:]
		t.f()
	}
	c.now = end
}
