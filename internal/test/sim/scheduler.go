// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"context"
	"log/slog"
	"time"

	"paddock/internal/data/session"
)

// scheduler is the pipeline.Scheduler of one process.
type scheduler struct {
	v       *service
	boot    time.Duration
	wall    time.Time // at boot
	inTimer bool      // a timer runs, called directly by the run's loop
}

func newScheduler(v *service) *scheduler {
	r := v.s.r
	c := &scheduler{v: v, boot: r.now, wall: time.Unix(1_700_000_000, 0)}
	if r.earlier {
		c.wall = c.wall.Add(-24 * time.Hour)
	}
	if !r.set.clockless {
		c.wall = c.wall.Add(r.now)
	}
	return c
}

func (c *scheduler) Now() time.Time {
	return c.wall.Add(time.Duration(float64(c.v.s.r.now-c.boot) * c.v.s.rate))
}

func (c *scheduler) Since(t time.Time) time.Duration { return c.Now().Sub(t) }

func (c *scheduler) Go(f func()) { c.v.soon(f) }

func (c *scheduler) AfterFunc(d time.Duration, f func()) (stop func() bool) {
	s, pending := c.v.s, true
	stop = func() bool {
		was := pending
		pending = false
		return was
	}
	s.r.after(time.Duration(float64(d)/s.rate)+1, func() {
		c.inTimer = true
		s.when(c.v.gen, func() {
			if stop() {
				f()
			}
		})
		c.inTimer = false
	})
	return stop
}

// stall may suspend the running timer while the rest of the run goes on, elections
// included. Only one timer stalls at a time, because it waits on the stack.
func (c *scheduler) stall() {
	v, s, r := c.v, c.v.s, c.v.s.r
	if !c.inTimer || r.stalled || r.healed || v.mode != leading || !r.chance(r.set.stalls) {
		return
	}
	r.trace("timer-stalls", s.id)
	v.pipe.Sessions().Each(func(x *session.Session) {
		if x.Closing() {
			v.doomed[x.ID()], r.ending[x.ID()] = true, true
		}
	})
	r.stalled = true
	until := r.now + r.outage()
	r.loop(func() bool { return r.now >= until && !(s.paused && s.alive) })
	r.stalled = false
}

// logHandler traces the pipeline's log. Expiry logs each session between deciding
// its end and proposing it, with no lock held. That is the one place where the
// simulator can interrupt the pipeline.
type logHandler struct {
	slog.Handler
	c *scheduler
}

func (logHandler) Enabled(context.Context, slog.Level) bool { return true }

func (h logHandler) Handle(_ context.Context, line slog.Record) error {
	s := h.c.v.s
	s.r.trace(line.Message, s.id)
	if line.Message == "session expired" {
		h.c.stall()
	}
	return nil
}
