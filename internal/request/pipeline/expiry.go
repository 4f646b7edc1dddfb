// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"time"

	"paddock/internal/request/prepare"
	"paddock/proto"
)

// expiry is the timer that has the role expire sessions. Its goroutine owns the fields.
type expiry struct {
	p      *Pipeline
	period time.Duration
	ran    time.Duration // when it last ran
	paused time.Duration // the last Lease.Paused
	dueMs  int64         // no session expires earlier
}

func (p *Pipeline) startExpiry() (stop func()) {
	e := &expiry{p: p, period: max(p.opt.Tick/10, 5*time.Millisecond), ran: p.now()}
	e.dueMs = p.sessions.Next(e.ran.Milliseconds())
	return repeat(p.opt.Scheduler, e.period, func() time.Duration {
		e.run()
		return e.period
	})
}

func (e *expiry) run() {
	p := e.p
	// A server that does not lead discards the counted pauses, since becoming the leader starts all
	// timeouts again. So the contact is read before the role, or a new leader could discard a pause.
	contact := p.leases.last()
	role, now := p.role(), p.now()
	stopped, counted := e.ownPause(now), contact.Paused-e.paused
	e.paused = contact.Paused

	if _, leads := role.(*leader); !leads || !p.leases.enabled.Load() {
		e.addPause(now, stopped, 2*p.opt.Tick)
		e.expire(role, now)
		return
	}
	// The counted pauses include those of the leader's own process. Sessions expire as of Heard, and
	// not as of now, since later touches may not have arrived.
	e.addPause(now, counted, contact.Respite)
	if contact.Leads != 0 && contact.Heard >= contact.NoExpiryBefore {
		e.expire(role, contact.Heard-contact.Unsettled)
	}
}

// ownPause returns for how long the process was stopped since the last run, or 0 if the run is not
// a tick late.
func (e *expiry) ownPause(now time.Duration) time.Duration {
	gap := now - e.ran
	e.ran = now
	late := gap - e.period
	if late > time.Second {
		e.p.opt.Meters.Pauses.Took(late)
	}
	if gap <= e.p.opt.Tick {
		return 0
	}
	return max(0, late)
}

// addPause adds a pause to the timeouts of the sessions. The respite gives their clients the time to
// be heard again.
func (e *expiry) addPause(now, length, grace time.Duration) {
	if length <= 0 {
		return
	}
	lengthMs := length.Milliseconds() + 1 // rounded up, since a lease may rest on every part of it
	e.p.counts.ExpiryPausedMs.Add(lengthMs)
	e.p.sessions.Pause(now.Milliseconds(), lengthMs, grace.Milliseconds())
}

func (e *expiry) expire(role role, at time.Duration) {
	atMs := at.Milliseconds()
	if atMs < e.dueMs {
		return
	}
	role.expire(atMs)
	e.dueMs = e.p.sessions.Next(atMs)
}

// HeldSessions returns the number of sessions that this server would have expired by now, but for
// a pause. Only a leader or a single server has any.
func (p *Pipeline) HeldSessions() int {
	if _, leads := p.role().(*leader); !leads {
		return 0
	}
	usualDelay := p.opt.Tick / 2 // of the timer, and of a quorum's answer
	return p.sessions.Overdue((p.now() - usualDelay).Milliseconds())
}

// startReaper has a leader remove empty containers and expired TTL znodes. It sweeps the
// tree every ContainerPeriod, and removes at most ContainerMax znodes a minute.
func (p *Pipeline) startReaper() (stop func()) {
	var (
		paths []string
		swept time.Duration
	)
	return repeat(p.opt.Scheduler, p.opt.ContainerPeriod, func() time.Duration {
		switch l, ok := p.role().(*leader); {
		case !ok:
			paths, swept = nil, p.now()
		case len(paths) == 0:
			paths, swept = p.sweep(p.wallMs()), p.now()
		default:
			l.reap(paths[0])
			paths = paths[1:]
		}
		if len(paths) > 0 {
			return time.Minute / time.Duration(max(1, p.opt.ContainerMax))
		}
		return max(0, swept+p.opt.ContainerPeriod-p.now())
	})
}

// sweep returns the znodes that are due for removal at now (ms since 1970).
func (p *Pipeline) sweep(now int64) (paths []string) {
	p.tree.Expendable(func(path string, st proto.StatPersisted) {
		if prepare.Expired(&st, now, p.opt.ContainerUnused) {
			paths = append(paths, path)
		}
	})
	return paths
}

func (l *leader) reap(path string) {
	v := l.p.tree.View(0)
	exists := v.Find(path) != 0
	v.Close()
	if exists {
		l.p.counts.Reaped.Add(1)
		l.proposeOwn(proto.OpDeleteContainer, 0, path)
	}
}
