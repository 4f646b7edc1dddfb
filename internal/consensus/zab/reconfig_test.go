// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// joins connects a learner that has nothing on the link of its number, up to its
// acknowledgement of NEWLEADER.
func (b *bench) joins(sid int64, observer bool) {
	b.t.Helper()
	hello := info(sid, 0)
	if observer {
		hello.Type = proto.PacketObserverInfo
	}
	b.step(LinkUp{Link: LinkID(sid)})
	for _, k := range []Packet{hello, withZxid(proto.PacketAckEpoch, 0, 0, 0, 0, 0, 0), withZxid(proto.PacketAck, 1, 0)} {
		b.step(Received{Link: LinkID(sid), Packets: []Packet{k}})
	}
}

func voters(version proto.Zxid, ids ...int64) *quorum.Config {
	c := &quorum.Config{Version: int64(version)}
	for _, id := range ids {
		c.Members = append(c.Members, testMember(id, false))
	}
	return c
}

// A reconfig needs a quorum of the membership before it and one of the new. What is
// proposed before it needs none of the new, and what is behind it none of the old.
func TestReconfigNeedsBothQuorums(t *testing.T) {
	b := reigning(t, voters(1<<32, 1, 2, 3), nil)
	b.joins(4, false)
	b.joins(5, false)
	z := proto.NewZxid(1, 2)
	b.step(Propose{[]Entry{{Zxid: z - 1}, {Zxid: z, Config: voters(z, 2, 4, 5)}, {Zxid: z + 1}, {Zxid: z + 2}}})
	for _, s := range []struct {
		link    LinkID
		acks    uint32
		decided uint32
		why     string
	}{
		{4, 2, 0, "no quorum of 1, 2, 3 has anything"},
		{1, 1, 1, "one of them has 1:1"},
		{5, 3, 1, "none has 1:2, though a quorum of 2, 4, 5 has"},
		{1, 4, 3, "that has 1:3"},
		{3, 4, 3, "1 and 3 are no members any more"},
		{4, 4, 4, "a quorum of the members has 1:4"},
	} {
		b.acked(s.link, s.acks)
		if b.p.lastCommitted.Counter() != s.decided {
			t.Errorf("%s: %s is committed", s.why, short(b.p.lastCommitted))
		}
	}
}

// The leader that a reconfig names has it on its disk, has a vote, and is this one
// if it keeps its vote and its address: then it leads on.
func TestReconfigNamesAnHeir(t *testing.T) {
	z := proto.NewZxid(1, 1)
	moved := voters(z, 1, 2, 3)
	moved.Members[1].Addrs = []quorum.Addr{{Host: "elsewhere", QuorumPort: 2888, ElectionPort: 3888}}
	moved.Members = append(moved.Members, testMember(4, true))
	named := func(host string) *quorum.Config {
		c := voters(z, 1, 2, 3)
		a := c.Members[1].Addrs[0]
		a.Host = host
		c.Members[1].Addrs = []quorum.Addr{a}
		return c
	}
	for _, tt := range []struct {
		name string
		to   *quorum.Config
		acks []LinkID
		heir int64
	}{
		{"it stays", voters(z, 1, 2), []LinkID{3, 1}, 2},
		{"it has no vote any more", voters(z, 1, 3, 4), []LinkID{1, 3}, 3},
		{"it has another address", moved, []LinkID{1}, 1},
		{"it has another name", named("alias"), []LinkID{1}, 2},
		{"its name is in capitals", named(strings.ToUpper(testMember(2, false).Addrs[0].Host)), []LinkID{1}, 2},
		{"another host has its ports", named("elsewhere"), []LinkID{1}, 1},
		{"the next has most, and no vote", voters(z, 1, 4), []LinkID{3, 1, 4}, 4},
		{"the last has most, and no vote", voters(z, 1), []LinkID{3, 1}, 1},
		{"it is to observe", threeMembers(int64(z), 2), []LinkID{1, 3}, 3},
	} {
		t.Run(tt.name, func(t *testing.T) {
			b := reigning(t, voters(1<<32, 1, 2, 3), nil)
			b.joins(4, false)
			b.step(Propose{[]Entry{{Zxid: z, Config: tt.to}, {Zxid: z + 1}}})
			b.take(1)
			for _, link := range tt.acks {
				b.acked(link, 2)
			}
			if tt.heir != 2 && b.p.lastCommitted != z {
				t.Errorf("commits %s, though another leads", short(b.p.lastCommitted))
			}
			sent := slices.DeleteFunc(b.take(1), func(k Packet) bool { return k.Type == proto.PacketCommit })
			if len(sent) != 1 || sent[0].Type != proto.PacketCommitAndActivate || int64(binary.BigEndian.Uint64(sent[0].Data)) != tt.heir {
				t.Fatalf("sent %+v, want an heir %d", sent, tt.heir)
			}
			b.propose(3)
			if leads := len(b.take(1)) != 0; leads != (tt.heir == 2) {
				t.Errorf("proposes on: %v", leads)
			}
			for _, link := range []LinkID{1, 3, 4} {
				b.step(LinkDown{Link: link})
			}
			b.votes = nil
			b.step(Notified{From: 1, Note: proto.Notification{State: proto.Looking, Leader: 1, ElectionEpoch: 1, Version: 2}})
			if b.status.Leader != tt.heir || len(b.votes) != 1 || b.votes[0].Note.Leader != tt.heir {
				t.Errorf("left alone: %+v, answers %+v", b.status, b.votes)
			}
		})
	}
}

