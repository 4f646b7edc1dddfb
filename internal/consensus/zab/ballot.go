// SPDX-License-Identifier: Apache-2.0

package zab

import "paddock/proto"

// untrusted is the zxid of a server whose data directory may have been wiped:
// it votes for nobody and nobody votes for it (docs/protocol/election.md#rounds).
const untrusted proto.Zxid = -1

// vote is a server's choice of leader (docs/protocol/election.md#notifications).
type vote struct {
	leader    int64      // the proposed leader; noCandidate if the sender proposes nobody
	zxid      proto.Zxid // the proposed leader's last logged zxid
	round     int64      // Apache's electionEpoch
	peerEpoch int64      // the proposed leader's currentEpoch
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

// ballot is a received vote, together with its sender's state.
type ballot struct {
	vote
	state   proto.PeerState
	version int32 // the notification's format version; see docs/protocol/election.md#rounds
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

// confirmed reports whether b's leader itself says that it leads, which a quorum of its followers does not prove. If
// that leader is this server, b must equal own, its initial vote in this round. Apache ZooKeeper compares only the
// round, so a restarted leader may try to lead learners that have not yet noticed its restart.
func (bs ballots) confirmed(b ballot, self int64, own vote) bool {
	if b.leader == self {
		return b.vote == own
	}
	return bs[b.leader].state == proto.Leading
}
