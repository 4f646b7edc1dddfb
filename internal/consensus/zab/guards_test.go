// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"paddock/jute"
	"paddock/proto"
)

// What a leader must not say, each behind what it may: the learner leaves it, and
// acknowledges nothing more.
func TestLearnerRefuses(t *testing.T) {
	leaderInfo, uptodate := withZxid(proto.PacketLeaderInfo, 3, 0, 0, 1, 0, 0), packet(proto.PacketUpToDate, -1)
	diff := packet(proto.PacketDiff, proto.NewZxid(2, 4))
	propose := func(c uint32) Packet { return withZxid(proto.PacketProposal, 2, c, 't') }
	commit := func(c uint32) Packet { return withZxid(proto.PacketCommit, 2, c) }
	newLeader := withZxid(proto.PacketNewLeader, 3, 0)
	history := []Packet{leaderInfo, diff, propose(3), propose(4), commit(3), commit(4), newLeader}
	serves := append(slices.Clone(history), uptodate, withZxid(proto.PacketProposal, 3, 1, 't'), withZxid(proto.PacketProposal, 3, 2, 't'))
	heir := []byte{0, 0, 0, 0, 0, 0, 0, 2}
	observer := withZxid(proto.PacketProposal, 2, 3, 't')
	observer.Config = threeMembers(int64(observer.Zxid), 1)
	demoted := newLeader
	demoted.Config = observer.Config
	reconfig, activated := propose(4), withZxid(proto.PacketInformAndActivate, 2, 5, append(slices.Clone(heir), 't')...)
	later := withZxid(proto.PacketProposal, 3, 3, 't')
	for _, k := range []*Packet{&reconfig, &activated, &later} {
		k.Config = threeMembers(int64(k.Zxid))
	}
	for _, tt := range []struct {
		name   string
		before []Packet
		then   Packet
	}{
		{"something else for LEADERINFO", nil, diff},
		{"an epoch before the accepted one", nil, withZxid(proto.PacketLeaderInfo, 1, 0, 0, 1, 0, 0)},
		{"something else for DIFF, TRUNC or SNAP", history[:1], propose(3)},
		{"a history with a hole", history[:3], propose(5)},
		{"a history without the beginning of an epoch", history[:3], withZxid(proto.PacketProposal, 3, 2, 't')},
		{"a commit of what was not proposed", history[:2], commit(3)},
		{"a commit out of order", history[:4], commit(4)},
		{"NEWLEADER of another epoch", history[:6], withZxid(proto.PacketNewLeader, 2, 0)},
		{"NEWLEADER twice", history, newLeader},
		{"UPTODATE before NEWLEADER", history[:6], uptodate},
		{"a history that does not go on where the log ends", []Packet{leaderInfo, packet(proto.PacketDiff, proto.NewZxid(2, 5)), propose(5), commit(5)}, newLeader},
		{"a history that begins in the middle of an epoch", []Packet{leaderInfo, packet(proto.PacketDiff, proto.NewZxid(3, 2)), withZxid(proto.PacketProposal, 3, 2, 't'), withZxid(proto.PacketCommit, 3, 2)}, newLeader},
		{"DIFF again", history[:2], diff},
		{"INFORMANDACTIVATE without a leader", history[:2], withZxid(proto.PacketInformAndActivate, 2, 3, 't')},
		{"a membership that makes it an observer, in the history", []Packet{leaderInfo, diff, observer}, withZxid(proto.PacketCommitAndActivate, 2, 3, heir...)},
		{"a membership that makes it an observer, with NEWLEADER", append(slices.Clone(history[:6]), demoted), uptodate},
		{"a proposal behind a hole", serves, withZxid(proto.PacketProposal, 3, 4, 't')},
		{"a commit that leaves one out", serves, withZxid(proto.PacketCommit, 3, 2)},
		{"a commit of what it does not have", append(slices.Clone(serves), withZxid(proto.PacketCommit, 3, 1), withZxid(proto.PacketCommit, 3, 2)), withZxid(proto.PacketCommit, 3, 3)},
		{"a reconfig that is none", serves, withZxid(proto.PacketCommitAndActivate, 3, 1, heir...)},
		{"INFORMANDACTIVATE without a leader while it serves", serves, withZxid(proto.PacketInformAndActivate, 3, 3, 't')},
		{"NEWLEADER while it serves", serves, newLeader},
		{"what is decided behind a hole", serves, withZxid(proto.PacketInform, 3, 4, 't')},
		{"a reconfig that is decided behind a hole", history[:3], activated},
		{"a reconfig that is committed out of order", []Packet{leaderInfo, diff, propose(3), reconfig}, withZxid(proto.PacketCommitAndActivate, 2, 4, heir...)},
		{"that while it serves", append(slices.Clone(serves), later), withZxid(proto.PacketCommitAndActivate, 3, 3, heir...)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			st := State{Sid: 1, AcceptedEpoch: 2, CurrentEpoch: 2, LastZxid: proto.NewZxid(2, 2), Committed: threeMembers(1 << 32)}
			b := newBench(t, Options{Reconfig: true}, st)
			b.elect(2, 2)
			b.step(LinkUp{Link: 7, Dialed: true})
			for _, k := range tt.before {
				b.hear(k)
			}
			if b.looks() {
				t.Fatal("refuses what may be said")
			}
			b.take(7)
			b.hear(tt.then)
			if !b.looks() || !slices.Contains(b.closed, 7) || len(b.take(7)) != 0 {
				t.Errorf("takes it: %+v", b.status)
			}
		})
	}
}

