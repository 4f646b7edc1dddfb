// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// notified handles one notification, in any state (docs/protocol/election.md#replies and
// docs/protocol/election.md#rounds). If it carries a newer membership, the caller must adopt
// that first.
func (e *election) notified(now time.Duration, from int64, n proto.Notification) {
	if from == e.sid || n.State < proto.Looking || n.State > proto.Observing {
		return
	}
	delete(e.lost, from)
	if e.state == proto.Looking && !e.looking {
		return // the election has not begun
	}
	b := ballotOf(n)
	delete(e.foreignLeaders, from)
	if b.state == proto.Leading && e.hasOtherLineage(from) {
		e.foreignLeaders[from] = true
	}
	// The first case that matches applies.
	switch {
	case !e.isVoter(from):
		if b.state == proto.Looking {
			e.respondToNonVoter(now, from)
		}
	case e.runsAsObserver(from):
		e.handleObserver(now, from, b)
	case !e.looking: // this server has a leader, and tells a looking sender about it
		if b.state == proto.Looking {
			e.respond(from, e.result)
		}
	case b.state == proto.Looking:
		e.handleLooking(now, from, b)
	case e.hasOtherLineage(b.leader), e.lacksAckedTxns(b.leader):
		// The sender is settled on a leader that this server must not follow. Forget its earlier votes.
		delete(e.roundVotes, from)
		delete(e.settledVotes, from)
	case b.state != proto.Observing && e.isVoter(b.leader) && !e.isFailedLeader(b.leader):
		e.handleSettled(now, from, b)
	}
}

// handleObserver responds to a listed voter that runs as an observer, and does not count its vote. An observer repeats
// the vote of each voter that starts a new round, so it could complete the quorums of two candidates and join neither.
func (e *election) handleObserver(now time.Duration, from int64, b ballot) {
	delete(e.roundVotes, from) // it may have voted before it restarted as an observer
	delete(e.settledVotes, from)
	if b.state == proto.Looking && !e.echoesMessages(from) {
		e.respondToNonVoter(now, from)
	}
}

// respond sends v to a looking server, unless that would start an endless exchange of responses.
func (e *election) respond(to int64, v vote) {
	if !e.echoesMessages(to) {
		e.send(to, v)
	}
}

// nonVoterResponse is the last vote sent to a non-voter.
type nonVoterResponse struct {
	vote vote
	at   time.Duration
}

// maxNonVoters bounds nonVoterResponses, because non-voters choose their own ids.
const maxNonVoters = 1000

// respondToNonVoter sends this server's current vote to a non-voter. (While it is looking, Apache ZooKeeper sends its
// previous vote, whose leader may be gone.)
//
// Apache responds to every message of a non-voter at once, so two looking servers with different memberships can
// respond to each other forever. This server therefore responds only to looking servers, and while it is looking itself
// it rate-limits identical responses.
func (e *election) respondToNonVoter(now time.Duration, to int64) {
	v := e.result
	if e.looking {
		v = e.proposal
	}
	v.round = e.round
	if e.looking {
		if t, ok := e.nonVoterResponses[to]; ok && t.vote == v && now < t.at+e.minNotify/2 {
			return
		}
		if len(e.nonVoterResponses) >= maxNonVoters {
			clear(e.nonVoterResponses)
		}
		e.nonVoterResponses[to] = nonVoterResponse{v, now}
	}
	e.send(to, v)
}

// handleLooking handles the vote of a voter that is looking too.
func (e *election) handleLooking(now time.Duration, from int64, b ballot) {
	// The sender has left its previous leader.
	delete(e.settledVotes, from)
	if b.round < e.round {
		delete(e.roundVotes, from) // it has restarted
		// Normally the sender is told about the later round. But if this server is no candidate and is alone in its
		// round, it joins the earlier one: its vote may be needed, and no voter would join its round.
		if len(e.roundVotes) > 0 || e.isVoter(e.initialVote.leader) {
			e.respond(from, e.proposal)
			return
		}
	}
	if !e.isVoter(b.leader) || e.initialVote.zxid == untrusted || b.zxid == untrusted {
		return
	}
	if e.isFailedLeader(b.leader) {
		if from != b.leader {
			e.splitRound = b.round
		}
		return
	}
	old, known := e.roundVotes[from]
	switch {
	// Join the sender's round, with the better of its vote and this server's initial one.
	case b.round != e.round:
		e.round = b.round
		clear(e.roundVotes)
		if e.beats(b.vote, e.initialVote) {
			e.propose(now, b.vote)
		} else {
			e.propose(now, e.initialVote)
		}
	// Same round: adopt a better vote.
	case e.beats(b.vote, e.proposal):
		e.propose(now, b.vote)
	// The sender's first vote in this round: it may have missed this server's.
	case !known || old.state != proto.Looking:
		e.send(from, e.proposal)
	}
	e.roundVotes[from] = ballot{vote: b.vote, state: proto.Looking}
	e.tally(now)
}

