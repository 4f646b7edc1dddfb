// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"encoding/binary"
	"testing"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/jute"
	"paddock/proto"
)

// What simulated ensembles have found, each in the fewest steps that show it.

func threeMembers(version int64, observers ...int64) *quorum.Config {
	c := &quorum.Config{Version: version}
	for id := int64(1); id <= 3; id++ {
		observer := false
		for _, o := range observers {
			observer = observer || o == id
		}
		c.Members = append(c.Members, testMember(id, observer))
	}
	return c
}

func withZxid(t proto.PacketType, epoch, counter uint32, data ...byte) Packet {
	k := packet(t, proto.NewZxid(epoch, counter))
	k.Data = data
	return k
}

// following is a learner, sid 1, that has accepted epoch 1 of server 2 on link
// 7. It saves by itself until b.manual is set.
func following(t *testing.T) *bench {
	t.Helper()
	b := newBench(t, Options{}, State{Sid: 1, Committed: threeMembers(0)})
	b.elect(2, 0)
	b.step(LinkUp{Link: 7, Dialed: true})
	b.hear(withZxid(proto.PacketLeaderInfo, 1, 0, 0, 1, 0, 0))
	return b
}

func (b *bench) hear(packets ...Packet) {
	b.t.Helper()
	b.step(Received{Link: 7, Packets: packets})
}

// A SYNC may come in one burst with the transactions before it, which are in the
// tree that the client will read by the time it is passed on.
func TestSyncIsHandedOnBehindWhatItFollows(t *testing.T) {
	b := following(t)
	b.hear(withZxid(proto.PacketDiff, 0, 0))
	b.hear(withZxid(proto.PacketNewLeader, 1, 0))
	b.hear(packet(proto.PacketUpToDate, -1))
	if b.status.Stage != Broadcast {
		t.Fatalf("does not serve: %+v", b.status)
	}
	out := b.p.Step(b.now, Received{Link: 7, Packets: []Packet{
		withZxid(proto.PacketProposal, 1, 1, 'x'), withZxid(proto.PacketCommit, 1, 1), packet(proto.PacketSync, 0)}})
	if len(out.Replies) != 1 || len(out.Commit) != 1 {
		t.Errorf("%d replies, %d commits, want one of each", len(out.Replies), len(out.Commit))
	}
}

// A SNAP may show some of what is decided while it is sent. No client may see that
// tree before the rest has come.
func TestFuzzyTreeIsNotShown(t *testing.T) {
	b := following(t)
	b.hear(withZxid(proto.PacketSnap, 1, 5))
	b.hear(withZxid(proto.PacketProposal, 1, 6, 'x'))
	b.hear(withZxid(proto.PacketNewLeader, 1, 0))
	b.hear(withZxid(proto.PacketCommit, 1, 6))
	if b.status.Stage == Broadcast {
		t.Error("serves before 1:6 is in the tree")
	}
	b.hear(packet(proto.PacketUpToDate, -1))
	if b.status.Stage != Broadcast || len(b.commit) != 1 {
		t.Errorf("with 1:6 in the tree: stage %d, commits %v", b.status.Stage, b.commit)
	}
}

// The connection may break after a SNAP, and the next source may lag behind the first. The
// tree is not served until every transaction that it partly shows has arrived. Those of
// the current epoch will arrive, even if none has yet. Those of earlier epochs will not,
// for example if the snapshot was copied here without its log.
func TestTreeAheadOfItsHistoryIsNotShown(t *testing.T) {
	for _, c := range []struct {
		epoch  uint32
		shows  proto.Zxid
		served bool
	}{
		{1, proto.NewZxid(1, 6), false}, {1, proto.NewZxid(1, 5), true}, {1, proto.NewZxid(0, 9), true},
		{2, proto.NewZxid(2, 1), false}, {2, proto.NewZxid(1, 7), true},
	} {
		b := newBench(t, Options{}, State{Sid: 1, Committed: threeMembers(0), LastZxid: proto.NewZxid(1, 5), CurrentEpoch: 1, AcceptedEpoch: 1, Shows: c.shows})
		b.elect(2, 1)
		b.step(LinkUp{Link: 7, Dialed: true})
		b.hear(withZxid(proto.PacketLeaderInfo, c.epoch, 0, 0, 1, 0, 0))
		b.hear(withZxid(proto.PacketDiff, 1, 5), withZxid(proto.PacketNewLeader, c.epoch, 0))
		b.hear(packet(proto.PacketUpToDate, -1))
		if got := b.status.Stage == Broadcast; got != c.served {
			t.Errorf("at 1:5 in epoch %d a tree that shows some of %s is served: %v", c.epoch, short(c.shows), got)
		}
		next := uint32(1)
		if c.epoch == 1 {
			next = 6
		}
		b.hear(withZxid(proto.PacketProposal, c.epoch, next, 'x'), withZxid(proto.PacketCommit, c.epoch, next))
		if b.status.Stage != Broadcast {
			t.Errorf("at %d:%d a tree that shows some of %s is not served", c.epoch, next, short(c.shows))
		}
	}
}

