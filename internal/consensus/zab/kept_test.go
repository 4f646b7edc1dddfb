// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"errors"
	"slices"
	"testing"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// What a learner keeps of what it receives, and what it forgets.

// joined is the learner of following, up to date with an empty history.
func joined(t *testing.T) *bench {
	t.Helper()
	b := following(t)
	b.hear(packet(proto.PacketDiff, 0), withZxid(proto.PacketNewLeader, 1, 0))
	b.hear(packet(proto.PacketUpToDate, -1))
	return b
}

// What a leader sends in one burst is logged, all of it.
func TestBurstIsLoggedWhole(t *testing.T) {
	b := joined(t)
	out := b.p.Step(b.now, Received{Link: 7, Packets: decidedPackets(1, 3)})
	var logged []proto.Zxid
	for _, d := range out.Disk {
		for _, e := range d.Append {
			logged = append(logged, e.Zxid)
		}
	}
	if want := zxids("1:1..1:3"); !slices.Equal(logged, want) {
		t.Errorf("logs %v, want %v", logged, want)
	}
}

// What was truncated is neither committed later nor handed on to others.
func TestWhatWasCutOffIsGone(t *testing.T) {
	for decided, commits := range map[bool]string{false: "1:3 2:1 3:1", true: "2:1 3:1"} { // all, by a restart that could not tell
		b := joined(t)
		b.hear(decidedPackets(1, 2)...)
		for c := uint32(3); c <= 5; c++ {
			b.hear(withZxid(proto.PacketProposal, 1, c, 't'))
		}
		if decided {
			b.p.commitUpTo(b.p.last)
		}
		b.commit = nil
		b.step(LinkDown{Link: 7})
		b.elect(2, 1)
		b.step(LinkUp{Link: 7, Dialed: true})
		b.hear(withZxid(proto.PacketLeaderInfo, 3, 0, 0, 1, 0, 0))
		b.hear(withZxid(proto.PacketTrunc, 1, 3), withZxid(proto.PacketProposal, 2, 1, 't'), withZxid(proto.PacketCommit, 2, 1),
			withZxid(proto.PacketProposal, 3, 1, 't'), withZxid(proto.PacketCommit, 3, 1), withZxid(proto.PacketNewLeader, 3, 0))
		b.hear(packet(proto.PacketUpToDate, -1))
		if want := zxids(commits); !slices.Equal(b.commit, want) {
			t.Errorf("decided %v: then commits %v, want %v", decided, b.commit, want)
		}
		var kept []proto.Zxid
		for _, e := range b.p.window.entries {
			kept = append(kept, e.Zxid)
		}
		if want := zxids("1:1..1:3 2:1 3:1"); !slices.Equal(kept, want) {
			t.Errorf("decided %v: hands on %v, want %v", decided, kept, want)
		}
	}
}

// Nothing of a burst counts behind what made the learner leave.
func TestBurstEndsWithTheRole(t *testing.T) {
	b := joined(t)
	b.hear(append([]Packet{withZxid(proto.PacketCommit, 1, 9)}, decidedPackets(1, 1)...)...)
	if !b.looks() || b.p.last != 0 || len(b.commit) != 0 {
		t.Errorf("logs up to %s, commits %v, %+v", short(b.p.last), b.commit, b.status)
	}
}

// A server that has logged a reconfig, or has acknowledged a history that ends with one,
// does not lead without a quorum of the members that it brings.
func TestProposedMembershipIsRemembered(t *testing.T) {
	z := proto.NewZxid(1, 1)
	reconfig, newLeader, upToDate := withZxid(proto.PacketProposal, 1, 1, 't'), withZxid(proto.PacketNewLeader, 1, 0), packet(proto.PacketUpToDate, -1)
	reconfig.Config = threeMembers(int64(z))
	carries := newLeader
	carries.Config = reconfig.Config
	diff := packet(proto.PacketDiff, 0)
	for name, heard := range map[string][]Packet{
		"proposed while it serves": {diff, newLeader, upToDate, reconfig},
		"proposed while it joins":  {diff, reconfig},
		"with NEWLEADER":           {diff, carries},
	} {
		b := newBench(t, Options{Reconfig: true}, State{Sid: 1, Committed: threeMembers(1)})
		b.elect(2, 0)
		b.step(LinkUp{Link: 7, Dialed: true})
		b.hear(withZxid(proto.PacketLeaderInfo, 1, 0, 0, 1, 0, 0))
		var kept *quorum.Config
		for _, k := range heard {
			out := b.p.Step(b.now, Received{Link: 7, Packets: []Packet{k}})
			if out.Seen != nil {
				kept = out.Seen
			}
			if b.ops += uint64(len(out.Disk)); len(out.Disk) > 0 {
				b.step(Saved{b.ops})
			}
		}
		if kept != reconfig.Config || b.p.proposedConfig != kept || b.p.election.proposedConfig != kept {
			t.Errorf("%s: keeps %v, remembers %v, elects by %v", name, kept, b.p.proposedConfig, b.p.election.proposedConfig)
		}
	}
}

