// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"testing"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

func threeVoters() *quorum.Config {
	c := &quorum.Config{}
	for id := int64(1); id <= 3; id++ {
		c.Members = append(c.Members, quorum.Member{ID: id, Addrs: []quorum.Addr{{Host: "127.0.0.1", QuorumPort: int(1000 + id), ElectionPort: int(2000 + id)}}})
	}
	return c
}

// TestStaleVotesElectNobodyForLong: a wiped server that comes back is elected by
// what others said in an election that is over, and hears a moment later that
// they have a leader.
func TestStaleVotesElectNobodyForLong(t *testing.T) {
	b := newBench(t, Options{}, State{Sid: 2, Committed: threeVoters()})
	b.step(Notified{From: 1, Note: proto.Notification{State: proto.Looking, Leader: 2, ElectionEpoch: 1, Version: 2}})
	b.now += 300 * time.Millisecond
	b.step(Tick{})
	if b.status.Role != proto.Leading {
		t.Fatalf("stale votes do not elect: %+v", b.status)
	}
	b.step(Notified{From: 1, Note: proto.Notification{State: proto.Following, Leader: 3, ElectionEpoch: 4, PeerEpoch: 3, Version: 2}})
	if b.status.Role != proto.Leading {
		t.Fatalf("one follower of another is no quorum: %+v", b.status)
	}
	b.step(Notified{From: 3, Note: proto.Notification{State: proto.Leading, Leader: 3, ElectionEpoch: 4, PeerEpoch: 3, Version: 2}})
	if b.status.Role != proto.Looking {
		t.Fatalf("still %+v, though 1 and 3 have a leader", b.status)
	}
	b.elect(3, 3)
}

// TestRivalWithoutAQuorumIsNone: a server may say that it leads for a while when
// no server follows it any more.
func TestRivalWithoutAQuorumIsNone(t *testing.T) {
	b := discovering(t, State{Committed: threeMembers(1 << 32)})
	b.step(Notified{From: 3, Note: proto.Notification{State: proto.Leading, Leader: 3, ElectionEpoch: 1, PeerEpoch: 4, Version: 2}})
	b.step(Notified{From: 1, Note: proto.Notification{State: proto.Following, Leader: 2, ElectionEpoch: 1, PeerEpoch: 4, Version: 2}})
	if b.looks() {
		t.Errorf("gave way to a leader without followers: %+v", b.status)
	}
}

// TestRivalsOfThePastAreNoRivals: what servers followed in an earlier epoch does
// not unseat a leader that is about to begin a new one.
func TestRivalsOfThePastAreNoRivals(t *testing.T) {
	b := newBench(t, Options{}, State{Sid: 2, AcceptedEpoch: 4, CurrentEpoch: 4, Committed: threeVoters()})
	b.step(Notified{From: 1, Note: proto.Notification{State: proto.Looking, Leader: 2, ElectionEpoch: 1, PeerEpoch: 4, Version: 2}})
	b.now += 300 * time.Millisecond
	b.step(Tick{})
	for id, state := range map[int64]proto.PeerState{1: proto.Following, 3: proto.Leading} {
		b.step(Notified{From: id, Note: proto.Notification{State: state, Leader: 3, ElectionEpoch: 4, PeerEpoch: 3, Version: 2}})
	}
	if b.status.Role != proto.Leading {
		t.Fatalf("gave way to the past: %+v", b.status)
	}
}

// TestTruncToWhatWasNeverLogged: the log has less than the leader thinks, so the
// learner says again where it stands.
func TestTruncToWhatWasNeverLogged(t *testing.T) {
	b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 1, CurrentEpoch: 1, LastZxid: proto.NewZxid(1, 9), Committed: threeVoters()})
	at := proto.NewZxid(1, 3)
	b.restored = &at
	b.elect(3, 2)
	b.step(LinkUp{Link: 7, Dialed: true})
	b.step(Received{Link: 7, Packets: []Packet{{Packet: proto.Packet{Type: proto.PacketLeaderInfo, Zxid: epochZxid(2), Data: []byte{0, 1, 0, 0}}}}})
	b.step(Received{Link: 7, Packets: []Packet{packet(proto.PacketTrunc, proto.NewZxid(1, 5))}})
	if b.status.Role != proto.Looking {
		t.Fatalf("goes on with 1:3 where 1:5 was meant: %+v", b.status)
	}
	b.take(7)
	b.elect(3, 2)
	b.step(LinkUp{Link: 8, Dialed: true})
	b.step(Received{Link: 8, Packets: []Packet{{Packet: proto.Packet{Type: proto.PacketLeaderInfo, Zxid: epochZxid(2), Data: []byte{0, 1, 0, 0}}}}})
	for _, k := range b.take(8) {
		if k.Type == proto.PacketAckEpoch && k.Zxid != proto.NewZxid(1, 3) {
			t.Errorf("says it is at %s", short(k.Zxid))
		}
	}
}