// A reconfig that names another host for the leader is committed when it is known
// which machine that is; what came before it does not wait.
func TestReconfigWaitsForNames(t *testing.T) {
	b := reigning(t, voters(1<<32, 1, 2, 3), nil)
	z := proto.NewZxid(1, 2)
	renamed := voters(z, 1, 2, 3)
	renamed.Members[1].Addrs = []quorum.Addr{renamed.Members[1].Addrs[0]}
	renamed.Members[1].Addrs[0].Host = "alias"
	out := b.p.Step(b.now, Propose{[]Entry{{Zxid: z - 1}, {Zxid: z, Config: renamed}, {Zxid: z + 1}}})
	if out.Locate == nil || out.Locate.Zxid != z || out.Locate.Was[0].Host == "alias" || out.Locate.Now[0].Host != "alias" {
		t.Fatalf("asks %+v", out.Locate)
	}
	b.ops++
	b.step(Saved{b.ops})
	b.acked(1, 3)
	if b.p.lastCommitted != z-1 {
		t.Errorf("%s is committed before the answer", short(b.p.lastCommitted))
	}
	b.step(Located{Zxid: z - 1, Same: true}) // to another question
	b.step(Located{Zxid: z, Same: true})
	if b.p.lastCommitted != z+1 || b.looks() {
		t.Errorf("%s is committed, %+v", short(b.p.lastCommitted), b.status)
	}
}

// The only voter has no successor when its port changes. It starts over on the new port.
func TestReconfigMovesTheOnlyVoter(t *testing.T) {
	b := reigning(t, voters(1<<32, 1, 2, 3), nil)
	reign, z := b.p.lead, proto.NewZxid(1, 1)
	alone := voters(z, 2)
	alone.Members[0].Addrs[0].QuorumPort++
	b.step(Propose{[]Entry{{Zxid: z, Config: alone}}})
	b.acked(1, 1)
	for range 4 {
		b.now += 500 * time.Millisecond
		b.step(Tick{})
	}
	if b.p.committedConfig != alone || b.p.lead == reign {
		t.Errorf("still leads on the old port: %+v", b.status)
	}
}

// A reconfig that begins an epoch waits for a quorum of the new members; until then
// there is nothing to commit, and nothing to send.
func TestReconfigBeginsAnEpoch(t *testing.T) {
	b := leading(t)
	b.p.opt.Reconfig = true
	next := &quorum.Config{Version: int64(proto.NewZxid(1, 1)), Members: append([]quorum.Member(nil), b.p.committedConfig.Members...)}
	for id := int64(4); id <= 5; id++ {
		m := next.Members[0]
		m.ID = id
		next.Members = append(next.Members, m)
	}
	b.step(Propose{[]Entry{{Zxid: proto.NewZxid(1, 1), Config: next}}})
	b.heard(1)
	out := b.p.Step(b.now, Received{Link: 1, Packets: []Packet{packet(proto.PacketAck, proto.NewZxid(1, 1))}})
	if len(out.Send) != 0 || len(out.Commit) != 0 {
		t.Errorf("a quorum of the old members has it: %d are committed, sent is %v", len(out.Commit), out.Send)
	}
	b.acked(2, 1)
	if b.p.committedConfig != next {
		t.Errorf("a quorum of both has it, and the members are %v", b.p.committedConfig)
	}
}

