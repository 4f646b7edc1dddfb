// SPDX-License-Identifier: Apache-2.0

package liveness

import (
	"fmt"
	"time"
)

// A learner gives up a silent leader in two steps. One round trip before the timeout it suspects the leader,
// and asks the voters. At the timeout it has their answers, and leaves if a quorum suspects too.

// Suspects reports whether this server would elect another leader.
func (d *Detector) Suspects(v View) bool {
	return v.Role == Looking || (v.Role == Following && v.Now >= d.suspectAt(v))
}

// suspectAt returns when a serving learner begins to take its leader for gone, or for deaf.
func (d *Detector) suspectAt(v View) time.Duration {
	limit := d.Timeout(v.Now) - d.slack()
	if !v.Uplink.Beats {
		limit = max(limit, d.Tick*5/8) // such a leader pings only twice in a tick
	}
	silentSince := max(v.LeaderHeard-v.Uplink.Last.Deaf, d.stall.awake)
	return silentSince + limit
}

func (d *Detector) leaveAt(v View) time.Duration { return d.suspectAt(v) + d.slack() }

// nextDeadline returns when a serving learner takes its next step against a silent leader.
func (d *Detector) nextDeadline(v View) time.Duration {
	switch {
	case v.Now < d.suspectAt(v):
		return d.suspectAt(v)
	case v.Now < d.leaveAt(v):
		return d.leaveAt(v)
	}
	return never
}

// LeaderSpeaks records that packets have come from the leader. v shows the time before them.
func (d *Detector) LeaderSpeaks(v View) {
	if d.Suspects(v) && v.Uplink.Last.Deaf == 0 {
		d.falseAlarm(v.Now, v.Now-v.LeaderHeard)
	}
}

// LaterEpoch returns an epoch in which a voter has said that it serves, if this server serves in an earlier
// one. Otherwise it returns 0.
func (d *Detector) LaterEpoch(v View) int64 {
	if !v.serves() || d.questions.first == 0 {
		return 0
	}
	for _, id := range v.Voters {
		r := d.remote(id)
		if r.asked >= d.questions.first && r.last.Serves > v.Epoch {
			return r.last.Serves
		}
	}
	return 0
}

// GiveUpLeader returns why a serving learner must leave its leader, or "". The learner then shuns the leader.
// A learner that left alone would cost its clients their writes in flight, and could elect nobody.
func (d *Detector) GiveUpLeader(v View, leader int64) (why string) {
	if v.Role != Following || !d.Lease.Quick || d.questions.first == 0 || v.Now < d.leaveAt(v) {
		return ""
	}
	fresh := max(d.questions.first, v.Now-d.Suspect-d.slack()) // an older answer may tell of a silence that has ended
	if !d.quorumAgrees(v, fresh, true, func(r *Remote) bool { return r.last.Suspects }) {
		return ""
	}
	d.remote(leader).shun(v.Now)
	if v.Uplink.Last.Deaf > 0 {
		return "the leader has lost contact with a quorum"
	}
	return fmt.Sprintf("a quorum has had no response from the leader for %s", v.Now-v.LeaderHeard)
}

// The steps from an election to the service take a few round trips, unless data is transferred. So an
// elected leader and its voters ask each other too, and do not wait InitLimit for a server that is gone.

// waitedInVain reports whether a wait that began at since has used up the patience.
func (d *Detector) waitedInVain(now, since time.Duration) bool {
	return now >= max(since, d.stall.awake)+d.patience(now)
}

// Absent reports whether a paddock has been silent for too long, both on its link and to questions. heard is
// the time of its last packet on the link.
func (d *Detector) Absent(now time.Duration, sid int64, heard time.Duration) bool {
	r := d.remote(sid)
	return r.answers && d.waitedInVain(now, max(heard, r.asked))
}

// Attempt is a learner's attempt to join the server that an election has named.
type Attempt struct {
	Server   int64         // the leader, or an observer's master
	Heard    time.Duration // when its last packet came, or else when the attempt began
	Dialing  bool          // there is no connection yet
	Observer bool          // an observer elects nobody, so it shuns nobody
}

// GiveUpAttempt returns why a learner must stop waiting for the server that it tries to join, or "".
func (d *Detector) GiveUpAttempt(now time.Duration, a Attempt) (why string) {
	server := d.remote(a.Server)
	dialDeadline := max(a.Heard, d.stall.awake) + 2*d.patience(now)
	switch {
	case d.Absent(now, a.Server, a.Heard):
		if !a.Observer {
			server.shun(now)
		}
		return "the elected leader does not respond"
	case a.Dialing && server.answers && now >= dialDeadline:
		d.shunUndialable(now, a)
		return "cannot connect to the elected leader"
	}
	return ""
}

// DialFailed records that a learner's dial has failed. The first failure may only have come too early.
func (d *Detector) DialFailed(now time.Duration, a Attempt) {
	if d.Backoff.Failures > 0 && d.remote(a.Server).answers {
		d.shunUndialable(now, a)
	}
}

// shunUndialable shuns a server that answers questions, but takes no connection. Its answers would end the
// shunning at once. So they do not count until its other voters have had the time to give up their dials.
func (d *Detector) shunUndialable(now time.Duration, a Attempt) {
	if !a.Observer {
		d.remote(a.Server).shun(now + min(4*d.Timeout(now), d.InitLimit))
	}
}

// MayStillJoin reports whether an elected leader should wait for a voter that has no link to it yet. lost
// says that the voter's election connection has ended.
func (d *Detector) MayStillJoin(v View, voter int64, lost bool) bool {
	if voter == d.sid || !d.waitedInVain(v.Now, v.RoleSince) {
		return true
	}
	r := d.remote(voter)
	if !r.answers {
		return !lost
	}
	return r.follows && !d.Absent(v.Now, voter, 0)
}