// Where two followers have a write on their disks the leader's own is not waited
// for: clients are answered, and a barrier is passed with the write in the tree.
func TestLeaderWithASlowDisk(t *testing.T) {
	b := leading(t)
	b.manual = true
	b.propose(1)
	b.step(Barrier{Token: 5})
	answer := []Packet{withZxid(proto.PacketAck, 1, 1), withZxid(proto.PacketPing, 1, 1)}
	if out := b.p.Step(b.now, Received{Link: 1, Packets: answer}); len(out.Passed) != 0 || len(out.Commit) != 0 {
		t.Fatalf("on one disk of three: passed %v, %d commits", out.Passed, len(out.Commit))
	}
	if out := b.p.Step(b.now, Received{Link: 2, Packets: answer}); len(out.Passed) != 1 || len(out.Commit) != 1 {
		t.Errorf("on two disks of three: passed %v, %d commits", out.Passed, len(out.Commit))
	}
}

// A follower answers its clients when a quorum has a write, and acknowledges to the leader
// when its own disk has.
func TestFollowerWithASlowDisk(t *testing.T) {
	b := following(t)
	b.hear(withZxid(proto.PacketDiff, 0, 0))
	b.hear(withZxid(proto.PacketNewLeader, 1, 0))
	b.hear(packet(proto.PacketUpToDate, -1))
	b.take(7)
	b.manual = true
	b.hear(withZxid(proto.PacketProposal, 1, 1, 'x'), withZxid(proto.PacketCommit, 1, 1))
	if got := b.take(7); len(b.commit) != 1 || len(got) != 0 {
		t.Errorf("before its disk has it: committed %v, sent %+v", b.commit, got)
	}
	b.step(Saved{b.ops})
	if got := b.take(7); len(b.commit) != 1 || len(got) != 1 || got[0].Type != proto.PacketAck {
		t.Errorf("when its disk has it: committed %v, sent %+v", b.commit, got)
	}
}

// A learner that lacks more than is kept gets the rest from the log, so what that
// may not have yet is kept.
func TestHistoryReachesBackToTheLog(t *testing.T) {
	b := leading(t)
	b.p.window.max = 2
	b.propose(1, 2, 3)
	b.manual = true
	b.propose(4, 5, 6, 7, 8)
	b.acked(1, 8)
	b.acked(2, 8)
	if w := b.p.window; w.first() > proto.NewZxid(1, 4) || w.last() != proto.NewZxid(1, 8) {
		t.Errorf("%s to %s is kept, and the log has %s", short(w.first()), short(w.last()), short(b.p.durable))
	}
	b.step(Saved{b.ops})
	if w := b.p.window; w.first() != proto.NewZxid(1, 7) {
		t.Errorf("%s to %s is kept, and the log has %s", short(w.first()), short(w.last()), short(b.p.durable))
	}
}

// info is a follower's first packet.
func info(sid int64, accepted uint32) Packet {
	return withZxid(proto.PacketFollowerInfo, accepted, 0, jute.Marshal(&proto.LearnerInfo{ServerID: sid, Protocol: proto.QuorumProtocol})...)
}

