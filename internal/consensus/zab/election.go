// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"math"
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// never is a wake time that does not come.
const never = time.Duration(math.MaxInt64)

// askEvery bounds the time between two queries of a non-voter, which learns of an election
// only by asking. With Apache's bound it would join up to a minute late.
const askEvery = 5 * time.Second

// electionOptions are the settings of an election; none may be negative.
type electionOptions struct {
	sid       int64
	minNotify time.Duration // first wait before the vote is sent again: 200 ms
	maxNotify time.Duration // longest, as it doubles: 60 s
	finalize  time.Duration // how long a quorum waits for a better vote: 200 ms
}

// election is one server's fast leader election (docs/protocol/election.md). Call
// membership first. The server looks for a leader from begin until decided, and otherwise
// answers the servers that do.
//
// Safety does not depend on the election. Discovery stops a leader that lacks a quorum's
// newest history (docs/protocol/quorum.md#discovery), which only costs time. So the
// election may wait less than Apache's, as long as servers still agree at the first
// attempt. It differs in four ways.
//
// A quorum waits (finalize) because a better vote may be in flight. Within a round a server's
// vote only improves, and every vote originates at its candidate. So when all candidates back
// one vote, no better one exists and the wait is skipped (final). A candidate whose connection
// is lost is not waited for. If it is alive after all, it joins late.
//
// The wait ends at a fixed time. Apache's server restarts it with each message, but a message
// without a better vote says nothing about votes still to come.
//
// Messages that arrive during the wait count; Apache's server drops them. So a later round, a
// settled server or a changed vote is not missed.
//
// A server's first vote in a round is answered, unless this server has just sent its own to
// all. The sender may not have been looking then, and would have to wait for the next resend.
// There is only one answer, so two servers cannot answer each other for ever.
type election struct {
	electionOptions

	committedConfig, proposedConfig *quorum.Config // seen is nil unless newer
	voters                          []int64        // of both, sorted
	config                          string         // text of committed

	looking bool
	state   proto.PeerState // Looking while looking is false: not begun
	current vote            // the settled vote, or the result of the last election
	found   bool            // decided has not returned current yet
	epoch   int64           // reported by the last elected leader; 0: unknown
	round   int64           // "logicalclock": of this election, or the last

	own          vote    // this server's initial vote
	proposal     vote    // its current vote
	roundVotes   ballots // of this round
	settledVotes ballots // of servers that follow or lead, of any round

	finalizing bool // a quorum backs the proposal
	awaited    vote // what finalizing waits for
	finalizeAt time.Duration
	resendAt   time.Duration
	interval   time.Duration // until the next resend

	rejects         func(sid int64) bool // whether a server has another lineage
	rejectedLeaders map[int64]bool       // those of them that lead
	isBelowFloor    func(sid int64) bool // whether a candidate lacks transactions that this server may have acknowledged

	vetoes func(vote) bool      // whether a quorum of this list is not enough for that candidate: see fixedList
	echoes func(sid int64) bool // whether a server answers each message of this one, which therefore must not answer it

	observes func(sid int64) bool // whether a voter of this server's list runs as an observer: see Peer.runsAsObserver

	oracle oracle
	solo   bool // the last election was decided without the other of two voters

	lost              map[int64]bool             // voters that have been silent since their connection was lost
	excludes          func(sid int64) bool       // whether a server is no candidate, since it has fallen silent as a leader
	nonVoterResponses map[int64]nonVoterResponse // the last answer to each non-voter in this election
	out               []Vote

	splitRound int64 // the last round in which a voter has backed a shunned server; 0: none
}

func newElection(o electionOptions) *election {
	return &election{electionOptions: o, roundVotes: ballots{}, settledVotes: ballots{}, lost: map[int64]bool{},
		excludes: func(int64) bool { return false }, nonVoterResponses: map[int64]nonVoterResponse{},
		rejects: func(int64) bool { return false }, rejectedLeaders: map[int64]bool{}, isBelowFloor: func(int64) bool { return false },
		vetoes: func(vote) bool { return false }, echoes: func(int64) bool { return false },
		observes: func(int64) bool { return false }}
}

// membership sets the committed configuration and, if a newer one was proposed,
// the last seen. Quorums are needed in both. It may change at any time; when
// the voters differ while the server looks, the owner begins again.
func (e *election) membership(committed, proposed *quorum.Config) {
	if proposed != nil && proposed.Version <= committed.Version {
		proposed = nil
	}
	e.committedConfig, e.proposedConfig, e.config = committed, proposed, committed.String()
	e.voters = committed.Voters()
	if proposed != nil {
		e.voters = append(e.voters, proposed.Voters()...)
		slices.Sort(e.voters)
		e.voters = slices.Compact(e.voters)
	}
}

// begin starts a new round with own as the initial vote
// (docs/protocol/election.md#first-vote). It ignores own.round.
func (e *election) begin(now time.Duration, own vote) {
	e.looking, e.state, e.found = true, proto.Looking, false
	e.round++
	e.own, e.interval, e.finalizing = own, e.minNotify, false
	clear(e.roundVotes)
	clear(e.settledVotes)
	clear(e.nonVoterResponses)
	e.propose(now, own)
	e.tally(now)
}

