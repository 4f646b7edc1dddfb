// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"time"

	"paddock/proto"
)

// logs reports whether this server logs transactions. An observer need not, since it promises
// nothing and can get them again. They then count as durable until the process ends.
func (p *Peer) logs() bool { return !p.opt.NoLog || p.role != proto.Observing }

// saveVolatile runs before a server with unlogged transactions looks for a leader. An observer
// keeps them in memory. A server that has become a voter must save them first; then it returns
// false.
func (p *Peer) saveVolatile() bool {
	if p.lastCommitted <= p.logged {
		// It was a voter until lately, and has acknowledged what the disk has.
		p.truncate(p.logged)
		p.volatile, p.durable = false, p.last
		return true
	}
	p.truncate(p.lastCommitted)
	if p.observer() {
		return true
	}
	p.volatile = false
	p.disk(DiskOp{Snapshot: true}, 0, nil)
	p.diskWaiters = append(p.diskWaiters, diskWaiter{op: p.opsIssued, zxid: p.lastCommitted, snap: true})
	return false
}

// jitter returns a random duration below d.
func (p *Peer) jitter(d time.Duration) time.Duration {
	if d <= 0 {
		return 0
	}
	return time.Duration(p.opt.Rand.Int63n(int64(d)))
}