// A server that is removed may be gone at once, with writes in flight that were proposed
// before the reconfig was committed.
func TestRemovedMembersAreNotWaitedFor(t *testing.T) {
	b := reigning(t, voters(1<<32, 1, 2, 3), nil)
	b.joins(4, false)
	b.joins(5, false)
	z := proto.NewZxid(1, 1)
	b.step(Propose{[]Entry{{Zxid: z, Config: voters(z, 2, 4, 5)}, {Zxid: z + 1}}})
	b.acked(1, 1)
	b.acked(4, 2)
	b.step(LinkDown{Link: 1})
	b.step(LinkDown{Link: 3})
	b.acked(5, 2)
	b.propose(3)
	b.acked(5, 3)
	if b.looks() || b.p.lastCommitted != z+2 {
		t.Errorf("committed is %s, %+v", short(b.p.lastCommitted), b.status)
	}
}

// A proposed membership gives an observer a vote, and a voter in both has
// died: with the observer there is a quorum of each, without it there never would be.
func TestProposedVoterHelpsToBegin(t *testing.T) {
	members := voters(1<<32, 1, 2, 3)
	members.Members = append(members.Members, testMember(4, true))
	hello := info(4, 4)
	hello.Type = proto.PacketObserverInfo
	for _, current := range []int32{4, -1} { // -1: what it acknowledges is not on its disk
		b := discovering(t, State{Committed: members, Seen: voters(4<<32+2, 1, 2, 4)})
		b.step(LinkUp{Link: 3})
		b.step(LinkUp{Link: 4})
		for _, k := range [][2]Packet{
			{info(3, 4), hello},
			{ackEpoch(4, proto.NewZxid(4, 2)), ackEpoch(current, proto.NewZxid(4, 2))},
			{withZxid(proto.PacketAck, 5, 0), withZxid(proto.PacketAck, 5, 0)},
		} {
			b.says(3, k[0])
			b.says(4, k[1])
		}
		if began := b.status.Stage == Broadcast; began != (current == 4) {
			t.Errorf("the observer's epoch is %d, and the reign has begun: %v", current, began)
		}
	}
}

// A server that votes with the next membership only proposes no candidate. Where it is
// needed, it joins the round of the others, which may be earlier if they have started
// again.
func TestVoterOfTheNextMembershipIsHeard(t *testing.T) {
	now, ids, servers := time.Duration(0), []int64{2, 3, 4}, map[int64]*election{} // 1 is gone
	for _, id := range ids {
		e := newElection(electionOptions{sid: id, minNotify: 200 * time.Millisecond, maxNotify: time.Minute, finalize: 200 * time.Millisecond})
		e.membership(voters(1<<32, 1, 2, 3), voters(1<<32|9, 1, 2, 3, 4))
		own := vote{leader: id, zxid: proto.NewZxid(1, 9), peerEpoch: 1}
		if id == 4 {
			own.leader, e.round = math.MinInt64, 7
		}
		e.begin(now, own)
		if id == 4 { // it has heard them before they did
			e.roundVotes[2], e.roundVotes[3] = ballot{vote: own}, ballot{vote: own}
		}
		servers[id] = e
	}
	for ; now < time.Minute; now += 10 * time.Millisecond { // as long as a message takes
		for _, id := range ids {
			servers[id].tick(now)
			for _, v := range slices.Clone(servers[id].take()) {
				if to := servers[v.To]; to != nil {
					to.notified(now, id, v.Note)
				}
			}
		}
	}
	for _, id := range ids {
		if v, ok := servers[id].decided(); !ok || v.leader != 3 {
			t.Errorf("%d stands for %+v after %s", id, servers[id].proposal, now)
		}
	}
}

