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
func (ln *learner) rival(ev Notified) {
	if !ln.doubts() || ev.Note.State != proto.Leading && ev.Note.State != proto.Following {
		return
	}
	if ln.reports == nil {
		ln.reports = map[int64]report{}
	}
	ln.reports[ev.From] = report{ev.Note.Leader, ev.Note.PeerEpoch}
	ln.confirm()
}

// doubts reports whether this server's leader is still unconfirmed.
func (ln *learner) doubts() bool { return ln.p.opt.MasterPort != 0 && ln.observer && !ln.confirmed }

// confirm adopts the leader that a quorum reports for the current epoch, if that leader
// reports the same.
func (ln *learner) confirm() {
	if ln.state < sentEpoch {
		return
	}
	for _, s := range ln.reports {
		if s.peerEpoch != ln.epoch || ln.reports[s.leader] != s ||
			!ln.p.committedConfig.Quorum(func(id int64) bool { return ln.reports[id] == s }) {
			continue
		}
		ln.confirmed = true
		if s.leader != ln.leader {
			ln.leader = s.leader
			if ln.servesClients {
				ln.p.became()
			}
		}
		return
	}
}

// ask periodically asks all voters for their leader, until that is confirmed.
func (ln *learner) ask() {
	if ln.state != serving || !ln.doubts() || ln.p.now < ln.askAt {
		return
	}
	ln.askAt = ln.p.now + askEvery
	for _, id := range ln.p.committedConfig.Voters() {
		ln.p.out.Votes = append(ln.p.out.Votes, Vote{To: id, Note: proto.Notification{State: proto.Looking, Leader: math.MinInt64, Zxid: math.MinInt64,
			ElectionEpoch: ln.p.election.round, PeerEpoch: math.MinInt64, Version: 2, Config: ln.p.committedConfig.String()}})
	}
}
