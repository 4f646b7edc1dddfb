// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"math"
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// never is the wake time of something that needs no timer.
const never = time.Duration(math.MaxInt64)

// askEvery bounds the time between two notifications from a non-voter, which learns an election's result only by
// asking. With Apache ZooKeeper's bound it could join up to a minute late.
const askEvery = 5 * time.Second

// electionOptions are the settings of an election; none may be negative.
type electionOptions struct {
	sid       int64
	minNotify time.Duration // initial interval for resending the vote: 200 ms
	maxNotify time.Duration // maximum interval, as it doubles: 60 s
	finalize  time.Duration // how long a quorum waits for a better vote: 200 ms
}

// election is one server's fast leader election (docs/protocol/election.md). Call membership first. The server is
// LOOKING from begin until decide. At other times it tells looking servers who its leader is. A server that follows or
// leads is called settled.
//
// Safety does not depend on the election, because discovery stops a leader that lacks a quorum's newest history
// (docs/protocol/quorum.md#discovery). So it may wait less than Apache ZooKeeper's, as long as servers still agree at
// the first attempt. Both wait briefly (finalize) after reaching a quorum, in case a better vote is in flight. This
// election's timing differs in four ways:
//
//   - It skips the wait when all candidates support the same vote (canSkipWait). Within a round, votes
//     only improve and each originates at its candidate, so no better one can exist. It does not wait
//     for a candidate whose connection is lost; if that one is alive, it joins late.
//   - The wait ends at a fixed time. Apache restarts it with every message.
//   - Messages that arrive during the wait are counted. Apache drops them, and so can miss a later
//     round, a settled server or a changed vote.
//   - It responds to a server's first vote in a round, unless it has just broadcast its own. The sender
//     may not have been looking at the last broadcast, and would otherwise wait for the next resend.
//     It responds only once, so two servers cannot respond to each other forever.
type election struct {
	electionOptions
	committedConfig, proposedConfig *quorum.Config // proposedConfig is nil unless it is newer
	voters                          []int64        // of both memberships, sorted
	config                          string         // committedConfig as text, for notifications

	// An election is running while looking is set. state is what notifications say. It is also Looking, with looking
	// unset, while the peer waits for its disk before it calls begin.
	looking bool
	state   proto.PeerState
	round   int64 // Apache's logicalclock: the round of this election, or of the last

	// This server's vote. It starts as initialVote, improves as proposal, and ends as result.
	initialVote vote
	proposal    vote
	result      vote
	hasResult   bool  // decided has not returned the result yet
	epoch       int64 // the epoch that the elected leader reported; 0 if unknown

	// The votes of other servers.
	roundVotes        ballots                    // of this round, including this server's own
	settledVotes      ballots                    // of servers that follow or lead, from any round
	lost              map[int64]bool             // voters that have sent nothing since their connection was lost
	nonVoterResponses map[int64]nonVoterResponse // the last response to each non-voter in this election

	// Timers.
	finalizing    bool // the proposal has a quorum, and the final wait is running
	finalizingFor vote // the proposal for which that wait began
	finalizeAt    time.Duration
	resendAt      time.Duration
	interval      time.Duration // until the next resend

	// Extensions set these hooks. With the defaults, which report false, this is a plain election.
	hasOtherLineage  func(sid int64) bool // the server's data belongs to another ensemble
	lacksAckedTxns   func(sid int64) bool // the candidate lacks transactions that this server may have acknowledged
	isFailedLeader   func(sid int64) bool // the server was an unresponsive leader, and is no candidate for now
	runsAsObserver   func(sid int64) bool // the server is listed as a voter, but runs as an observer
	echoesMessages   func(sid int64) bool // the server responds to every message, so it must get no response
	serverListVetoes func(vote) bool      // the server list was edited, and its quorum is not enough; see fixedList

	foreignLeaders map[int64]bool // the servers of another lineage that say that they lead
	splitRound     int64          // the last round in which a voter supported a failed leader, or 0; see retry
	oracle         oracle         // may let one of two voters win alone (oracle.go)
	wonAlone       bool           // the last election was won that way

	out []Vote
}