// tick does what is due by now. A membership that changed counts from the next
// tick on.
func (e *election) tick(now time.Duration) {
	if !e.looking {
		return
	}
	e.tally(now)
	switch {
	case !e.looking:
	case e.finalizing && now >= e.finalizeAt:
		e.decide(e.proposal)
	case !e.finalizing && now >= e.resendAt:
		e.retry(now)
	}
}

// retry acts on a round that has found no quorum in time. It usually sends the vote again.
//
// A voter that backs a shunned server cannot take its vote back within the round. If that server
// is dead and the quorum needs the voter, the round would never end. So a new round begins.
func (e *election) retry(now time.Duration) {
	interval := min(2*e.interval, e.maxResendInterval())
	if e.splitRound >= e.round {
		e.round = e.splitRound
		e.begin(now, e.own)
	} else {
		e.broadcast(now)
	}
	e.interval = interval // also for a new round, or no round might last long enough on a slow network
	e.resendAt = now + interval
}

// maxResendInterval is the longest wait before the vote is sent again.
func (e *election) maxResendInterval() time.Duration {
	if e.isVoter(e.sid) {
		return e.maxNotify
	}
	return min(e.maxNotify, askEvery)
}

// wake is when tick is needed next, on the clock of now.
func (e *election) wake() time.Duration {
	switch {
	case !e.looking:
		return never
	case e.finalizing:
		return e.finalizeAt
	}
	return e.resendAt
}

// reachable records that the election connection to a server has come up or was lost. A server
// that never connected is waited for, since the best one may start last. The caller also
// reports the loss of the leader's quorum connection here, before begin.
func (e *election) reachable(sid int64, up bool) {
	if up || !e.isVoter(sid) {
		delete(e.lost, sid)
		return
	}
	e.lost[sid] = true
	if e.finalizing && e.canSkipWait() {
		e.decide(e.proposal)
	}
}

// decided returns the vote that won, once.
func (e *election) decided() (vote, bool) {
	if !e.found {
		return vote{}, false
	}
	e.found = false
	return e.current, true
}

// settle ends the search: the server has taken a role with vote v, after decided or after a
// reconfig without an election (docs/protocol/membership.md#reconfig).
func (e *election) settle(state proto.PeerState, v vote) {
	e.stop()
	e.found, e.state, e.current = false, state, v
}

// follow ends the search with the sender of n as the leader, on that server's word alone.
func (e *election) follow(n proto.Notification) {
	b := ballotOf(n)
	e.settledVotes[b.leader] = b
	e.round = b.round
	e.decide(b.vote)
}

// repeat sends this server's present vote again.
func (e *election) repeat(to int64) {
	if e.looking {
		e.send(to, e.proposal)
	} else {
		e.send(to, e.current)
	}
}

// setPeerEpoch puts the agreed epoch into the settled vote, at the end of synchronisation.
// Round and zxid stay as elected (docs/protocol/election.md#rounds).
func (e *election) setPeerEpoch(epoch int64) { e.current.peerEpoch = epoch }

// take returns the messages to send. The next call of any method reuses the slice.
func (e *election) take() []Vote {
	out := e.out
	e.out = e.out[:0]
	return out
}

// decide ends the search with v as the winner.
func (e *election) decide(v vote) {
	e.epoch = e.settledVotes[v.leader].peerEpoch
	e.solo = v.leader == e.sid && !quorum.Reached(e.supports, e.committedConfig, e.proposedConfig)
	e.stop()
	e.found, e.current = true, v
	switch m, ok := e.committedConfig.Member(e.sid); {
	case v.leader == e.sid:
		e.state = proto.Leading
	case ok && m.Observer:
		e.state = proto.Observing
	default:
		e.state = proto.Following
	}
}

func (e *election) stop() {
	e.looking, e.finalizing = false, false
	clear(e.roundVotes)
	clear(e.settledVotes)
}

// propose makes v this server's vote in the round, counts it and sends it to all voters.
func (e *election) propose(now time.Duration, v vote) {
	v.round = e.round
	e.proposal = v
	if e.isVoter(e.sid) && e.isVoter(v.leader) && e.own.zxid != untrusted {
		e.roundVotes[e.sid] = ballot{vote: v, state: proto.Looking}
	}
	e.broadcast(now)
}

// broadcast sends the proposal to all voters (docs/protocol/election.md#replies).
func (e *election) broadcast(now time.Duration) {
	for _, id := range e.voters {
		if id != e.sid {
			e.send(id, e.proposal)
		}
	}
	e.resendAt = now + e.interval
}

func (e *election) send(to int64, v vote) {
	e.out = append(e.out, Vote{To: to, Note: proto.Notification{State: e.state, Leader: v.leader, Zxid: v.zxid,
		ElectionEpoch: v.round, PeerEpoch: v.peerEpoch, Version: 2, Config: e.config}})
}

func (e *election) isVoter(id int64) bool {
	_, ok := slices.BinarySearch(e.voters, id)
	return ok
}