// What may come twice is taken once, and acknowledged as often as the leader
// counts on it.
func TestLearnerBearsRepetition(t *testing.T) {
	b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 1, CurrentEpoch: 1, LastZxid: proto.NewZxid(1, 2), Committed: threeMembers(0)})
	b.elect(2, 1)
	b.step(LinkUp{Link: 7, Dialed: true})
	b.hear(withZxid(proto.PacketLeaderInfo, 1, 0, 0, 1, 0, 0))
	b.hear(append([]Packet{packet(proto.PacketDiff, proto.NewZxid(1, 4))}, decidedPackets(1, 4)...)...)
	b.hear(withZxid(proto.PacketNewLeader, 1, 0))
	b.hear(packet(proto.PacketUpToDate, -1), packet(proto.PacketUpToDate, -1))
	b.take(7)
	b.hear(append(decidedPackets(4, 5), decidedPackets(5, 6)...)...)
	if got := b.types(7); got != "3@1:4 3@1:5 3@1:5 3@1:6" {
		t.Errorf("sent %s", got)
	}
	if len(b.commit) != 4 || b.commit[0] != proto.NewZxid(1, 3) || b.commit[3] != proto.NewZxid(1, 6) {
		t.Errorf("committed %v", b.commit)
	}
}

// What a learner must not say, each behind what it may: the leader closes its
// connection, and leads on.
func TestLeaderRefuses(t *testing.T) {
	hello, old, newer := info(4, 0), info(4, 0), info(4, 0)
	old.Data = jute.Marshal(&proto.LearnerInfo{ServerID: 4, Protocol: 1})
	newer.Data = jute.Marshal(&proto.LearnerInfo{ServerID: 4, Protocol: proto.QuorumProtocol, ConfigVersion: 2 << 32})
	stands, has := withZxid(proto.PacketAckEpoch, 0, 0, 0, 0, 0, 0), withZxid(proto.PacketAck, 1, 0)
	for _, tt := range []struct {
		name   string
		before []Packet
		then   Packet
	}{
		{"something else first", nil, has},
		{"an old protocol", nil, old},
		{"nothing of itself", nil, packet(proto.PacketFollowerInfo, 0)},
		{"a newer membership", nil, newer},
		{"something else for ACKEPOCH", []Packet{hello}, has},
		{"ACKEPOCH without an epoch", []Packet{hello}, packet(proto.PacketAckEpoch, 0)},
		{"an acknowledgement of what was not sent, for that of NEWLEADER", []Packet{hello, stands}, withZxid(proto.PacketAck, 1, 2)},
		{"an acknowledgement of another epoch", []Packet{hello, stands}, withZxid(proto.PacketAck, 0, 0)},
		{"an acknowledgement of what was not sent", []Packet{hello, stands, has}, withZxid(proto.PacketAck, 1, 2)},
		{"an answer to no ping", []Packet{hello, stands, has}, packet(proto.PacketPing, 0)},
		{"what only leaders say", []Packet{hello, stands, has}, withZxid(proto.PacketCommit, 1, 1)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for burst := 1; burst <= 2; burst++ {
				b := reigning(t, threeMembers(1<<32), nil)
				b.propose(1)
				b.step(LinkUp{Link: 9})
				for _, k := range tt.before {
					b.step(Received{Link: 9, Packets: []Packet{k}})
				}
				if len(b.closed) != 0 {
					t.Fatal("refuses what may be said")
				}
				b.step(Received{Link: 9, Packets: slices.Repeat([]Packet{tt.then}, burst)})
				refused := len(b.closed)
				b.step(Received{Link: 9, Packets: []Packet{tt.then}}) // was in flight
				b.step(Probed{Link: 9})
				if refused != 1 || !slices.Equal(b.closed, []LinkID{9}) || b.looks() {
					t.Errorf("%d at once: closed %v, %+v", burst, b.closed, b.status)
				}
			}
		})
	}
}