func newElection(o electionOptions) *election {
	return &election{electionOptions: o, roundVotes: ballots{}, settledVotes: ballots{}, lost: map[int64]bool{},
		isFailedLeader: func(int64) bool { return false }, nonVoterResponses: map[int64]nonVoterResponse{},
		hasOtherLineage: func(int64) bool { return false }, foreignLeaders: map[int64]bool{},
		lacksAckedTxns:   func(int64) bool { return false },
		serverListVetoes: func(vote) bool { return false }, echoesMessages: func(int64) bool { return false },
		runsAsObserver: func(int64) bool { return false }}
}

// membership sets the committed membership, and the proposed one if that is newer. A leader needs a quorum of both. It
// may be called at any time, but if the voters change during an election, the caller must call begin again.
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
	e.looking, e.state, e.hasResult = true, proto.Looking, false
	e.round++
	e.initialVote, e.interval, e.finalizing = own, e.minNotify, false
	clear(e.roundVotes)
	clear(e.settledVotes)
	clear(e.nonVoterResponses)
	e.propose(now, own)
	e.tally(now)
}

// tick handles the timers. It also counts the votes again, in case the membership has changed.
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

// retry handles a round that has not reached a quorum in time. It usually just resends the vote.
//
// A voter that supports a failed leader cannot withdraw its vote within the round. If that server is dead and the
// quorum needs the voter, the round would never end, so retry begins a new one.
func (e *election) retry(now time.Duration) {
	interval := min(2*e.interval, e.maxResendInterval())
	if e.splitRound >= e.round {
		e.round = e.splitRound
		e.begin(now, e.initialVote)
	} else {
		e.broadcast(now)
	}
	e.interval = interval // keep the backoff in a new round too, or rounds might all be too short for a slow network
	e.resendAt = now + interval
}

// maxResendInterval returns the longest wait before the vote is sent again.
func (e *election) maxResendInterval() time.Duration {
	if e.isVoter(e.sid) {
		return e.maxNotify
	}
	return min(e.maxNotify, askEvery)
}

// wake returns when tick is next needed.
func (e *election) wake() time.Duration {
	switch {
	case !e.looking:
		return never
	case e.finalizing:
		return e.finalizeAt
	}
	return e.resendAt
}

// reachable records that the election connection to a server has come up or was lost. A server that has never connected
// is still waited for, because the best candidate may start last. The caller also reports the loss of the leader's
// quorum connection here, before begin.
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

// decided returns the winning vote. It reports true only once per election.
func (e *election) decided() (vote, bool) {
	if !e.hasResult {
		return vote{}, false
	}
	e.hasResult = false
	return e.result, true
}

// settle records the role that the server has taken with vote v, after an election or after a reconfig that needed none
// (docs/protocol/membership.md#reconfig).
func (e *election) settle(state proto.PeerState, v vote) {
	e.stop()
	e.hasResult, e.state, e.result = false, state, v
}

// follow ends the election with the sender of n as the leader, without waiting for a quorum to confirm that.
func (e *election) follow(n proto.Notification) {
	b := ballotOf(n)
	e.settledVotes[b.leader] = b
	e.round = b.round
	e.decide(b.vote)
}

// repeat resends this server's current vote to one server.
func (e *election) repeat(to int64) {
	if e.looking {
		e.send(to, e.proposal)
	} else {
		e.send(to, e.result)
	}
}

// setPeerEpoch puts the agreed epoch into the settled vote, at the end of synchronisation.
// Round and zxid stay as elected (docs/protocol/election.md#rounds).
func (e *election) setPeerEpoch(epoch int64) { e.result.peerEpoch = epoch }

// take returns the messages to send. The next call of any method reuses the slice.
func (e *election) take() []Vote {
	out := e.out
	e.out = e.out[:0]
	return out
}

// decide ends the election with v as the winner.
func (e *election) decide(v vote) {
	e.epoch = e.settledVotes[v.leader].peerEpoch
	e.wonAlone = v.leader == e.sid && !quorum.Reached(e.supports, e.committedConfig, e.proposedConfig)
	e.stop()
	e.hasResult, e.result = true, v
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
	if e.isVoter(e.sid) && e.isVoter(v.leader) && e.initialVote.zxid != untrusted {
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