// A membership that is committed is kept on disk, causes no election, and
// gives way to no older one; one that is proposed outlives it.
func TestMembershipNeverGoesBack(t *testing.T) {
	for version, want := range map[int64]int64{5: int64(proto.NewZxid(1, 1)), 9 << 32: 9 << 32} {
		b := newBench(t, Options{Reconfig: true}, State{Sid: 1, Committed: voters(proto.Zxid(version), 1, 2, 3)})
		b.elect(2, 0)
		b.step(LinkUp{Link: 7, Dialed: true})
		b.hear(withZxid(proto.PacketLeaderInfo, 1, 0, 0, 1, 0, 0))
		b.hear(packet(proto.PacketDiff, 0), withZxid(proto.PacketNewLeader, 1, 0))
		b.hear(packet(proto.PacketUpToDate, -1))
		var list []Packet
		for c := uint32(1); c <= 2; c++ {
			k := withZxid(proto.PacketProposal, 1, c, 't')
			k.Config = voters(k.Zxid, 1, 2, 3, 4)
			list = append(list, k)
		}
		b.votes = nil
		out := b.p.Step(b.now, Received{Link: 7, Packets: append(list, withZxid(proto.PacketCommitAndActivate, 1, 1, 0, 0, 0, 0, 0, 0, 0, 2))})
		if b.p.committedConfig.Version != want || (out.Membership != nil) != (want != version) || len(out.Votes) != 0 || b.looks() {
			t.Errorf("from %x: committed is %x, kept %v, votes %v", version, b.p.committedConfig.Version, out.Membership, out.Votes)
		}
		if pending := b.p.proposedConfig != nil && b.p.proposedConfig.Version == int64(proto.NewZxid(1, 2)); pending != (want != version) {
			t.Errorf("from %x: proposed is %v", version, b.p.proposedConfig)
		}
	}
}

// A server that hears of new members before its log is at rest does not vote yet.
func TestNewMembersDoNotHurryAnElection(t *testing.T) {
	b := joined(t)
	b.p.opt.Reconfig, b.manual = true, true
	b.hear(withZxid(proto.PacketProposal, 1, 1, 't'))
	b.step(LinkDown{Link: 7})
	b.votes = nil
	b.step(Notified{From: 3, Config: voters(1<<32|9, 1, 2, 3, 4), Note: proto.Notification{State: proto.Looking, Leader: 3, ElectionEpoch: 1, Version: 2}})
	if len(b.votes) != 0 {
		t.Errorf("votes %+v", b.votes)
	}
	if b.step(Saved{b.ops}); len(b.votes) == 0 || b.votes[0].Note.Zxid != proto.NewZxid(1, 1) {
		t.Errorf("then votes %+v", b.votes)
	}
}