// discovering is a leader, sid 2, that was elected in epoch 4 with 4:2 as its last
// transaction, and that no learner has reached yet.
func discovering(t *testing.T, st State) *bench {
	t.Helper()
	st.Sid, st.AcceptedEpoch, st.CurrentEpoch, st.LastZxid = 2, 4, 4, proto.NewZxid(4, 2)
	b := newBench(t, Options{Reconfig: true}, st)
	for _, id := range b.p.election.voters {
		b.step(Notified{From: id, Note: proto.Notification{State: proto.Looking, Leader: 2, Zxid: st.LastZxid, ElectionEpoch: 1, PeerEpoch: 4, Version: 2}})
	}
	if b.looks() {
		t.Fatalf("does not lead: %+v", b.status)
	}
	return b
}

func (b *bench) says(link LinkID, packets ...Packet) {
	b.t.Helper()
	for _, k := range packets {
		b.step(Received{Link: link, Packets: []Packet{k}})
	}
}

func ackEpoch(current int32, last proto.Zxid) Packet {
	k := packet(proto.PacketAckEpoch, last)
	k.Data = binary.BigEndian.AppendUint32(nil, uint32(current))
	return k
}

// The new epoch is later than any that a member of its quorum has accepted, regardless of
// later learners. The leader announces it while it saves it.
func TestNewEpochIsLaterThanAnyAccepted(t *testing.T) {
	b := discovering(t, State{Committed: threeMembers(1 << 32)})
	b.step(LinkUp{Link: 4})
	observer := info(4, 6)
	observer.Type = proto.PacketObserverInfo
	b.says(4, observer)
	b.step(LinkUp{Link: 1})
	b.manual = true
	b.says(1, info(1, 8))
	b.step(LinkUp{Link: 3})
	b.says(3, info(3, 5))
	for _, link := range []LinkID{1, 3, 4} {
		if got := b.types(link); got != "17@9:0" {
			t.Errorf("%d was offered %s, want 9", link, got)
		}
	}
}