// A follower that has what a quorum has decided, and the leader's own disk has
// not, may have been one of that quorum: it is not truncated.
func TestDecidedIsNotCutBack(t *testing.T) {
	b := leading(t)
	b.manual = true
	b.propose(1, 2, 3)
	b.acked(1, 2)
	b.acked(2, 3)
	b.step(LinkUp{Link: 9})
	b.step(Received{Link: 9, Packets: []Packet{info(3, 1)}})
	b.step(Received{Link: 9, Packets: []Packet{withZxid(proto.PacketAckEpoch, 1, 3, 0xff, 0xff, 0xff, 0xff)}})
	got := b.take(9)
	if len(got) < 2 || got[1].Type != proto.PacketTrunc || got[1].Zxid != proto.NewZxid(1, 2) {
		t.Fatalf("sent %+v, want LEADERINFO and TRUNC 1:2", got)
	}
	if k := got[len(got)-1]; k.Type != proto.PacketProposal || k.Zxid != proto.NewZxid(1, 3) {
		t.Errorf("then type %d %s, want PROPOSAL 1:3", k.Type, short(k.Zxid))
	}
}

// A voter that has accepted a later epoch can't follow this leader, ever.
func TestLeaderGivesWayToALaterEpoch(t *testing.T) {
	b := leading(t)
	b.step(LinkUp{Link: 9})
	b.step(Received{Link: 9, Packets: []Packet{info(3, 6)}})
	if b.status.Role != proto.Looking {
		t.Fatalf("goes on: %+v", b.status)
	}
	b.step(Notified{From: 1, Note: proto.Notification{State: proto.Looking, Leader: 2, ElectionEpoch: b.p.election.round, PeerEpoch: 1, Version: 2}})
	b.now += 300 * time.Millisecond
	b.step(Tick{})
	b.step(LinkUp{Link: 10})
	b.step(Received{Link: 10, Packets: []Packet{info(1, 1)}})
	if b.p.acceptedEpoch != 7 {
		t.Errorf("the next epoch is %d, want 7", b.p.acceptedEpoch)
	}
}

// reigning is a leader, sid 2, that followers 1 and 3 have elected and follow on
// links of their numbers, in epoch 1.
func reigning(t *testing.T, committed, seen *quorum.Config) *bench {
	t.Helper()
	b := newBench(t, Options{Reconfig: true}, State{Sid: 2, Committed: committed, Seen: seen})
	for _, id := range []int64{1, 3} {
		b.step(Notified{From: id, Note: proto.Notification{State: proto.Looking, Leader: 2, ElectionEpoch: 1, Version: 2}})
	}
	b.now += 300 * time.Millisecond
	b.step(Tick{})
	for _, id := range []int64{1, 3} {
		b.step(LinkUp{Link: LinkID(id)})
		b.step(Received{Link: LinkID(id), Packets: []Packet{info(id, 0)}})
	}
	for _, id := range []int64{1, 3} {
		b.step(Received{Link: LinkID(id), Packets: []Packet{withZxid(proto.PacketAckEpoch, 0, 0, binary.BigEndian.AppendUint32(nil, 0)...)}})
	}
	for _, id := range []int64{1, 3} {
		b.step(Received{Link: LinkID(id), Packets: []Packet{withZxid(proto.PacketAck, 1, 0)}})
	}
	if b.status.Role != proto.Leading || b.status.Stage != Broadcast {
		t.Fatalf("does not lead: %+v", b.status)
	}
	return b
}

// A membership that is part of the history may have no vote for the leader that
// brings it, or another port than the one on which it waits for learners.
func TestLeaderWithAnotherPartGivesUp(t *testing.T) {
	moved := threeMembers(1<<32 | 9)
	moved.Members[1].Addrs[0].QuorumPort++
	for name, seen := range map[string]*quorum.Config{"no vote": threeMembers(1<<32|9, 2), "another port": moved} {
		b := reigning(t, threeMembers(1<<32), seen)
		for range 4 {
			b.now += 500 * time.Millisecond
			b.step(Tick{})
		}
		if b.status.Role == proto.Leading {
			t.Errorf("%s: leads on", name)
		}
	}
}

