// SPDX-License-Identifier: Apache-2.0

package zab

// An epoch has 2^32-2 zxids. When they run out the leader ends the epoch
// (docs/protocol/quorum.md#zxid-rollover). It stops proposing, commits its proposals, and
// hands over to a follower or stands for election again. Waiting requests stay in the
// pipelines for the next epoch. Apache's leader steps down at once, and clients lose their
// connections.

// roll ends the epoch as soon as no proposal is in flight.
func (l *leader) roll() {
	l.transferring, l.epochExhausted = true, true
	l.tryLeave()
}

// rollEarly runs at each round of pings. Near the end of the epoch it rolls at the first idle
// moment, when no client notices.
func (l *leader) rollEarly() {
	const parts = 64
	left := l.p.opt.CounterMax - l.proposed.Counter()
	if l.serving() && !l.transferring && !l.commitsStopped && left < l.p.opt.CounterMax/parts &&
		l.proposed == l.proposedAtLastCheck && l.p.lastCommitted == l.p.last {
		l.roll()
	}
	l.proposedAtLastCheck = l.proposed
}