// Until a quorum has accepted the epoch, none of it may know more than the leader.
func TestLeaderLearnsThatOthersKnowMore(t *testing.T) {
	for _, tt := range []struct {
		name    string
		stands  Packet
		refused bool
		goesOn  bool // to bring learners up to date
	}{
		{"the same", ackEpoch(4, proto.NewZxid(4, 2)), false, true},
		{"less", ackEpoch(3, proto.NewZxid(4, 3)), false, true},
		{"a later transaction", ackEpoch(4, proto.NewZxid(4, 3)), true, false},
		{"a later epoch", ackEpoch(5, proto.NewZxid(4, 1)), true, false},
		{"it has accepted this epoch before", ackEpoch(-1, proto.NewZxid(4, 2)), false, false},
		{"it may have forgotten", ackEpoch(4, -1), false, false},
	} {
		b := discovering(t, State{Committed: threeMembers(1 << 32)})
		b.step(LinkUp{Link: 1})
		b.says(1, info(1, 4), tt.stands)
		if refused := slices.Contains(b.closed, 1); refused != tt.refused {
			t.Errorf("%s: refused is %v", tt.name, refused)
		}
		if goesOn := b.status.Stage == Synchronization; goesOn != tt.goesOn {
			t.Errorf("%s: %+v", tt.name, b.status)
		}
	}
}

// At each stage a quorum is made of each membership that may be the next. An observer
// counts where that gives it a vote.
func TestWhoCountsForALeader(t *testing.T) {
	b := discovering(t, State{Committed: voters(1<<32, 1, 2, 3), Seen: voters(1<<32|9, 2, 4, 5)})
	for link := LinkID(1); link <= 6; link++ {
		b.step(LinkUp{Link: link})
	}
	for i, stage := range []Stage{Discovery, Synchronization, Broadcast} {
		before := b.status.Stage
		for _, sid := range []int64{1, 3, 4} {
			if b.status.Stage != before || len(b.sent) != 0 && i == 0 {
				t.Errorf("%d was not needed: %+v", sid, b.status)
			}
			hello := info(sid, 4)
			if sid == 4 {
				hello.Type = proto.PacketObserverInfo
			}
			b.says(LinkID(sid), []Packet{hello, ackEpoch(4, proto.NewZxid(4, 2)), withZxid(proto.PacketAck, 5, 0)}[i])
		}
		if b.status.Stage != stage || len(b.sent) == 0 {
			t.Fatalf("with both quorums: %+v", b.status)
		}
	}
	// UPTODATE is for those that have acknowledged, once all is decided.
	told := b.did[len(b.did)-3:]
	if want := []string{"send 12", "send 12", "send 12"}; !slices.Equal(told, want) || len(b.take(6)) != 0 {
		t.Errorf("in the end %v", b.did)
	}
}

// Only a voter that has accepted a later epoch is worth another election.
func TestOthersOfALaterEpochAreBorne(t *testing.T) {
	b := reigning(t, threeMembers(1<<32), nil)
	b.step(LinkUp{Link: 4})
	b.says(4, info(4, 6))
	if got := b.types(4); got != "17@1:0" || b.looks() {
		t.Errorf("sent %s, %+v", got, b.status)
	}
}

// One that comes later may be ahead: it has what was never committed.
func TestLateLearnerIsCutBack(t *testing.T) {
	b := reigning(t, threeMembers(1<<32), nil)
	b.propose(1)
	b.acked(1, 1)
	b.step(LinkUp{Link: 4})
	b.says(4, info(4, 1), ackEpoch(1, proto.NewZxid(1, 7)))
	if got := b.types(4); got != "17@1:0 14@1:1 10@1:0" {
		t.Errorf("sent %s", got)
	}
}

// A leader takes what follows on what it has proposed, and nothing that a pipeline
// proposed in another reign.
func TestOnlyWhatFollowsIsProposed(t *testing.T) {
	b := reigning(t, threeMembers(1<<32), nil)
	for _, z := range []proto.Zxid{proto.NewZxid(0, 1), proto.NewZxid(1, 2), proto.NewZxid(2, 1)} {
		b.step(Propose{[]Entry{{Zxid: z}}})
		if b.p.last != 0 {
			t.Fatalf("proposed %s first", short(z))
		}
	}
	b.propose(1, 2)
	b.propose(2)
	if b.p.last != proto.NewZxid(1, 2) {
		t.Errorf("the last one is %s", short(b.p.last))
	}
}

