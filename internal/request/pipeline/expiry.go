// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"time"

	"paddock/internal/request/prepare"
	"paddock/proto"
)

// startExpiry has the role expire sessions at the end of each tick.
func (p *Pipeline) startExpiry() (stop func()) {
	period := max(p.opt.Tick/10, 5*time.Millisecond)
	last, held := p.now(), time.Duration(0)
	dueMs := p.sessions.Next(last.Milliseconds())
	return repeat(p.opt.Scheduler, period, func() time.Duration {
		role, now := p.role(), p.now()
		deaf := now - last
		if late := deaf - period; late > time.Second {
			p.opt.Meters.Pauses.Took(late)
		}
		if last = now; deaf > p.opt.Tick {
			// The process was stopped. The clients get as much time again to be heard.
			dueMs = max(dueMs, (now + min(deaf, p.terms.Load().longestTimeout)).Milliseconds())
		}
		if _, leads := role.(*leader); leads && p.leased.Load() {
			// A session has been silent only for as long as a quorum has been heard.
			k := p.lastContact()
			if k.Hold > held {
				held = k.Hold
				dueMs = max(dueMs, min(k.Hold, now+p.terms.Load().longestTimeout).Milliseconds()+1)
			}
			if now = k.Heard; k.Leads == 0 {
				return period
			}
		}
		if now.Milliseconds() >= dueMs {
			dueMs = p.sessions.Next(now.Milliseconds())
			role.expire(now.Milliseconds())
		}
		return period
	})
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
		l.submitOwn(proto.OpDeleteContainer, 0, path)
	}
}