// A server that may have forgotten what it promised votes again once it has a leader's
// tree on its disk.
func TestWhoHasForgottenVotesAgain(t *testing.T) {
	b := newBench(t, Options{}, State{Sid: 1, LastZxid: -1, Committed: threeMembers(0)})
	b.elect(2, 1)
	b.step(LinkUp{Link: 7, Dialed: true})
	b.hear(withZxid(proto.PacketLeaderInfo, 2, 0, 0, 1, 0, 0))
	b.hear(withZxid(proto.PacketSnap, 1, 5), withZxid(proto.PacketNewLeader, 2, 0))
	b.votes = nil
	b.step(LinkDown{Link: 7})
	if len(b.votes) == 0 || b.votes[0].Note.Zxid != proto.NewZxid(1, 5) {
		t.Errorf("votes %+v", b.votes)
	}
}

// The connection breaks when the leader's tree is loaded, and the disk has none of it:
// the server goes back to its own, once, which has all that is logged, and does not
// take that again when it turns out to be decided.
func TestTreeThatIsNotKeptIsReplaced(t *testing.T) {
	b := joined(t)
	b.hear(withZxid(proto.PacketProposal, 1, 1, 't'))
	b.step(LinkDown{Link: 7})
	b.elect(2, 1)
	b.step(LinkUp{Link: 7, Dialed: true})
	b.hear(withZxid(proto.PacketLeaderInfo, 2, 0, 0, 1, 0, 0))
	b.hear(withZxid(proto.PacketSnap, 1, 9))
	b.did, b.votes = nil, nil
	b.step(LinkDown{Link: 7})
	if want := []string{"restore 1:1"}; !slices.Equal(b.did, want) || len(b.votes) == 0 || b.votes[0].Note.Zxid != proto.NewZxid(1, 1) {
		t.Fatalf("does %v and votes %+v", b.did, b.votes)
	}
	b.elect(2, 2)
	b.step(LinkUp{Link: 7, Dialed: true})
	b.hear(withZxid(proto.PacketLeaderInfo, 3, 0, 0, 1, 0, 0))
	b.hear(withZxid(proto.PacketDiff, 1, 1), withZxid(proto.PacketNewLeader, 3, 0))
	b.hear(packet(proto.PacketUpToDate, -1))
	if b.status.Stage != Broadcast || len(b.commit) != 0 {
		t.Errorf("commits %v again, %+v", b.commit, b.status)
	}
}

// loadsFuzzyTree makes the follower join again, with a tree of 2:5 that has parts of the transactions up to shows.
func (b *bench) loadsFuzzyTree(shows proto.Zxid) {
	b.step(LinkDown{Link: 7})
	b.elect(2, 1)
	b.step(LinkUp{Link: 7, Dialed: true})
	b.hear(withZxid(proto.PacketLeaderInfo, 2, 0, 0, 1, 0, 0))
	b.p.Step(b.now, Received{Link: 7, Packets: []Packet{withZxid(proto.PacketSnap, 2, 5), withZxid(proto.PacketNewLeader, 2, 0)}})
	b.step(Restored{Zxid: proto.NewZxid(2, 5), Shows: shows})
}

// With a tree comes a hole in the history that is handed on; and what it shows already
// is waited for.
func TestHistoryBeginsAnewWithATree(t *testing.T) {
	b := joined(t)
	b.hear(decidedPackets(1, 3)...)
	b.loadsFuzzyTree(proto.NewZxid(2, 6))
	if b.status.Stage == Broadcast || b.p.currentEpoch == 2 {
		t.Error("saves or serves a tree that shows some of 2:6 at 2:5")
	}
	b.hear(withZxid(proto.PacketProposal, 2, 6, 't'), withZxid(proto.PacketCommit, 2, 6))
	if b.p.last != proto.NewZxid(2, 6) || b.p.currentEpoch != 2 {
		t.Errorf("its snapshot is of %s, in epoch %d", short(b.p.last), b.p.currentEpoch)
	}
	b.hear(packet(proto.PacketUpToDate, -1))
	if sent := b.take(7); sent[len(sent)-1].Type != proto.PacketAck || sent[len(sent)-1].Zxid != proto.NewZxid(2, 6) {
		t.Errorf("it does not acknowledge 2:6, which is in its snapshot: %v", sent)
	}
	if first := b.p.window.first(); first != proto.NewZxid(2, 6) || b.status.Stage != Broadcast {
		t.Errorf("hands on what comes from %s on, %+v", short(first), b.status)
	}
}

