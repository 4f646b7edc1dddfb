// SPDX-License-Identifier: Apache-2.0

package proto

import "paddock/jute"

// PacketType is the type of a [Packet] (docs/protocol/quorum.md#packet-types).
type PacketType int32

// The packets of the quorum port.
const (
	PacketRequest           PacketType = 1  // learner to leader: a client's request
	PacketProposal          PacketType = 2  // leader to follower: a transaction to log
	PacketAck               PacketType = 3  // follower to leader: the transaction is logged
	PacketCommit            PacketType = 4  // leader to follower: the transaction is committed
	PacketPing              PacketType = 5  // both ways
	PacketRevalidate        PacketType = 6  // both ways: checks that a session is alive
	PacketSync              PacketType = 7  // leader to learner: the reply to a sync
	PacketInform            PacketType = 8  // leader to observer: a committed transaction
	PacketCommitAndActivate PacketType = 9  // leader to follower: a committed reconfig
	PacketNewLeader         PacketType = 10 // leader to learner: the end of the history
	PacketFollowerInfo      PacketType = 11 // learner to leader: a follower's first packet
	PacketUpToDate          PacketType = 12 // leader to learner: start serving clients
	PacketDiff              PacketType = 13 // leader to learner: missing transactions follow
	PacketTrunc             PacketType = 14 // leader to learner: truncate the log
	PacketSnap              PacketType = 15 // leader to learner: a whole tree follows
	PacketObserverInfo      PacketType = 16 // learner to leader: an observer's first packet
	PacketLeaderInfo        PacketType = 17 // leader to learner: the new epoch
	PacketAckEpoch          PacketType = 18 // learner to leader: the epoch is accepted
	PacketInformAndActivate PacketType = 19 // leader to observer: a committed reconfig
)

// QuorumProtocol is the version both sides of a quorum connection speak.
const QuorumProtocol int32 = 0x10000

// A Packet is a message on the quorum port. No length precedes it
// (docs/protocol/quorum.md#packets).
type Packet struct {
	Type PacketType
	Zxid Zxid
	Data []byte       // nil is length -1
	Auth []ClientInfo // identities of a request's client; nil is count -1
}

// Fields declares the record.
func (p *Packet) Fields(c *jute.Coder) {
	t := int32(p.Type)
	c.Int(&t)
	p.Type = PacketType(t)
	z := int64(p.Zxid)
	c.Long(&z)
	p.Zxid = Zxid(z)
	c.Buffer(&p.Data)
	jute.Vector(c, &p.Auth, 8, func(c *jute.Coder, i *ClientInfo) { i.Fields(c) })
}

// LearnerInfo is the data of a learner's first packet.
type LearnerInfo struct {
	ServerID      int64
	Protocol      int32
	ConfigVersion int64 // of the learner's committed membership
}

// Fields declares the record.
func (l *LearnerInfo) Fields(c *jute.Coder) {
	c.Long(&l.ServerID)
	c.Int(&l.Protocol)
	c.Long(&l.ConfigVersion)
}

// PeerState is a server's state in a notification
// (docs/protocol/election.md#notifications).
type PeerState int32

// The states of a server.
const (
	Looking PeerState = iota
	Following
	Leading
	Observing
)

// Notification is the body of an election message
// (docs/protocol/election.md#notifications): see DecodeNotification and
// AppendNotification.
type Notification struct {
	State         PeerState
	Leader        int64  // the candidate's server id
	Zxid          Zxid   // the candidate's last logged zxid
	ElectionEpoch int64  // the sender's round
	PeerEpoch     int64  // the candidate's currentEpoch
	Version       int32  // 2; servers before 3.5 send 0 or 1
	Config        string // the membership as text, or ""
}
