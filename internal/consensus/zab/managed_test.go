// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"paddock/internal/consensus/liveness"
	"paddock/internal/consensus/managed"
	"paddock/internal/consensus/quorum"
	"paddock/internal/data/lineage"
	"paddock/proto"
)

func newManaged(t *testing.T, found bool) *bench {
	list := threeMembers(0)
	return newBench(t, Options{}, State{Sid: 3, Committed: list, Managed: &Managed{DesiredMembers: quorum.DesiredMembers{Self: 3, List: list}, MayBootstrap: found}})
}

// tells steps the vote of a managed server that looks for a leader, and answers this server's question.
func (b *bench) tells(from int64, status managed.BootstrapStatus) {
	status.Echo = b.p.managed.statusFor(from).Nonce
	b.step(Notified{From: from, Note: proto.Notification{State: proto.Looking, Leader: from, Zxid: status.Zxid, PeerEpoch: status.Epoch,
		ElectionEpoch: 2, Version: 2}, Extra: &Extra{Bootstrap: &status}})
}

// Package managed has the cases. The server has the highest sid, and still votes for the data.
func TestServerWithoutDataVotesForTheBestData(t *testing.T) {
	b := newManaged(t, true)
	survivor := managed.BootstrapStatus{Epoch: 4, Zxid: 4<<32 | 5, ForceNewEnsemble: true}
	newer := managed.BootstrapStatus{Epoch: 4, Zxid: 4<<32 | 7}
	b.tells(1, survivor)
	if v, votes := b.p.election.roundVotes[3]; votes {
		t.Fatalf("it votes for %d before it has heard server 2", v.leader)
	}
	b.tells(2, newer)
	b.tells(1, survivor)
	if v, votes := b.p.election.roundVotes[3]; votes {
		t.Fatalf("it votes for %d, which lacks a write", v.leader)
	}
	b.tells(2, newer)
	if got := b.p.election.proposal.leader; got != 2 {
		t.Errorf("it votes for %d, want 2", got)
	}
}

// Server 2 would be a quorum with the leader, but the empty voter 1 has not saved the first membership.
func TestFirstLeaderNamesTheEmptyVoterThatStalls(t *testing.T) {
	steps := []func(sid int64) Packet{
		func(sid int64) Packet { return info(sid, 0) },
		func(int64) Packet { return withZxid(proto.PacketAckEpoch, 0, 0, 0, 0, 0, 0) },
		func(int64) Packet { return withZxid(proto.PacketAck, 1, 0) },
	}
	for sent := range len(steps) + 1 { // by server 1
		list := threeMembers(0)
		b := newBench(t, Options{}, State{Sid: 3, Committed: list, Lineage: &lineage.Lineage{},
			Managed: &Managed{DesiredMembers: quorum.DesiredMembers{Self: 3, List: list}, MayBootstrap: true}})
		for _, sid := range []int64{1, 2, 1, 2} { // the first two votes only let server 3 vote
			status := &managed.BootstrapStatus{Echo: b.p.managed.statusFor(sid).Nonce}
			b.step(Notified{From: sid, Note: proto.Notification{State: proto.Looking, Leader: 3, ElectionEpoch: 2, Version: 2},
				Extra: &Extra{Bootstrap: status}})
		}
		b.now += 300 * time.Millisecond
		b.step(Tick{})
		b.step(LinkUp{Link: 1})
		b.step(LinkUp{Link: 2})
		for i, packetOf := range steps {
			hasNewLeader := sent >= 2 // the leader sends NEWLEADER when server 1 has accepted the epoch too
			if i < 2 || hasNewLeader {
				b.says(2, packetOf(2))
			}
			if i < sent {
				b.says(1, packetOf(1))
			}
		}
		serves := b.status.Stage == Broadcast
		if want := sent == len(steps); serves != want {
			t.Fatalf("after %d packets of server 1, the leader has the status %+v", sent, b.status)
		}
		if serves {
			continue
		}
		out := b.p.Step(b.now+b.p.opt.init()+time.Second, Tick{})
		if log := fmt.Sprint(out.Log); !strings.Contains(log, "the servers [1] did not join") {
			t.Errorf("after %d packets of server 1, the log has %s", sent, log)
		}
	}
}