// The transactions that a fuzzy tree waits for may be queued behind a backlog that takes longer than initLimit.
func TestLearnerWithAFuzzyTreeSignalsItsProgress(t *testing.T) {
	b := joined(t)
	b.loadsFuzzyTree(proto.NewZxid(2, 100))
	votesAfter := func(packets ...Packet) int {
		b.votes = nil
		b.now += b.p.opt.init() / 2
		b.step(Tick{})
		b.hear(packets...)
		return len(b.votes)
	}
	for counter := uint32(6); counter < 10; counter++ {
		if n := votesAfter(withZxid(proto.PacketProposal, 2, counter, 't'), withZxid(proto.PacketCommit, 2, counter)); n != 1 {
			t.Fatalf("the learner sends %d signs of life for 2:%d", n, counter)
		}
	}
	if n := votesAfter(withZxid(proto.PacketPing, 2, 9)); n != 0 {
		t.Errorf("the learner sends %d signs of life without progress", n)
	}
}

// A server whose own log or tree cannot be restored does not go on.
func TestFailedRestoreStops(t *testing.T) {
	b := joined(t)
	b.hear(decidedPackets(1, 3)...)
	b.step(LinkDown{Link: 7})
	b.elect(2, 1)
	b.step(LinkUp{Link: 7, Dialed: true})
	b.hear(withZxid(proto.PacketLeaderInfo, 2, 0, 0, 1, 0, 0))
	b.p.Step(b.now, Received{Link: 7, Packets: []Packet{withZxid(proto.PacketTrunc, 1, 2)}})
	broken := errors.New("broken")
	if out := b.p.Step(b.now, Restored{Err: broken}); out.Stop != broken {
		t.Errorf("goes on: %+v", out)
	}
}

// What a disk is done with late belongs to a part that is over, and to nothing that
// came behind it; and no vote is cast before.
func TestLateDiskTakesNoPart(t *testing.T) {
	b := joined(t)
	b.hear(withZxid(proto.PacketProposal, 1, 1, 't'), withZxid(proto.PacketProposal, 1, 2, 't'))
	b.step(LinkDown{Link: 7})
	b.elect(2, 1)
	b.step(LinkUp{Link: 7, Dialed: true})
	b.hear(withZxid(proto.PacketLeaderInfo, 2, 0, 0, 1, 0, 0))
	b.p.Step(b.now, Received{Link: 7, Packets: []Packet{withZxid(proto.PacketTrunc, 1, 1), withZxid(proto.PacketNewLeader, 2, 0)}})
	b.votes, b.did = nil, nil
	b.step(LinkDown{Link: 7})
	if len(b.votes) != 0 {
		t.Errorf("votes %+v before the log is truncated", b.votes)
	}
	b.step(Restored{Zxid: proto.NewZxid(1, 1)})
	if len(b.votes) == 0 || b.votes[0].Note.Zxid != proto.NewZxid(1, 1) || len(b.did) != 0 {
		t.Errorf("does %v, votes %+v", b.did, b.votes)
	}

	// The disk of a leader stands still for longer than initLimit.
	b = newBench(t, Options{}, State{Sid: 2, Committed: threeMembers(0)})
	b.manual = true
	b.step(Notified{From: 1, Note: proto.Notification{State: proto.Looking, Leader: 2, ElectionEpoch: 1, Version: 2}})
	b.pass(func() bool { return b.status.Role == proto.Leading })
	b.step(LinkUp{Link: 1})
	b.says(1, info(1, 0), ackEpoch(0, 0))
	b.take(1) // LEADERINFO
	b.pass(b.looks)
	b.step(Saved{b.ops})
	if got := b.take(1); len(got) != 0 {
		t.Errorf("synchronises a learner when it leads no more: %+v", got)
	}
}

// A seeded server has only its last transactions to prove its descent. It needs them again if a SNAP breaks off.
func TestWindowReturnsAfterABrokenSnap(t *testing.T) {
	last := proto.NewZxid(1, 3)
	b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 1, CurrentEpoch: 1, LastZxid: last, Tail: entries(1, 3), Committed: threeMembers(0)})
	b.elect(2, 1)
	b.step(LinkUp{Link: 7, Dialed: true})
	b.hear(withZxid(proto.PacketLeaderInfo, 2, 0, 0, 1, 0, 0))
	b.p.Step(b.now, Received{Link: 7, Packets: []Packet{withZxid(proto.PacketSnap, 1, 9)}})
	b.p.Step(b.now, Restored{Err: errors.New("broken off")})
	b.step(Restored{Zxid: last, Tail: entries(1, 3)})
	if first, end := b.p.window.first(), b.p.window.last(); first != proto.NewZxid(1, 1) || end != last {
		t.Errorf("the window goes from %s to %s", short(first), short(end))
	}
}
