// SPDX-License-Identifier: Apache-2.0

package fixedlist

import (
	"iter"
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// Status is what a server with a static list adds to its election messages.
type Status struct {
	Epoch       int64            `json:"epoch,omitempty"` // current
	Zxid        proto.Zxid       `json:"zxid,omitempty"`  // the last logged
	LastServed  []int64          `json:"lastServed,omitempty"`
	LastWeights quorum.Weighting `json:"lastWeights,omitempty"`
	Was         *int64           `json:"was,omitempty"` // see Options

	// NoOracle says that the sender is one of two voters, and has no oracle. Apache ZooKeeper says nothing of its
	// oracle. A follower that took that for "none" would later truncate what such a leader has committed alone.
	NoOracle bool `json:"noOracle,omitempty"`

	Followers []int64 `json:"followers,omitempty"` // of a serving leader, with that leader
	Waits     bool    `json:"waits,omitempty"`     // the sender is elected, and waits for the last served voters
}

// Report is an election message of another server of the same history.
type Report struct {
	Sid     int64
	Voters  []int64            // of the sender's list
	Weights quorum.Weighting   // likewise
	Vote    proto.Notification // without the text of the list
	Status  *Status            // nil from Apache ZooKeeper

	Continues bool // the sender is known to continue this server's history
	Apart     bool // an edited list has parted the two histories, so the report counts only for View.Rival
}

func (r Report) leads() bool { return r.Vote.State == proto.Leading && r.Vote.Leader == r.Sid }

// leadsQuorum reports whether the sender says that it serves with a quorum of its own list, or with an oracle.
func (r Report) leadsQuorum() bool {
	if !r.leads() || r.Status == nil || len(r.Status.Followers) == 0 {
		return false
	}
	follows := func(sid int64) bool { return slices.Contains(r.Status.Followers, sid) }
	return r.mayHaveOracle() || r.Weights.Membership(r.Voters).Quorum(follows)
}

// mayHaveOracle reports whether the sender is one of two voters, and an oracle may stand in for the other.
func (r Report) mayHaveOracle() bool {
	return isPair(r.Voters, r.Weights) && r.Status != nil && !r.Status.NoOracle
}

// isWaiting reports whether the sender is elected, and waits before it starts its epoch: see View.Delay.
func (r Report) isWaiting() bool { return r.leads() && r.Status != nil && r.Status.Waits }

// position returns how far the sender's data has come at most. known is false if the sender does not say
// that, or has no data and so may have lost some.
func (r Report) position() (p quorum.Position, known bool) {
	switch {
	case r.Status != nil:
		p = quorum.Position{Epoch: r.Status.Epoch, Zxid: int64(r.Status.Zxid)}
	case r.Vote.State == proto.Looking: // it votes for no data that is older than its own
		p = quorum.Position{Epoch: r.Vote.PeerEpoch, Zxid: int64(r.Vote.Zxid)}
	}
	return p, p.Epoch > 0 || p.Zxid > 0
}

func (r Report) hasData() bool {
	_, known := r.position()
	return known
}

// Remote is what this server knows of one other server. The zero value is a server that has said nothing.
type Remote struct {
	report Report
	until  time.Duration // the report counts before this time, and later only as in unresponsiveWithData
}

// Forget makes the last report expire at once.
func (r *Remote) Forget() { r.until = 0 }

// AsLeader returns what the server has last said of its list. The voters are nil if it has said nothing.
func (r *Remote) AsLeader() Leader {
	return Leader{Voters: r.report.Voters, Weights: r.report.Weights, Oracle: r.report.mayHaveOracle()}
}

// Options are the settings of a Tracker.
type Options struct {
	Self int64
	Was  *int64 // the server ID that logged this server's data, if the data was copied or the ID has changed

	// Period is the time between two messages to a server that needs them. A report counts for three periods.
	Period time.Duration
	// Patience is how long a leader with an edited list listens for last served voters that say nothing.
	Patience time.Duration

	HasOracle bool // as the leader of two voters, this server may commit alone
}

// ReportLife is how long a report counts. A server that needs to reach this one does so within that time.
func (o Options) ReportLife() time.Duration { return 3 * o.Period }

// Record is what a Tracker needs again after a restart.
type Record struct {
	LastServed  []int64          // sorted; nil if this server has not served with a static list
	LastWeights quorum.Weighting // of those voters
	BehindAt    proto.Zxid       // this server's last transaction when View.Behind became true, or 0

	// NextVoters are those of a leader that may have served after LastServed, or nil: see Tracker.Proposes.
	NextVoters  []int64
	NextWeights quorum.Weighting

	// NoOracle says that no leader of these voters has had an oracle. It matters only for two voters. An earlier
	// version does not record it, so its absence means that one of two voters may have committed alone.
	NoOracle bool
}

// Leader is the leader that a server is about to follow or to be.
type Leader struct {
	Voters  []int64 // of its list; nil if edits of lists do not count
	Weights quorum.Weighting
	Oracle  bool // it may have one
}

func isPair(voters []int64, weights quorum.Weighting) bool { return len(voters) == 2 && weights == nil }

// Tracker knows the voters that this server last served with, and the recent reports of the others.
//
// Invariants, for servers whose reports reach each other:
//   - A server elects no leader beside a serving leader that continues its history.
//   - A leader with an edited list begins no epoch while the last served voters could have a leader
//     of their own, or have a write that the leader lacks.
//   - If the absent voters may have committed more, every listed voter has responded before the epoch begins.
//   - If all lists and the last served voters are equal, the Tracker decides nothing.
//   - The Tracker stops no quorum that serves.
type Tracker struct {
	opt     Options
	remotes iter.Seq[*Remote]
	record  Record
}

// New returns a Tracker. remotes yields the records of all other servers, ordered by sid.
func New(opt Options, record Record, remotes iter.Seq[*Remote]) *Tracker {
	return &Tracker{opt: opt, remotes: remotes, record: record}
}

// Receive puts a report into its sender's record.
func (t *Tracker) Receive(now time.Duration, sender *Remote, report Report) {
	*sender = Remote{report: report, until: now + t.opt.ReportLife()}
}

// Record returns what the caller must keep on disk.
func (t *Tracker) Record() Record { return t.record }

// Waits records what a server without a serving leader knows of writes that it lacks. If it has just
// fallen behind, the caller must keep the Record on disk.
func (t *Tracker) Waits(v View) (fellBehind bool) {
	if !v.Behind() {
		t.record.BehindAt = 0
		return false
	}
	was := t.record.BehindAt
	t.record.BehindAt = proto.Zxid(v.own.Zxid)
	return t.record.BehindAt != was
}

// Proposes records the voters of a leader whose epoch this server is about to save. If it reports a change, the
// caller must keep the Record on disk before that epoch.
//
// An edit is agreed like a reconfig. The leader serves when a majority of the last served voters has saved the new
// ones, and until a server has served, both count. Otherwise a voter that crashed here could later make a quorum of
// the old list, beside one of the new list and under the same lineage. One would truncate the writes of the other.
func (t *Tracker) Proposes(l Leader) (changed bool) {
	r := &t.record
	if r.LastServed == nil {
		return false
	}
	isLast := slices.Equal(r.LastServed, l.Voters) && r.LastWeights.Equal(l.Weights)
	isNext := slices.Equal(r.NextVoters, l.Voters) && r.NextWeights.Equal(l.Weights)
	if !isLast && !isNext {
		r.NextVoters, r.NextWeights = l.Voters, l.Weights
		r.NoOracle = r.NoOracle || !isPair(r.LastServed, r.LastWeights)
		changed = true
	}
	if l.Oracle && r.NoOracle {
		r.NoOracle = false
		changed = true
	}
	return changed
}

// ForgetLeaders drops the reports of leaders. Those from before this server's leader began show no rival.
func (t *Tracker) ForgetLeaders() {
	for r := range t.remotes {
		if r.report.leads() {
			r.Forget()
		}
	}
}

// Serves records the voters of this server's serving leader. If they have changed, the caller must
// keep them on disk.
func (t *Tracker) Serves(l Leader) (changed bool) {
	was := t.record
	noOracle := isPair(l.Voters, l.Weights) && !l.Oracle
	t.record = Record{LastServed: l.Voters, LastWeights: l.Weights, NoOracle: noOracle}
	hasSameVoters := slices.Equal(was.LastServed, l.Voters) && was.LastWeights.Equal(l.Weights)
	return !hasSameVoters || was.NextVoters != nil || was.NoOracle != t.record.NoOracle
}