// The list has lost server 5 while a reconfig was adding that server.
func TestWaitingServerNamesTheProposedVoters(t *testing.T) {
	list := voters(0, 1)
	b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 4, CurrentEpoch: 4, LastZxid: 4<<32 | 2,
		Committed: voters(4<<32|1, 1), Seen: voters(4<<32|2, 1, 5),
		Managed: &Managed{DesiredMembers: quorum.DesiredMembers{Self: 1, List: list}}})
	b.step(Tick{})
	out := b.p.Step(b.now+b.p.opt.sync(), Tick{})
	if log := fmt.Sprint(out.Log); !strings.Contains(log, "a quorum of the servers [1 5]") {
		t.Errorf("the log has %s", log)
	}
}

// A leader with a fixed list gives it a version too. Its own line may have a wildcard.
func TestManagedServerTakesOnlyReconfigs(t *testing.T) {
	b := newManaged(t, true)
	for _, c := range []struct{ told, want int64 }{{5 << 32, 0}, {5<<32 | 1, 5<<32 | 1}} {
		b.step(Notified{From: 1, Note: proto.Notification{State: proto.Leading, Leader: 1}, Config: threeMembers(c.told)})
		if got := b.p.committedConfig.Version; got != c.want {
			t.Errorf("told of version %x, it has %x", c.told, got)
		}
	}
}

func TestLeaderProposesOnlyAmongManagedVoters(t *testing.T) {
	b := reigning(t, threeMembers(1<<32), nil)
	b.p.committedConfig = threeMembers(0)
	b.p.initManaged(State{Managed: &Managed{DesiredMembers: quorum.DesiredMembers{Self: 2, List: threeMembers(0)}}})
	proposes := func() bool {
		b.now += time.Second
		return b.p.Step(b.now, Tick{}).ProposeMembers != nil
	}
	same := managed.BootstrapStatus{Roles: threeMembers(0).Roles()}
	if b.tells(1, same); proposes() {
		t.Error("it proposes a reconfig beside a voter that may not know them")
	}
	if b.tells(3, same); !proposes() {
		t.Error("it does not give the membership a version")
	}
}

func TestNewerDataOutsideTheList(t *testing.T) {
	b := newBench(t, Options{}, State{Sid: 1, Committed: voters(1<<32|1, 1, 2, 3, 4, 5), LastZxid: 4<<32 | 5, CurrentEpoch: 4, AcceptedEpoch: 4,
		Managed: &Managed{DesiredMembers: quorum.DesiredMembers{Self: 1, List: voters(0, 1)}}})
	leftOut := func() int64 {
		var s LineageStatus
		b.p.managed.describe(&s)
		return s.LeftOut
	}
	b.tells(4, managed.BootstrapStatus{Epoch: 4, Zxid: 4<<32 | 5})
	if got := leftOut(); got != 0 {
		t.Errorf("server %d has nothing newer", got)
	}
	b.step(Reachable{Sid: 4})
	if b.tells(5, managed.BootstrapStatus{Epoch: 4, Zxid: 4<<32 | 6}); leftOut() != 5 {
		t.Error("it passes over server 5")
	}
	if b.step(Reachable{Sid: 5}); leftOut() != 0 {
		t.Error("server 5 has stopped, and still counts")
	}
}

func TestEmptyServerSaysWhoMayHaveData(t *testing.T) {
	b := newManaged(t, true)
	want := func(hasData, mayHaveData int64) {
		t.Helper()
		var s LineageStatus
		b.p.managed.describe(&s)
		if s.HasData != hasData || s.MayHaveData != mayHaveData {
			t.Errorf("got %+v, want %d and %d", s, hasData, mayHaveData)
		}
	}
	want(0, 1)
	b.tells(1, managed.BootstrapStatus{Bootstrapped: true})
	want(0, 2)
	b.tells(2, managed.BootstrapStatus{Epoch: 4, Zxid: 4<<32 | 5})
	want(2, 0)
	b.tells(2, managed.BootstrapStatus{}) // its volume was deleted
	want(0, 0)
}

