// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"time"

	"paddock/proto"
)

// Health says how this server itself is doing. It comes when that changes.
type Health struct {
	Stalled bool // Out.Disk waits for a call that hangs
	Busy    bool // the driver has a backlog, and reads nothing from the quorum port
}

func (Health) event() {}

// stall is what a peer knows of its own delays (docs/internals/consensus.md#a-stalled-server).
type stall struct {
	health                  Health
	stalledSince, busySince time.Duration

	due        time.Duration // the last Out.Wake
	awake      time.Duration // since then the process has run and read without a break
	staleUntil time.Duration // packets that come before may have waited through a long break

	moved    time.Duration // when the ensemble last committed, or had nothing to commit
	movedTo  proto.Zxid
	keptUp   time.Duration // when the other disks were last not seen to be ahead
	retreats bool          // it has left its role because of its disk, which still hangs
}

// wakes is called before each event. A server's own pause is not the silence of others.
func (p *Peer) wakes() {
	pause := time.Duration(0)
	switch {
	case p.opt.Heartbeat == 0:
		return
	case p.health.Busy:
		pause = p.now - p.busySince
	case p.due != 0 && p.now-p.due > p.opt.Suspect*2/5: // a shorter one cannot look like a silent leader
		pause = p.now - p.due
		p.keptUp, p.stalledSince = p.now, p.now+p.opt.Suspect // nor is it a hanging disk
	default:
		return
	}
	if p.awake = p.now; pause > p.opt.Tick/2 {
		p.staleUntil = p.now + p.opt.Tick/4
	}
}

func (p *Peer) feels(h Health) {
	if h.Stalled && !p.health.Stalled {
		p.stalledSince = max(p.stalledSince, p.now)
	}
	if h.Busy && !p.health.Busy {
		p.busySince = p.now
	}
	if p.health.Busy && p.lead != nil {
		p.lead.excuse()
	} else if p.health.Busy && p.master != nil {
		p.master.excuse()
	}
	if p.health.Busy && p.learn != nil {
		p.learn.heard = max(p.learn.heard, min(p.learn.heard+p.now-p.busySince, p.now))
	}
	p.health, p.retreats = h, p.retreats && h.Stalled
}

// excuse gives the learners back the time in which this server has not listened.
func (r *roster) excuse() {
	busy := r.p.now - r.p.busySince
	for _, f := range r.learners {
		f.heard, f.since, f.deadline = min(f.heard+busy, r.p.now), min(f.since+busy, r.p.now), f.deadline+busy
	}
}

// stuck reports whether the ensemble has proposals, and has committed none for a while.
func (p *Peer) stuck() bool { return p.now-p.moved >= 2*p.opt.Suspect }

// outpaced reports whether a quorum keeps logging what this server cannot. That needs no message,
// and is false while all disks hang.
func (p *Peer) outpaced() bool {
	waits := p.decided < p.last || p.learn != nil && p.learn.ahead.Counter() != 0 && p.learn.ahead > p.decided
	if !waits || p.decided != p.movedTo || p.health.Busy {
		p.moved, p.movedTo = p.now, p.decided
	}
	if p.decided <= p.durable || p.stuck() {
		p.keptUp = p.now
	}
	return p.now-p.keptUp > p.opt.Suspect
}

// retreat leaves a role that this server holds up. It cannot vote until its disk is done, so the
// others go on without it.
func (p *Peer) retreat() {
	const hangs = "this server's disk hangs"
	switch outpaced := p.outpaced(); {
	case p.role == proto.Looking:
	case p.health.Busy && p.now >= p.busySince+p.opt.sync():
		p.look(fmt.Sprintf("this server has read nothing for %s, since its disk or its tree is behind", p.opt.sync()))
	case !p.health.Stalled:
	case p.stage == Broadcast && outpaced && (p.lead == nil || p.lead.dispensable()):
		p.retreats = true
		p.look(hangs + ", and a quorum goes on without it")
	case p.lead != nil && !p.lead.serving && p.lead.holdsUpOthers() && p.now >= p.stalledSince+p.patience()-2*p.opt.Suspect:
		p.misses++ // all disks may be that slow
		p.look(hangs + ", so it cannot begin its epoch")
	}
}

// away returns Contact.Away.
func (p *Peer) away() bool {
	if p.stage == Broadcast || p.opt.Heartbeat == 0 {
		return false
	}
	if p.retreats || p.cutOff && p.role == proto.Looking && p.now >= p.contact.Heard+p.opt.sync()+p.opt.Tick/2 {
		return true
	}
	if p.health.Stalled {
		for _, id := range p.election.voters {
			if w := p.witnesses[id]; w != nil && w.Serves != 0 && w.asked >= max(p.stalledSince, p.askingSince) {
				return true
			}
		}
	}
	return false
}
