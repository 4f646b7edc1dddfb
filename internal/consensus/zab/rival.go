// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"math"

	"paddock/proto"
)

// rival watches the votes while this leader waits for a quorum. A server that joins a running
// ensemble may be elected by stale votes (docs/protocol/election.md#frames). If a quorum
// follows another leader, and that leader confirms it, there is no point in waiting for
// initLimit.
func (l *leader) rival(ev Notified) {
	if wait := l.p.opt.EpochWait; wait > 0 && l.phase < epochChosen && l.p.renews() == 0 &&
		ev.Note.State == proto.Looking && l.p.now > l.began+wait && l.p.committedConfig.IsVoter(ev.From) {
		l.p.look("an expected follower has started a new election", "sid", ev.From)
		l.p.out.Deserted = true
		return
	}
	if l.phase >= synchronising || ev.Note.State != proto.Leading && ev.Note.State != proto.Following ||
		ev.Note.PeerEpoch < l.p.currentEpoch {
		return
	}
	if l.follows == nil {
		l.follows = map[int64]int64{}
	}
	other := ev.Note.Leader
	l.follows[ev.From] = other
	if other == l.p.sid || l.follows[other] != other {
		return
	}
	if l.p.committedConfig.Quorum(func(id int64) bool { return l.follows[id] == other && id != l.p.sid }) {
		l.p.look("a quorum follows another leader", "leader", other)
	}
}

// report is the leader and epoch that a voter follows.
type report struct{ leader, peerEpoch int64 }

// rival watches the votes while this server observes behind a master. Stale votes may have
// named the wrong leader. A direct connection would reveal that, but a master serves observers
// whatever leader they expect.
func (f *learner) rival(ev Notified) {
	if !f.doubts() || ev.Note.State != proto.Leading && ev.Note.State != proto.Following {
		return
	}
	if f.reports == nil {
		f.reports = map[int64]report{}
	}
	f.reports[ev.From] = report{ev.Note.Leader, ev.Note.PeerEpoch}
	f.confirm()
}

// doubts reports whether this server's leader is still unconfirmed.
func (f *learner) doubts() bool { return f.p.opt.MasterPort != 0 && f.observer && !f.confirmed }

// confirm adopts the leader that a quorum reports for the current epoch, if that leader
// reports the same.
func (f *learner) confirm() {
	if f.state < sentEpoch {
		return
	}
	for _, s := range f.reports {
		if s.peerEpoch != f.epoch || f.reports[s.leader] != s ||
			!f.p.committedConfig.Quorum(func(id int64) bool { return f.reports[id] == s }) {
			continue
		}
		f.confirmed = true
		if s.leader != f.leader {
			f.leader = s.leader
			if f.servesClients {
				f.p.became()
			}
		}
		return
	}
}

// ask periodically asks all voters for their leader, until that is confirmed.
func (f *learner) ask() {
	if f.state != serving || !f.doubts() || f.p.now < f.askAt {
		return
	}
	f.askAt = f.p.now + askEvery
	for _, id := range f.p.committedConfig.Voters() {
		f.p.out.Votes = append(f.p.out.Votes, Vote{To: id, Note: proto.Notification{State: proto.Looking, Leader: math.MinInt64, Zxid: math.MinInt64,
			ElectionEpoch: f.p.election.round, PeerEpoch: math.MinInt64, Version: 2, Config: f.p.committedConfig.String()}})
	}
}
