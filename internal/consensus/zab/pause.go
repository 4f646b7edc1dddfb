// SPDX-License-Identifier: Apache-2.0

package zab

import "time"

// A pause is a time in which a quorum has no word from its leader. The learners keep their clients
// through a pause, on the word of that quorum (Contact.Vouched). So the leader must add the pause to
// the timeouts of the sessions. Otherwise it would expire a session whose client still gets answers,
// and a lock would have two holders (docs/internals/consensus.md#leases).
//
// Invariant: the leader counts a vouched pause before it expires any session that was due during or
// after that pause. The leader expires sessions only up to Contact.Heard, which needs the answers of a
// quorum. That quorum shares a voter with the one that has vouched, and this voter reports its silence
// in its next answer.

// Respite is the number of ticks that a session gets after its first pause, so that its client can be
// heard again. Later pauses add only their length, until the client has been heard.
const Respite = 2

// silenceReport is what a voter's answer says about the time before it.
type silenceReport int

const (
	noSilence silenceReport = iota

	// silenceEnded says that the voter had no word from a leader, and may have vouched for that.
	silenceEnded

	// silenceEndedMaybeOld says the same of a voter that may have vouched to paddock e7dcb21. That
	// version renews the respite of its clients in every pause, not only in the first.
	silenceEndedMaybeOld
)

// reportOf returns what an answer with these bits says. The first answer on a link reports a
// silence in any case, since a voter that has restarted has forgotten what it vouched for.
func reportOf(bits answerBits, first bool) silenceReport {
	switch {
	case bits&answerLapsed == 0 && !first:
		return noSilence
	case bits&answerOneRespite != 0:
		return silenceEnded
	}
	return silenceEndedMaybeOld
}

// advanceHeard advances Contact.Heard, and counts the pause that has ended, if there was one.
func (l *leader) advanceHeard(report silenceReport) {
	if !l.serving {
		return
	}
	p, c := l.p, &l.p.contact
	heard := l.since(func(f *learnerLink) time.Duration { return f.answered })
	advances := heard > c.Heard

	// No quorum can have vouched while the leader's contact was fresh.
	voterReported := report != noSilence && p.opt.Heartbeat > 0 && p.now-c.Heard >= p.opt.lapse()
	// Apache's followers report no silence, and a leader that is a quorum by itself needs no answer.
	leaderSawGap := advances && p.now-l.renewed > p.opt.Tick
	if voterReported || leaderSawGap {
		c.Paused += p.now - max(c.Heard, l.countedTo)
		l.countedTo = p.now
	}
	if voterReported && report == silenceEndedMaybeOld {
		c.NoExpiryBefore = p.now + p.opt.respite()
	}

	c.Leads = p.epoch
	if advances {
		c.Heard = heard
		l.renewed = p.now
	}
}

// vouch records that a quorum had no leader at the time at, if the answers so far show that.
func (p *Peer) vouch(at time.Duration) {
	c := &p.contact
	since := at - p.opt.Suspect
	if at <= c.Vouched || p.silent() == 0 || !p.quorumSilent(since, at) {
		return
	}
	if c.Vouched < since && p.quorumSilent(c.Vouched, at) { // it is still the same pause
		since = c.Vouched
	}
	c.VouchedSince = since
	c.Vouched = at
	c.Heard = max(c.Heard, at)
}

// quorumSilent reports whether a quorum of voters had no word from a leader between two times.
func (p *Peer) quorumSilent(since, until time.Duration) bool {
	return p.agree(until, p.word <= since, func(w *witness) bool { return w.quiet <= since })
}

// noOldLeasesRemain reports whether every lease that rests on this server's word has at most one
// respite. This process vouches to no other kind of learner. But the process before it may have been
// paddock e7dcb21, and the leases that it vouched for last for a respite.
func (p *Peer) noOldLeasesRemain() bool { return p.now-p.started >= p.opt.respite() }

func (o *Options) respite() time.Duration { return Respite * o.Tick }