func TestManagedServerFollowsAFixedList(t *testing.T) {
	b := newManaged(t, true)
	b.p.committedConfig = threeMembers(5<<32 | 1)
	for list, want := range map[*quorum.Config]int64{threeMembers(0): 0, voters(0, 1, 2, 3, 4): 5<<32 | 1} {
		b.step(Notified{From: 1, Note: proto.Notification{State: proto.Leading, Leader: 1}, Config: list})
		if got := b.p.versionFor(1); got != want {
			t.Errorf("it tells a leader with %s of version %x", list.Roles(), got)
		}
	}
}

// The servers that a recovery gave up have returned, and elected before they heard the survivor.
func TestLeaderYieldsToARecovery(t *testing.T) {
	b := reigning(t, threeMembers(1<<32), nil)
	b.p.initManaged(State{Managed: &Managed{DesiredMembers: quorum.DesiredMembers{Self: 2, List: threeMembers(0)}}})
	b.step(Notified{From: 1, Note: proto.Notification{State: proto.Leading, Leader: 1}, Config: voters(2<<32|1, 1)})
	if b.p.lead != nil || b.p.committedConfig.IsVoter(2) {
		t.Errorf("it is %v, with the members %s", b.p.role, b.p.committedConfig.Roles())
	}
}

// A reconfig may name a leader that has never had this follower's vote, and so does not know its list.
func TestFollowerTellsItsLeaderItsList(t *testing.T) {
	b := following(t)
	b.hear(packet(proto.PacketDiff, 0), withZxid(proto.PacketNewLeader, 1, 0))
	b.p.initManaged(State{Managed: &Managed{DesiredMembers: quorum.DesiredMembers{Self: 1, List: voters(0, 1, 2, 3, 4)}}})
	b.votes = nil
	b.hear(packet(proto.PacketUpToDate, -1))
	b.idle(time.Second)
	if len(b.votes) != 1 || b.votes[0].To != 2 || b.votes[0].Extra.Bootstrap.Roles != "[1 2 3 4] []" {
		t.Errorf("the follower sends %+v", b.votes)
	}
}

func TestFollowerRepeatsItsListDuringAResize(t *testing.T) {
	heartbeat, plainPing := beatPacket(liveness.Beat{}), packet(proto.PacketPing, 0)
	for name, tc := range map[string]struct {
		list *quorum.Config
		ping Packet
		want int // votes in two and a half times syncLimit
	}{
		"growing":       {voters(0, 1, 2, 3, 4), heartbeat, 3},
		"shrinking":     {voters(0, 1, 2), heartbeat, 3},
		"finished":      {threeMembers(0), heartbeat, 1},
		"Apache leader": {voters(0, 1, 2, 3, 4), plainPing, 1},
	} {
		t.Run(name, func(t *testing.T) {
			b := servingLearner(t)
			desired := quorum.DesiredMembers{Self: 1, List: tc.list}
			if tc.list.Roles() != b.p.committedConfig.Roles() {
				desired.State = quorum.ListPending
			}
			b.p.initManaged(State{Managed: &Managed{DesiredMembers: desired}})
			b.votes = nil
			for end := b.now + b.p.opt.sync()*5/2; b.now < end; b.idle(100 * ms) {
				b.hear(tc.ping)
			}
			if len(b.votes) != tc.want {
				t.Errorf("the follower sent %d votes, want %d", len(b.votes), tc.want)
			}
			for _, v := range b.votes {
				if v.To != 2 || v.Extra.Bootstrap.Roles != tc.list.Roles() {
					t.Errorf("got %+v, want a vote that gives the leader the list", v)
				}
			}
		})
	}
}