// TestTruncBehindATree: the log cannot be truncated to where the leader's begins to
// differ, so that leader is asked for its tree, in later epochs too. To another one
// the server says where it stands.
func TestTruncBehindATree(t *testing.T) {
	last := proto.NewZxid(1, 9)
	b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 1, CurrentEpoch: 1, LastZxid: last, Committed: threeVoters()})
	b.kept = true
	for i, c := range []struct {
		leader int64
		epoch  uint32
		says   proto.Zxid
	}{{3, 2, last}, {3, 2, epochZxid(3)}, {3, 3, epochZxid(4)}, {2, 4, last}, {2, 4, epochZxid(5)}} {
		b.elect(c.leader, int64(c.epoch))
		link := LinkID(7 + i)
		b.step(LinkUp{Link: link, Dialed: true})
		b.step(Received{Link: link, Packets: []Packet{withZxid(proto.PacketLeaderInfo, c.epoch, 0, 0, 1, 0, 0)}})
		sent := b.take(link)
		if k := sent[len(sent)-1]; k.Type != proto.PacketAckEpoch || k.Zxid != c.says {
			t.Fatalf("says to the leader of epoch %d that it is at %s, want %s", c.epoch, short(k.Zxid), short(c.says))
		}
		if c.says == last {
			b.step(Received{Link: link, Packets: []Packet{withZxid(proto.PacketTrunc, 1, 5)}})
		} else {
			b.step(LinkDown{Link: link})
		}
		if b.status.Role != proto.Looking {
			t.Fatalf("goes on with what it has: %+v", b.status)
		}
	}
	b.elect(2, 4)
	b.step(LinkUp{Link: 20, Dialed: true})
	b.step(Received{Link: 20, Packets: []Packet{withZxid(proto.PacketLeaderInfo, 4, 0, 0, 1, 0, 0)}})
	b.did = nil
	b.step(Received{Link: 20, Packets: []Packet{withZxid(proto.PacketSnap, 1, 5), packet(proto.PacketNewLeader, epochZxid(4))}})
	if want := []string{"restore 1:5", "snapshot in place of all after 1:5", "currentEpoch 4", "send 3"}; !slices.Equal(b.did, want) {
		t.Errorf("did %q, want %q", b.did, want)
	}
	b.step(LinkDown{Link: 20})
	b.elect(2, 4)
	b.step(LinkUp{Link: 21, Dialed: true})
	b.take(21)
	b.step(Received{Link: 21, Packets: []Packet{withZxid(proto.PacketLeaderInfo, 4, 0, 0, 1, 0, 0)}})
	if sent := b.take(21); len(sent) != 1 || sent[0].Zxid != proto.NewZxid(1, 5) {
		t.Errorf("asks for the tree again: %+v", sent)
	}
}

// A new leader drops a learner that has its current epoch and claims a later zxid. If it needs
// that learner, nobody would ever lead. So a server that may have that epoch says where it stands.
func TestAskingForATreeNeverBlocksALeader(t *testing.T) {
	info := func(epoch uint32) Packet { return withZxid(proto.PacketLeaderInfo, epoch, 0, 0, 1, 0, 0) }
	refused := func(current int64) *bench {
		b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: current, CurrentEpoch: current, LastZxid: proto.NewZxid(1, 9), Committed: threeVoters()})
		b.kept = true
		b.elect(3, 2)
		b.step(LinkUp{Link: 1, Dialed: true})
		b.says(1, info(2), withZxid(proto.PacketTrunc, 1, 5))
		return b
	}
	cut := refused(1)
	cut.elect(3, 2)
	cut.step(LinkUp{Link: 2, Dialed: true})
	cut.says(2, info(2), withZxid(proto.PacketSnap, 1, 5))
	cut.manual = true
	cut.says(2, packet(proto.PacketNewLeader, epochZxid(2)))
	cut.step(LinkDown{Link: 2})
	cut.manual = false
	cut.step(Saved{cut.ops})

	for name, tc := range map[string]struct {
		b    *bench
		says proto.Zxid
	}{"cut off while it saved the tree": {cut, proto.NewZxid(1, 5)}, "refused in its own epoch": {refused(2), proto.NewZxid(1, 9)}} {
		b := tc.b
		b.elect(3, 2)
		b.step(LinkUp{Link: 3, Dialed: true})
		b.take(3)
		b.says(3, info(3))
		if sent, want := b.take(3), ackEpoch(2, tc.says); len(sent) != 1 || !slices.Equal(wire(sent[0]), wire(want)) {
			t.Errorf("%s: sent %+v, want %+v", name, sent, want)
		}
	}
}