// All servers have crashed while a reconfig added voters. It is the last transaction of the old voters,
// and the proposed voters have logged one more. A quorum needs them, and only an old voter can lead.
func TestGrowthSurvivesACrash(t *testing.T) {
	reconfig, later := proto.NewZxid(4, 2), proto.NewZxid(4, 3)
	forOne := proto.Notification{State: proto.Looking, Leader: 1, Zxid: reconfig, ElectionEpoch: 1, PeerEpoch: 4, Version: 2}
	type logs map[int64]proto.Zxid // the last transaction of each learner that comes
	const onlyEpoch = -2           // the learner has a currentEpoch, and an empty log
	seven := []int64{1, 2, 3, 4, 5, 6, 7}
	for _, tt := range []struct {
		name     string
		from, to []int64
		learners logs
		want     Stage
	}{
		{"one to two", []int64{1}, []int64{1, 2}, logs{2: later}, Synchronization},
		{"one to four", []int64{1}, []int64{1, 2, 3, 4}, logs{2: later, 3: later}, Synchronization},
		{"three to seven", []int64{1, 2, 3}, seven, logs{2: reconfig, 3: reconfig, 7: later}, Synchronization},
		{"an old voter is away and may have committed more", []int64{1, 2, 3}, seven, logs{2: reconfig, 6: later, 7: later}, Discovery},
		{"an old voter has lost its disk", []int64{1, 2, 3}, seven, logs{2: reconfig, 3: 0, 7: later}, Discovery},
		{"an old voter has logged nothing yet", []int64{1, 2, 3}, seven, logs{2: reconfig, 3: onlyEpoch, 7: later}, Synchronization},
		{"an old voter is away and nobody is ahead", []int64{1, 2, 3}, seven, logs{2: reconfig, 6: reconfig, 7: reconfig}, Synchronization},
	} {
		t.Run(tt.name, func(t *testing.T) {
			start := func(sid int64, last proto.Zxid) *bench {
				return newBench(t, Options{Reconfig: true}, State{Sid: sid, AcceptedEpoch: 4, CurrentEpoch: 4, LastZxid: last,
					Committed: voters(1, tt.from...), Seen: voters(reconfig, tt.to...)})
			}
			proposed := start(tt.to[len(tt.to)-1], later)
			proposed.step(Notified{From: 1, Note: forOne})
			if got := proposed.p.election.proposal.leader; got != 1 {
				t.Errorf("a proposed voter votes for %d", got)
			}

			leader := start(1, reconfig)
			for _, sid := range tt.to[1:] {
				leader.step(Notified{From: sid, Note: forOne})
			}
			learners := slices.Sorted(maps.Keys(tt.learners))
			for _, sid := range learners {
				leader.step(LinkUp{Link: LinkID(sid)})
				leader.says(LinkID(sid), info(sid, 4))
			}
			for _, sid := range learners {
				last := tt.learners[sid]
				ack := ackEpoch(int32(last.Epoch()), last)
				if last == onlyEpoch {
					ack = ackEpoch(4, 0)
				}
				leader.says(LinkID(sid), ack)
			}
			if leader.status.Stage != tt.want || len(leader.closed) > 0 {
				t.Errorf("the status is %+v, and the links %v are closed", leader.status, leader.closed)
			}
			namesAbsent := strings.Contains(leader.p.lead.whyNoQuorum(), "the servers [3] are needed")
			if namesAbsent != (tt.want == Discovery) {
				t.Errorf("the leader would give up because %s", leader.p.lead.whyNoQuorum())
			}
		})
	}
}

// The new voters alone commit a write only when the leader would know of them after a crash.
func TestLeaderSavesAMembershipBeforeItCountsOnIt(t *testing.T) {
	b := reigning(t, voters(1<<32, 1, 2, 3), nil)
	b.joins(4, false)
	b.joins(5, false)
	z := proto.NewZxid(1, 1)
	b.step(Propose{[]Entry{{Zxid: z, Config: voters(z, 2, 4, 5)}}})
	b.manual = true
	b.step(Propose{[]Entry{{Zxid: z + 1}}})
	b.acked(4, 2)
	b.acked(5, 2)
	b.acked(1, 1)
	if b.p.lastCommitted != z {
		t.Errorf("%s is committed before the membership is saved", short(b.p.lastCommitted))
	}
	b.step(Saved{b.ops})
	if b.p.lastCommitted != z+1 {
		t.Errorf("only %s is committed after the membership is saved", short(b.p.lastCommitted))
	}
}

// A leader that cannot save a membership commits nothing. It must leave, unless its followers' disks hang too.
func TestLeaderThatCannotSaveAMembership(t *testing.T) {
	for _, othersGoOn := range []bool{true, false} {
		b := beating(reigning(t, voters(1<<32, 1, 2, 3), nil))
		b.joins(4, false)
		z := proto.NewZxid(1, 1)
		b.step(Propose{[]Entry{{Zxid: z, Config: voters(z, 1, 2, 3, 4)}}})
		b.manual = true
		b.step(Propose{[]Entry{{Zxid: z + 1}}})
		followers := []LinkID{1, 3, 4}
		for _, link := range followers {
			b.acked(link, 1)
			if othersGoOn {
				b.acked(link, 2)
			}
		}
		b.step(Health{Stalled: true})
		stays := b.pass(b.looks, followers...)
		if left := stays <= time.Second; left != othersGoOn {
			t.Errorf("the followers' disks work: %v; the leader stays for %v", othersGoOn, stays)
		}
	}
}