// A server does not need a proposed membership to follow a leader. If the proposal was
// truncated, it may never have a quorum, and here that would take this server's own vote.
// But the others' memberships do not prove a truncation: they may be followers with the
// epoch of their last vote that have yet to receive it. A server that dropped it on that
// evidence would lead with the old quorums, though the membership is in the history.
func TestProposedMembershipIsNeitherNeededToFollowNorForgotten(t *testing.T) {
	for _, version := range []int64{1<<32 | 9, 2<<32 | 9} {
		now := threeMembers(1 << 32)
		b := newBench(t, Options{Reconfig: true}, State{Sid: 1, Committed: now, Seen: threeMembers(version, 3)})
		for id := int64(2); id <= 3; id++ {
			state := proto.Following
			if id == 2 {
				state = proto.Leading
			}
			b.step(Notified{From: id, Config: now, Note: proto.Notification{State: state, Leader: 2, ElectionEpoch: 1, PeerEpoch: 2, Version: 2}})
		}
		if b.status.Role != proto.Following || b.p.proposedConfig == nil || b.p.proposedConfig.Version != version {
			t.Errorf("proposed as %x: seen %v, %+v", version, b.p.proposedConfig, b.status)
		}
	}
}

// A membership that was proposed in an earlier epoch, and is no part of the history
// of the leader that a quorum follows, is forgotten for good: the driver is notified, so
// that a server that starts again does not lead with it.
func TestProposedMembershipThatCameToNothingIsTakenBack(t *testing.T) {
	for _, c := range []struct {
		name          string
		seen, leaders int64 // versions
		gone          bool
	}{
		{"proposed in the epoch before", 1<<32 | 9, 1 << 32, true},
		{"proposed in this epoch", 2<<32 | 9, 1 << 32, false},
		{"part of the history", 1<<32 | 9, 1<<32 | 9, true},
		{"an older one is", 1<<32 | 9, 1<<32 | 5, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newBench(t, Options{Reconfig: true}, State{Sid: 1, Committed: threeMembers(1 << 32), Seen: threeMembers(c.seen)})
			leaders := threeMembers(c.leaders)
			kept := b.p.proposedConfig // on disk
			step := func(ev Event) {
				out := b.p.Step(b.now, ev)
				if out.Seen != nil {
					kept = out.Seen
				}
				if kept != nil && kept.Version <= b.p.committedConfig.Version {
					kept = nil
				}
				if b.ops += uint64(len(out.Disk)); len(out.Disk) > 0 {
					b.step(Saved{b.ops})
				}
			}
			b.elect(2, 2)
			step(LinkUp{Link: 7, Dialed: true})
			newLeader := packet(proto.PacketNewLeader, proto.NewZxid(2, 0))
			newLeader.Data, newLeader.Config = []byte(leaders.String()), leaders
			for _, k := range []Packet{withZxid(proto.PacketLeaderInfo, 2, 0, 0, 1, 0, 0), packet(proto.PacketDiff, 0), newLeader, packet(proto.PacketUpToDate, -1)} {
				step(Received{Link: 7, Packets: []Packet{k}})
			}
			if b.p.learn == nil || b.p.learn.state != serving {
				t.Fatal("does not serve")
			}
			if (b.p.proposedConfig == nil) != c.gone || (kept == nil) != c.gone {
				t.Errorf("remembers %v, keeps %v", b.p.proposedConfig, kept)
			}
		})
	}
}

// A learner that comes while a reconfig is not decided must not take it for
// committed: it may never be.
func TestPendingMembershipIsNotHandedOnAsCommitted(t *testing.T) {
	b := reigning(t, threeMembers(1<<32), nil)
	b.manual = true
	z := proto.NewZxid(1, 1)
	b.step(Propose{[]Entry{{Zxid: z, Data: []byte("reconfig"), Config: threeMembers(int64(z), 3)}}})
	b.step(LinkUp{Link: 9})
	b.step(Received{Link: 9, Packets: []Packet{info(4, 1)}})
	b.step(Received{Link: 9, Packets: []Packet{withZxid(proto.PacketAckEpoch, 0, 0, 0xff, 0xff, 0xff, 0xff)}})
	for _, k := range b.take(9) {
		if k.Type == proto.PacketNewLeader && k.Config.Version != 1<<32 {
			t.Errorf("NEWLEADER carries version %x, committed is %x", k.Config.Version, int64(1<<32))
		}
	}
}