// TestDiffThatEndsEarly: a history that does not reach what DIFF said is not
// acknowledged; the leader would count on what is missing.
func TestDiffThatEndsEarly(t *testing.T) {
	b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 1, CurrentEpoch: 1, LastZxid: proto.NewZxid(1, 2), Committed: threeVoters()})
	b.elect(3, 2)
	b.step(LinkUp{Link: 7, Dialed: true})
	one := proposal(proto.PacketProposal, Entry{Zxid: proto.NewZxid(1, 3), Data: []byte("txn")})
	b.step(Received{Link: 7, Packets: []Packet{{Packet: proto.Packet{Type: proto.PacketLeaderInfo, Zxid: epochZxid(2), Data: []byte{0, 1, 0, 0}}}}})
	b.step(Received{Link: 7, Packets: []Packet{packet(proto.PacketDiff, proto.NewZxid(1, 4)), one, packet(proto.PacketCommit, one.Zxid),
		packet(proto.PacketNewLeader, epochZxid(2))}})
	if b.status.Role != proto.Looking {
		t.Fatalf("goes on without 1:4: %+v", b.status)
	}
	for _, k := range b.take(7) {
		if k.Type == proto.PacketAck {
			t.Errorf("acknowledged %s", short(k.Zxid))
		}
	}
}

// TestObserverLearnsWhoLeads: a master serves the observer in one leader's epoch, but
// stale votes named another leader. The observer asks until a quorum has answered.
func TestObserverLearnsWhoLeads(t *testing.T) {
	members := threeVoters()
	members.Members = append(members.Members, quorum.Member{ID: 4, Addrs: []quorum.Addr{{Host: "127.0.0.1", QuorumPort: 1004, ElectionPort: 2004}}, Observer: true})
	b := newBench(t, Options{MasterPort: 99}, State{Sid: 4, AcceptedEpoch: 1, CurrentEpoch: 1, Committed: members})
	b.elect(2, 1)
	b.now += time.Second // observers wait a little before they dial
	b.step(Tick{})
	b.step(LinkUp{Link: 7, Dialed: true})
	b.step(Received{Link: 7, Packets: []Packet{{Packet: proto.Packet{Type: proto.PacketLeaderInfo, Zxid: epochZxid(3), Data: []byte{0, 1, 0, 0}}},
		packet(proto.PacketDiff, 0), packet(proto.PacketNewLeader, epochZxid(3))}})
	b.votes = nil
	b.step(Received{Link: 7, Packets: []Packet{packet(proto.PacketUpToDate, -1)}})
	b.step(Tick{})
	if len(b.votes) != 3 || b.votes[0].Note.State != proto.Looking {
		t.Fatalf("asked %v", b.votes)
	}
	say := func(id int64, state proto.PeerState, peerEpoch int64) {
		b.step(Notified{From: id, Note: proto.Notification{State: state, Leader: 3, ElectionEpoch: 4, PeerEpoch: peerEpoch, Version: 2}})
	}
	say(1, proto.Following, 3)
	say(3, proto.Leading, 2) // of an epoch that is over
	if b.status.Stage != Broadcast || b.status.Leader != 2 {
		t.Fatalf("%+v", b.status)
	}
	say(3, proto.Leading, 3)
	if b.status.Leader != 3 {
		t.Fatalf("%+v", b.status)
	}
	b.votes = nil
	for range 4 {
		b.now += askEvery / 2
		b.step(Received{Link: 7, Packets: []Packet{packet(proto.PacketPing, epochZxid(3))}})
	}
	if len(b.votes) != 0 {
		t.Errorf("asks again: %v", b.votes)
	}
}

// TestEpochThatWasAcceptedBefore: a connection that breaks in discovery leaves a
// follower that has accepted the epoch, whose word does not count for it again. Where
// it is needed the leader begins anew, at once.
func TestEpochThatWasAcceptedBefore(t *testing.T) {
	b := discovering(t, State{Committed: threeMembers(1 << 32)})
	b.step(LinkUp{Link: 1})
	b.says(1, info(1, 4))
	b.step(LinkDown{Link: 1})
	b.step(LinkUp{Link: 9})
	b.says(9, info(1, 5))
	if !b.looks() {
		t.Fatalf("waits for no server: %+v, sent %s", b.status, b.types(9))
	}
}