// handleSettled handles the vote of a voter that follows or leads.
func (e *election) handleSettled(now time.Duration, from int64, b ballot) {
	if b.round == e.round {
		// The ballot's version stays 0, as in Apache ZooKeeper, so that matches compares only the leader.
		e.roundVotes[from] = ballot{vote: b.vote, state: b.state}
		if e.isEstablished(e.roundVotes, b) {
			e.decide(b.vote)
			return
		}
	} else {
		delete(e.roundVotes, from) // it has left this round
	}
	if e.settledVotes[from] != b {
		// The ensemble has a leader, or is about to. Ask that leader now, because it may still have been looking at the
		// last broadcast, and ask everyone again soon.
		e.interval = e.minNotify
		e.resendAt = min(e.resendAt, now+e.interval)
		followsAnother := b.state == proto.Following && b.leader != e.sid && b.leader != from
		if followsAnother && !e.lost[b.leader] && e.settledVotes[b.leader].state != proto.Leading {
			e.send(b.leader, e.proposal)
		}
	}
	e.settledVotes[from] = b
	if e.isEstablished(e.settledVotes, b) || e.leadsPair(from, b) { // of two voters, the leader's word is enough
		e.round = b.round
		e.decide(b.vote)
		return
	}
	e.tally(now)
}

// isEstablished reports whether b names an existing leader that this server can join: a quorum of the ballots matches
// b, and that leader confirms it. (tally handles the other way to end an election, a quorum for the proposal.)
func (e *election) isEstablished(bs ballots, b ballot) bool {
	own := e.initialVote
	own.round = e.round
	if b.leader == e.sid && e.serverListVetoes(own) {
		return false
	}
	return e.matchingQuorum(bs, b) && bs.confirmed(b, e.sid, own)
}

// tally checks whether the proposal has a quorum, and if so decides or starts the final wait. With two voters, an
// oracle can replace the quorum (alone).
func (e *election) tally(now time.Duration) {
	switch {
	case !quorum.Reached(e.supports, e.committedConfig, e.proposedConfig) && !e.alone(now):
		e.finalizing = false
	case e.serverListVetoes(e.proposal):
		e.finalizing = false
	case e.canSkipWait():
		e.decide(e.proposal)
	case !e.finalizing || e.finalizingFor != e.proposal:
		e.finalizing, e.finalizingFor, e.finalizeAt = true, e.proposal, now+e.finalize
	}
}

// matchingQuorum reports whether the ballots that match b are a quorum. To lead, this server needs a quorum of both
// memberships. To follow, it needs only the committed one, because the leader checks its own quorums, and an abandoned
// reconfig may never get one.
func (e *election) matchingQuorum(bs ballots, b ballot) bool {
	proposed := e.proposedConfig
	if b.leader != e.sid {
		proposed = nil
	}
	return quorum.Reached(func(id int64) bool {
		c, ok := bs[id]
		return ok && b.matches(c)
	}, e.committedConfig, proposed)
}

// supports reports whether a server votes for the proposal, or has settled in this round on the same leader and that
// leader confirms it. Apache ZooKeeper also compares a settled server's epoch, but that changes as soon as the server
// is synchronised.
func (e *election) supports(id int64) bool {
	c, ok := e.roundVotes[id]
	hasSettledOnIt := c.state != proto.Looking && c.leader == e.proposal.leader && e.proposalLeads()
	return ok && (c.vote == e.proposal || hasSettledOnIt)
}

// proposalLeads reports whether the proposed leader says that it leads.
func (e *election) proposalLeads() bool {
	c := e.roundVotes[e.proposal.leader]
	return c.state == proto.Leading && c.leader == e.proposal.leader
}

// canSkipWait reports whether a proposal that has a quorum can win at once. It can if its leader already leads, or if
// every reachable candidate supports or follows that leader. The leader itself must do so even if its connection is
// lost, or this server might dial a dead leader.
func (e *election) canSkipWait() bool {
	if e.proposalLeads() {
		return true
	}
	leader := e.proposal.leader
	for _, id := range e.voters {
		c := e.roundVotes[id]
		follows := c.state == proto.Following && c.leader == leader
		agrees := e.supports(id) || follows
		isReachable := !e.lost[id] && !e.isFailedLeader(id)
		if !agrees && e.candidate(id) && (isReachable || id == leader) {
			return false
		}
	}
	return true
}

// beats reports whether new is better than old
// (docs/protocol/election.md#order-of-votes).
func (e *election) beats(new, old vote) bool {
	return e.committedConfig.Weight(new.leader) != 0 && new.after(old) && !e.hasOtherLineage(new.leader)
}

// candidate reports whether a voter may be elected, in this membership or the next.
func (e *election) candidate(id int64) bool {
	return e.committedConfig.Weight(id) != 0 || e.proposedConfig != nil && e.proposedConfig.Weight(id) != 0
}
