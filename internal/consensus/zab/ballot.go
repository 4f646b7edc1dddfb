// SPDX-License-Identifier: Apache-2.0

package zab

import "paddock/proto"

// untrusted is the zxid of a server whose data directory may have been wiped:
// it votes for nobody and nobody votes for it (docs/protocol/election.md#rounds).
const untrusted proto.Zxid = -1

// vote is a server's choice of leader (docs/protocol/election.md#notifications).
type vote struct {
	leader    int64      // proposed; -2^63 from a server that is no candidate
	zxid      proto.Zxid // last logged of the proposed leader
	round     int64      // electionEpoch: which election of the sender it belongs to
	peerEpoch int64      // currentEpoch of the proposed leader
}

// after reports whether v is the better vote, comparing signed numbers
// (docs/protocol/election.md#order-of-votes). It ignores weights.
func (v vote) after(o vote) bool {
	if v.peerEpoch != o.peerEpoch {
		return v.peerEpoch > o.peerEpoch
	}
	if v.zxid != o.zxid {
		return v.zxid > o.zxid
	}
	return v.leader > o.leader
}

// ballot is a vote as a server has cast it.
type ballot struct {
	vote
	state   proto.PeerState
	version int32 // of the notification; 0 where docs/protocol/election.md#rounds says so
}

func ballotOf(n proto.Notification) ballot {
	return ballot{vote{n.Leader, n.Zxid, n.ElectionEpoch, n.PeerEpoch}, n.State, n.Version}
}

// matches reports whether two ballots are for the same outcome
// (docs/protocol/election.md#rounds). Settled servers may differ in round and zxid, since a
// late joiner knows other values.
func (b ballot) matches(o ballot) bool {
	switch {
	case b.state == proto.Looking || o.state == proto.Looking:
		return b.vote == o.vote
	case (b.version > 0) != (o.version > 0):
		return b.leader == o.leader
	}
	return b.leader == o.leader && b.peerEpoch == o.peerEpoch
}

// ballots holds each server's last ballot, by sid.
type ballots map[int64]ballot

// confirmed reports whether b's leader itself says that it leads. A quorum is no use without
// that. If this server is the leader, b must equal own, its initial vote in this round.
// Apache's server compares only the round, so a restarted leader may lead learners that are
// about to notice its restart.
func (bs ballots) confirmed(b ballot, self int64, own vote) bool {
	if b.leader == self {
		return b.vote == own
	}
	return bs[b.leader].state == proto.Leading
}
