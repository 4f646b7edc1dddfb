// SPDX-License-Identifier: Apache-2.0

package liveness

import (
	"fmt"
	"time"

	"paddock/proto"
)

// Health says how a server itself is doing.
type Health struct {
	Stalled bool // a call to the disk hangs
	Busy    bool // the server has a backlog, and reads nothing from the quorum port
}

// stall is what a server knows of its own delays (docs/internals/consensus.md#disk-stalls).
type stall struct {
	stalledSince, busySince time.Duration

	awake      time.Duration // since then the process has run and read without a break
	staleUntil time.Duration // a packet that is read before then may have waited through a long break

	decided   proto.Zxid    // the last committed transaction
	decidedAt time.Duration // when the ensemble last committed, or had nothing to commit
	keptUp    time.Duration // from then on, the ensemble has kept committing what this server has not logged

	retreated bool // the server has left its role because of its disk, which still hangs
	cutOff    bool // the server has left its last serving role after a silence for which nobody vouched
}

// Wake is called before each event. due is when the server had asked to be woken, or 0. After a pause of its
// own, a server starts every wait again. Otherwise servers that were paused together would all suspect
// the leader at once.
func (d *Detector) Wake(now, due time.Duration) {
	s := &d.stall
	wasPaused := due != 0 && now-due > d.Suspect*2/5 // a shorter pause cannot look like a silent leader
	var pause time.Duration
	switch {
	case d.Health.Busy:
		pause = now - s.busySince
	case wasPaused:
		pause = now - due
		// A flush that was paused with the process is no hanging disk.
		s.keptUp = now
		s.stalledSince = now + d.Suspect
	default:
		return
	}
	s.awake = now
	if pause > d.Tick/2 {
		s.staleUntil = now + d.Tick/4
	}
}

// SetHealth records a change of the server's health. It returns for how long the server has not read.
func (d *Detector) SetHealth(now time.Duration, h Health) (notRead time.Duration) {
	s := &d.stall
	was := d.Health
	d.Health = h
	if h.Stalled && !was.Stalled {
		s.stalledSince = max(s.stalledSince, now)
	}
	if !h.Stalled {
		s.retreated = false
	}
	if was.Busy {
		return now - s.busySince
	}
	if h.Busy {
		s.busySince = now
	}
	return 0
}

// Progress is how far a server and its ensemble have got.
type Progress struct {
	Decided proto.Zxid // committed by a quorum
	Durable proto.Zxid // on this server's disk
	Waiting bool       // a proposal is not committed yet
	HoldsUp bool       // a quorum has logged that proposal, and only this server's disk delays its commit
}

// RecordProgress is called after each event.
func (d *Detector) RecordProgress(now time.Duration, p Progress) {
	s := &d.stall
	if !p.Waiting || p.Decided != s.decided || d.Health.Busy {
		s.decided = p.Decided
		s.decidedAt = now
	}
	othersAreNoFaster := p.Decided <= p.Durable || d.Stuck(now)
	if othersAreNoFaster && !p.HoldsUp {
		s.keptUp = now
	}
}

// Stuck reports whether the ensemble has proposals, and has committed none for a while. Then no quorum of
// disks works, and an election would need the same disks.
func (d *Detector) Stuck(now time.Duration) bool { return now-d.stall.decidedAt >= d.longestDelay() }

// Retreat returns why this server must leave a role that it holds up, or "". A server cannot vote until its
// disk is done, so the others go on without it. leads says that it is the elected leader, and needed that
// its followers are no quorum without it, or still wait for their own disks.
func (d *Detector) Retreat(v View, leads, needed bool) (why string) {
	s := &d.stall
	outpaced := v.Now-s.keptUp > d.Suspect
	switch {
	case v.Role == Looking:
		return ""
	case d.Health.Busy && v.Now >= s.busySince+d.SyncLimit:
		return fmt.Sprintf("this server has read nothing from its peers for %s, "+
			"because it is behind in logging or applying transactions", d.SyncLimit)
	case !d.Health.Stalled:
		return ""
	case v.serves() && outpaced && !needed:
		s.retreated = true
		return "this server's disk I/O is stalled, and a quorum can continue without it"
	case leads && !v.serves() && !needed && v.Now >= s.stalledSince+d.Backoff.wasted: // all disks may be that slow
		return "this server's disk I/O is stalled, so it cannot start its epoch"
	}
	return ""
}

// Away reports whether other servers may well serve while this one cannot, so that its clients should move.
func (d *Detector) Away(v View) bool {
	s := &d.stall
	if v.serves() {
		return false
	}
	othersMayHaveElected := v.Now >= d.Lease.Heard+d.SyncLimit+d.Tick/2
	stillCutOff := s.cutOff && v.Role == Looking && othersMayHaveElected
	return s.retreated || stillCutOff || (d.Health.Stalled && d.aVoterServes(v))
}

// aVoterServes reports whether a voter has said that it serves, since this server's disk began to hang.
func (d *Detector) aVoterServes(v View) bool {
	since := max(d.stall.stalledSince, d.questions.first)
	for _, id := range v.Voters {
		r := d.remote(id)
		if r.last.Serves != 0 && r.asked >= since {
			return true
		}
	}
	return false
}