// Once a server serves, its vote carries the agreed epoch: a joining server must find a
// quorum of matching votes.
func TestVotesHaveTheNewEpoch(t *testing.T) {
	follower := following(t)
	follower.hear(packet(proto.PacketDiff, 0), withZxid(proto.PacketNewLeader, 1, 0))
	follower.hear(packet(proto.PacketUpToDate, -1))
	for _, b := range []*bench{reigning(t, threeMembers(1<<32), nil), follower} {
		b.votes = nil
		b.step(Notified{From: 3, Note: proto.Notification{State: proto.Looking, Leader: 3, ElectionEpoch: 1, Version: 2}})
		if len(b.votes) != 1 || b.votes[0].Note.PeerEpoch != 1 || b.votes[0].Note.Leader != 2 {
			t.Errorf("sent %+v", b.votes)
		}
	}
}

// Packets that come while the tree is loaded or the log is truncated wait for that.
func TestPacketsWaitForARestore(t *testing.T) {
	b := following(t)
	b.take(7)
	b.p.Step(b.now, Received{Link: 7, Packets: []Packet{withZxid(proto.PacketSnap, 0, 5), withZxid(proto.PacketProposal, 1, 1, 't')}})
	b.now += time.Minute // a large tree
	b.hear(withZxid(proto.PacketCommit, 1, 1), withZxid(proto.PacketNewLeader, 1, 0))
	if got := b.types(7); got != "" || len(b.commit) != 0 || b.looks() {
		t.Fatalf("sent %s, committed %v, %+v", got, b.commit, b.status)
	}
	b.step(Restored{Zxid: proto.NewZxid(0, 5)})
	if got := b.types(7); got != "3@1:0" || len(b.commit) != 1 {
		t.Errorf("sent %s, committed %v", got, b.commit)
	}
}

// The leader is looked up in the membership that is proposed too; one that is in
// neither cannot be dialled.
func TestOnlyMembersAreDialled(t *testing.T) {
	b := newBench(t, Options{Reconfig: true}, State{Sid: 1, Committed: voters(1<<32, 1, 2, 3), Seen: voters(1<<32|1, 1, 2, 4)})
	for _, id := range []int64{2, 3, 4} {
		n := proto.Notification{State: proto.Following, Leader: 4, ElectionEpoch: 1, PeerEpoch: 1, Version: 2}
		if id == 4 {
			n.State = proto.Leading
		}
		b.step(Notified{From: id, Note: n})
	}
	if b.dialed == nil || b.dialed.Member.ID != 4 {
		t.Errorf("dialled %+v, %+v", b.dialed, b.status)
	}

	b = following(t)
	b.hear(packet(proto.PacketDiff, 0), withZxid(proto.PacketNewLeader, 1, 0))
	b.hear(packet(proto.PacketUpToDate, -1))
	k := withZxid(proto.PacketProposal, 1, 1, 't')
	k.Config = threeMembers(int64(k.Zxid))
	b.dialed = nil
	b.hear(k, withZxid(proto.PacketCommitAndActivate, 1, 1, 0, 0, 0, 0, 0, 0, 0, 9))
	if b.dialed != nil || !b.looks() {
		t.Errorf("dialled %+v, %+v", b.dialed, b.status)
	}
}

// A server that has promised itself to an epoch follows no earlier one, also when it
// has not been started again since.
func TestPromisesAreKept(t *testing.T) {
	b := following(t)
	b.hear(withZxid(proto.PacketNewLeader, 1, 0)) // for DIFF
	b.elect(2, 0)
	b.step(LinkUp{Link: 8, Dialed: true})
	b.says(8, withZxid(proto.PacketLeaderInfo, 0, 0, 0, 1, 0, 0))
	if got := b.types(8); got != "11@1:0" || !b.looks() {
		t.Errorf("sent %s, %+v", got, b.status)
	}
}

