// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"fmt"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// Health describes a server's state in its ensemble, for operators.
type Health struct {
	Serving       bool   // there is a leader, and this server is up to date
	Mode          string // leader, follower, observer, or looking
	PeerState     string // with the stage, as mntr has it
	Sid           int64
	Leader        int64
	Master        int64 // of a learner: the leader, or the observer master that it learns from
	Epoch         int64
	Voters        int // of the committed membership
	Observer      bool
	ReadOnly      bool // there is no leader, and clients that accept it are served reads
	Quick         bool // a silent leader is replaced without waiting for syncLimit
	Shut          bool // clients are refused, since the tree differs from the leader's
	DigestStatus  zab.DigestStatus
	ZxidsLeft     int64 // transactions until this epoch ends
	LineageStatus zab.LineageStatus
	Reason        *Reason // why the server does not serve, or nil

	Membership *quorum.Config // the committed one
	Own        quorum.Member  // this server in it

	// Set on a leader. An observer master sets the fields about learners.
	Uptime                                                time.Duration // in this role
	Learners                                              int
	SyncedFollowers, SyncedNonVoting, SyncedObservers     int
	PendingSyncs                                          int
	LastProposalBytes, MinProposalBytes, MaxProposalBytes int // 0 before the first
}

// Health returns the current state.
func (d *Driver) Health() Health {
	h, s := d.health()
	h.LineageStatus = d.LineageStatus()
	h.Reason = d.whyNotServing(s)
	if h.Shut, h.DigestStatus = d.shut() != nil, d.DigestStatus(); h.Shut {
		h.Serving, h.ReadOnly = false, false
	}
	if h.Serving {
		h.ZxidsLeft = d.zxidsLeft(s) // waits for the tree, so view.mu must not be held
	}
	return h
}

func (d *Driver) health() (Health, zab.Status) {
	v := &d.view
	v.mu.Lock()
	defer v.mu.Unlock()
	s := v.status
	h := Health{Serving: s.Stage == zab.Broadcast && d.stop.Err() == nil, Mode: modes[s.Role], PeerState: stateText(s),
		Sid: d.opt.Sid, Leader: s.Leader, Master: s.Master, Epoch: s.Epoch, Voters: len(v.committed.Voters()), Membership: v.committed, ReadOnly: v.readOnly,
		Quick: d.quick.Load()}
	if m, ok := v.committed.Member(d.opt.Sid); ok {
		h.Own, h.Observer = m, m.Observer
	}
	if d.portFor(s) == noPort {
		return h, s
	}
	h.Uptime = d.now() - v.since
	h.LastProposalBytes, h.MinProposalBytes, h.MaxProposalBytes = v.last, v.low, v.high
	h.Learners = len(v.learners)
	for _, l := range v.learners {
		h.PendingSyncs += l.syncs
		switch {
		case !l.synced:
		case l.observer:
			h.SyncedObservers++
		case v.committed.IsVoter(l.sid):
			h.SyncedFollowers++
		default:
			h.SyncedNonVoting++
		}
	}
	return h, s
}

// maxObserverLag is how far an observer may fall behind. A voter has no such limit: under heavy writes, a readiness
// probe would take away a server that the quorum may need.
const maxObserverLag = 10 * time.Second

// Behind returns the reason why this server's tree may be more than limit behind the
// ensemble's, or nil. That is a *Reason if the server does not serve. Unlike Health, it does not wait for the tree.
func (d *Driver) Behind(limit time.Duration) error {
	s := d.view.current()
	if reason := d.whyNotServing(s); reason != nil {
		return reason
	}
	v := &d.view
	v.mu.Lock()
	defer v.mu.Unlock()
	now := d.now()
	heard := map[int64]bool{d.opt.Sid: true}
	for _, l := range v.learners {
		if now-l.heard <= limit {
			heard[l.sid] = true
		}
	}
	leads, byOracle := s.Role == proto.Leading, d.opt.Oracle != "" && v.committed.IsPair()
	// The leader's confirmation of a ping response queues behind the transactions, so its age needs no common clock.
	lag := now - max(time.Duration(d.confirmed.Load()), v.since)
	switch {
	case d.applier.busy() > limit:
		return fmt.Errorf("committed transactions have waited more than %v to be applied", limit)
	case !leads && now-v.heard > limit:
		return fmt.Errorf("it has not heard from server %d for %v", s.Master, limit)
	case s.Role == proto.Observing && lag > max(maxObserverLag, 2*limit):
		return fmt.Errorf("it is an observer that lags %v behind the leader", lag.Round(time.Second))
	case leads && !byOracle && !v.committed.Quorum(func(sid int64) bool { return heard[sid] }):
		return fmt.Errorf("it has not heard from a quorum for %v", limit)
	}
	return nil
}

// ResetProposalSizes resets the sizes of proposals in Health.
func (d *Driver) ResetProposalSizes() {
	v := &d.view
	v.mu.Lock()
	defer v.mu.Unlock()
	v.last, v.low, v.high = 0, 0, 0
}

// zxidsLeft returns how many more transactions fit into this epoch. After them the leader
// steps down and a new epoch begins.
func (d *Driver) zxidsLeft(s zab.Status) int64 {
	limit := int64(d.opt.Zab.CounterMax)
	if limit == 0 {
		limit = 0xfffffffe
	}
	v := d.opt.Tree.View(0)
	last := v.Zxid()
	v.Close()
	if int64(last.Epoch()) != s.Epoch {
		return limit
	}
	return limit - int64(last.Counter())
}

var modes = map[proto.PeerState]string{proto.Looking: "looking", proto.Following: "follower", proto.Leading: "leader", proto.Observing: "observer"}