// The membership that NEWLEADER brings is the committed one with UPTODATE.
func TestMembershipComesWithTheHistory(t *testing.T) {
	b := newBench(t, Options{Reconfig: true}, State{Sid: 1, Committed: threeMembers(0)})
	b.elect(2, 0)
	b.step(LinkUp{Link: 7, Dialed: true})
	k := withZxid(proto.PacketNewLeader, 1, 0)
	k.Config = threeMembers(1 << 32)
	b.hear(withZxid(proto.PacketLeaderInfo, 1, 0, 0, 1, 0, 0))
	b.hear(packet(proto.PacketDiff, 0), k)
	if b.p.committedConfig.Version != 0 {
		t.Error("it is taken for committed before UPTODATE")
	}
	b.hear(packet(proto.PacketUpToDate, -1))
	if b.p.committedConfig.Version != 1<<32 {
		t.Errorf("version %x is committed", b.p.committedConfig.Version)
	}
}

// An observer logs of INFORMANDACTIVATE what others log of the proposal.
func TestObserverLogsTheTransactionAlone(t *testing.T) {
	for _, early := range []bool{true, false} {
		b := newBench(t, Options{Reconfig: true}, State{Sid: 4, Committed: threeAndAnObserver()})
		b.elect(2, 0)
		b.step(LinkUp{Link: 7, Dialed: true})
		k := withZxid(proto.PacketInformAndActivate, 1, 1, append([]byte{0, 0, 0, 0, 0, 0, 0, 2}, "txn"...)...)
		k.Config = threeAndAnObserver()
		k.Config.Version = int64(k.Zxid)
		list := []Packet{withZxid(proto.PacketLeaderInfo, 1, 0, 0, 1, 0, 0), packet(proto.PacketDiff, 0), withZxid(proto.PacketNewLeader, 1, 0), packet(proto.PacketUpToDate, -1)}
		at := len(list)
		if early {
			at = 2
		}
		list = slices.Insert(list, at, k)
		for _, k := range list {
			out := b.p.Step(b.now, Received{Link: 7, Packets: []Packet{k}})
			for _, d := range out.Disk {
				if d.Append != nil && string(d.Append[0].Data) != "txn" {
					t.Errorf("logs %q", d.Append[0].Data)
				}
			}
			if b.ops += uint64(len(out.Disk)); len(out.Disk) > 0 {
				b.step(Saved{b.ops})
			}
		}
		if b.p.last != k.Zxid || b.p.lastCommitted != k.Zxid {
			t.Errorf("logged %s, committed %s", short(b.p.last), short(b.p.lastCommitted))
		}
	}
}

// A reconfig of the new epoch has a later version than the members that there are,
// though the epochs that they are of have been removed with the data.
func TestNewEpochIsLaterThanTheMembers(t *testing.T) {
	b := newBench(t, Options{Reconfig: true}, State{Sid: 2, Committed: voters(9<<32|5, 2)})
	if b.pass(func() bool { return b.status.Stage == Broadcast }); b.status.Epoch != 10 {
		t.Errorf("%+v, want epoch 10", b.status)
	}
}

// What was headed to a part that this server has no more does nothing.
func TestLateEventsAreBorne(t *testing.T) {
	looking, learner, leader := newBench(t, Options{}, State{Sid: 1, Committed: threeMembers(0)}), joined(t), served(t)
	for _, b := range []*bench{looking, learner, leader} {
		was := b.status
		for _, ev := range []Event{Takes{99}, Probed{Link: 99}, Received{Link: 99, Packets: []Packet{packet(proto.PacketPing, 0)}}, LinkDown{Link: 99}, Barrier{Link: 99}} {
			b.step(ev)
		}
		if b != leader {
			b.step(Propose{[]Entry{{Zxid: proto.NewZxid(1, 1)}}})
			b.step(HandOver{})
		}
		if b.status != was || b.p.last != 0 || len(b.closed) != 0 {
			t.Errorf("%+v has become %+v with %s, closed %v", was, b.status, short(b.p.last), b.closed)
		}
	}
}
