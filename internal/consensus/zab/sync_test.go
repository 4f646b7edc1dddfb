// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"testing"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// What must hold for a learner to get to its leader's history, however late its tree is
// read, long it takes, or little the leader's disk has.

// A tree is sent when its turn comes, and may have by then what the leader has queued
// behind it. To apply that again would take back in part what came later.
func TestTreeIsNotTakenBack(t *testing.T) {
	b := following(t)
	b.hear(withZxid(proto.PacketSnap, 1, 5))
	for c := uint32(3); c <= 7; c++ {
		b.hear(withZxid(proto.PacketProposal, 1, c, 'x'), withZxid(proto.PacketCommit, 1, c))
	}
	b.hear(withZxid(proto.PacketNewLeader, 1, 0))
	b.hear(packet(proto.PacketUpToDate, -1))
	if want := zxids("1:6 1:7"); !slices.Equal(b.commit, want) {
		t.Errorf("over a tree of 1:5 come %v, want %v", b.commit, want)
	}
	if w := &b.p.window; w.first() != proto.NewZxid(1, 6) || w.last() != b.p.lastCommitted {
		t.Errorf("%s to %s is kept of a history up to %s", short(w.first()), short(w.last()), short(b.p.lastCommitted))
	}
}

// A leader whose window is empty, after a reload, sends its log to the end: the
// last transaction has no other place to come from.
func TestLogIsSentToItsEndWhereNothingIsKept(t *testing.T) {
	last := proto.NewZxid(6, 10)
	b := newBench(t, Options{}, State{Sid: 2, AcceptedEpoch: 6, CurrentEpoch: 6, LastZxid: last, Committed: threeMembers(0)})
	for _, id := range []int64{1, 3} {
		b.step(Notified{From: id, Note: proto.Notification{State: proto.Looking, Leader: 2, Zxid: last, ElectionEpoch: 1, PeerEpoch: 6, Version: 2}})
	}
	b.now += 300 * time.Millisecond
	b.step(Tick{})
	b.step(LinkUp{Link: 1})
	b.step(LinkUp{Link: 3})
	b.step(Received{Link: 1, Packets: []Packet{info(1, 6)}})
	b.step(Received{Link: 3, Packets: []Packet{info(3, 5)}})
	b.step(Received{Link: 1, Packets: []Packet{withZxid(proto.PacketAckEpoch, 6, 10, 0, 0, 0, 6)}})
	behind := proto.NewZxid(5, 14)
	out := b.p.Step(b.now, Received{Link: 3, Packets: []Packet{packet(proto.PacketAckEpoch, behind)}})
	if len(out.Probe) != 0 {
		t.Fatal("an ACKEPOCH without data was taken")
	}
	b.step(LinkUp{Link: 4})
	b.step(Received{Link: 4, Packets: []Packet{info(3, 5)}})
	out = b.p.Step(b.now, Received{Link: 4, Packets: []Packet{withZxid(proto.PacketAckEpoch, 5, 14, 0, 0, 0, 5)}})
	if len(out.Probe) != 1 {
		t.Fatalf("the log was not asked: %+v", out)
	}
	b.take(4)
	b.step(Probed{Link: 4, Usable: true, Prev: behind, Next: proto.NewZxid(6, 1)})
	for _, k := range b.take(4) {
		if k.Body.Log {
			if k.Body.After != behind || k.Body.UpTo < last {
				t.Errorf("the log is sent after %s up to %s, its end is %s", short(k.Body.After), short(k.Body.UpTo), short(last))
			}
			return
		}
	}
	t.Error("no part of the log was sent")
}

// A leader that has kept nothing, and has no transaction of its own yet, says where its
// history really ends: a learner that it brings there from the log would wait for more,
// and come again and again.
func TestHistoryEndsWithItsLastTransaction(t *testing.T) {
	last := proto.NewZxid(6, 10)
	b := newBench(t, Options{}, State{Sid: 2, AcceptedEpoch: 6, CurrentEpoch: 6, LastZxid: last, Committed: threeMembers(0)})
	b.step(Notified{From: 1, Note: proto.Notification{State: proto.Looking, Leader: 2, Zxid: last, ElectionEpoch: 1, PeerEpoch: 6, Version: 2}})
	b.now += 300 * time.Millisecond
	b.step(Tick{})
	join := func(link LinkID, sid int64, counter uint32) {
		b.step(LinkUp{Link: link})
		b.step(Received{Link: link, Packets: []Packet{info(sid, 6)}})
		b.step(Received{Link: link, Packets: []Packet{withZxid(proto.PacketAckEpoch, 6, counter, 0, 0, 0, 6)}})
	}
	join(1, 1, 10)
	b.step(Received{Link: 1, Packets: []Packet{withZxid(proto.PacketAck, 7, 0)}})
	if b.status.Stage != Broadcast {
		t.Fatalf("does not lead: %+v", b.status)
	}
	join(3, 3, 10)
	if got, want := b.heard(3), "LEADERINFO 7:0, DIFF 6:a, NEWLEADER 7:0"; got != want {
		t.Errorf("to a learner that has all: %s, want %s", got, want)
	}
	b.step(LinkUp{Link: 4})
	b.step(Received{Link: 4, Packets: []Packet{info(3, 6)}})
	b.p.Step(b.now, Received{Link: 4, Packets: []Packet{withZxid(proto.PacketAckEpoch, 6, 8, 0, 0, 0, 6)}})
	b.take(4)
	b.step(Probed{Link: 4, Usable: true, Prev: proto.NewZxid(6, 8)})
	if got := b.take(4); len(got) != 3 || got[0].Type != proto.PacketDiff || got[0].Zxid != last || got[1].Body.UpTo != last {
		t.Errorf("to one that lacks two: %+v, want DIFF to %s and the log", got, short(last))
	}
}

// Whatever keeps a learner from getting there by what the leader plans, as a log that
// cannot be read: it gets there by the tree.
func TestLearnerThatComesAgainIsSentTheTree(t *testing.T) {
	b := leading(t)
	b.propose(1, 2, 3)
	b.acked(1, 3)
	join := func(link LinkID, counter uint32) proto.PacketType {
		b.step(LinkUp{Link: link})
		b.step(Received{Link: link, Packets: []Packet{info(5, 1)}})
		b.step(Received{Link: link, Packets: []Packet{withZxid(proto.PacketAckEpoch, 1, counter, 0xff, 0xff, 0xff, 0xff)}})
		return b.take(link)[1].Type
	}
	diff, snap := proto.PacketDiff, proto.PacketSnap
	for i, c := range []struct {
		counter uint32
		want    proto.PacketType
		acks    bool
	}{{1, diff, false}, {2, diff, false}, {2, diff, false}, {2, snap, false}, {2, diff, false}, {2, snap, true}, {2, diff, true}, {2, diff, false}, {2, diff, false}, {2, snap, false}} {
		link := LinkID(10 + i)
		if got := join(link, c.counter); got != c.want {
			t.Errorf("time %d: sent type %d, want %d", i+1, got, c.want)
		}
		if c.acks {
			b.step(Received{Link: link, Packets: []Packet{packet(proto.PacketAck, epochZxid(1))}})
		}
		b.step(LinkDown{Link: link})
	}
}

// A tree may take longer to be sent than a learner may be silent, and that one says
// nothing meanwhile: as long as it takes what comes it is there.
func TestLearnerThatTakesItsTreeIsNotSilent(t *testing.T) {
	b := leading(t)
	b.p.opt.ForceSnap = true
	b.step(LinkUp{Link: 9})
	b.step(Received{Link: 9, Packets: []Packet{info(5, 1)}})
	b.step(Received{Link: 9, Packets: []Packet{withZxid(proto.PacketAckEpoch, 0, 0, 0xff, 0xff, 0xff, 0xff)}})
	limit := int(b.p.opt.init() / time.Second)
	second := func() {
		b.now += time.Second
		for _, link := range []LinkID{1, 2} {
			b.step(Received{Link: link, Packets: []Packet{withZxid(proto.PacketAck, 1, 0)}})
		}
	}
	for range 3 * limit {
		second()
		b.step(Takes{Link: 9})
	}
	if slices.Contains(b.closed, 9) {
		t.Error("given up while it took the tree")
	}
	for range limit {
		second()
	}
	if !slices.Contains(b.closed, 9) {
		t.Error("still waited for when it takes nothing more")
	}
}

// The disk of a leader may stand still in a new epoch, of which all is kept then and
// nothing before: what a learner is sent of the log ends with what that has.
func TestLogIsSentAsFarAsItReaches(t *testing.T) {
	var tail []Entry
	for _, z := range zxids("6:1..6:a") {
		tail = append(tail, Entry{Zxid: z})
	}
	last := tail[len(tail)-1].Zxid
	b := newBench(t, Options{}, State{Sid: 2, AcceptedEpoch: 6, CurrentEpoch: 6, LastZxid: last, Tail: tail, Committed: threeMembers(0)})
	b.p.window.max = 2
	b.step(Notified{From: 1, Note: proto.Notification{State: proto.Looking, Leader: 2, Zxid: last, ElectionEpoch: 1, PeerEpoch: 6, Version: 2}})
	b.now += 300 * time.Millisecond
	b.step(Tick{})
	for link, sid := range []int64{1, 3} {
		b.step(LinkUp{Link: LinkID(link)})
		b.step(Received{Link: LinkID(link), Packets: []Packet{info(sid, 6)}})
		b.step(Received{Link: LinkID(link), Packets: []Packet{withZxid(proto.PacketAckEpoch, 6, 10, 0, 0, 0, 6)}})
		b.step(Received{Link: LinkID(link), Packets: []Packet{withZxid(proto.PacketAck, 7, 0)}})
	}
	b.manual = true
	var more []Entry
	for _, z := range zxids("7:1..7:5") {
		more = append(more, Entry{Zxid: z})
	}
	b.step(Propose{more})
	for link := range 2 {
		b.step(Received{Link: LinkID(link), Packets: []Packet{withZxid(proto.PacketAck, 7, 5)}})
	}
	if b.p.lastCommitted != more[4].Zxid || b.p.window.first() != more[0].Zxid {
		t.Fatalf("decided %s, kept from %s on", short(b.p.lastCommitted), short(b.p.window.first()))
	}
	b.step(LinkUp{Link: 9})
	b.step(Received{Link: 9, Packets: []Packet{info(5, 6)}})
	b.p.Step(b.now, Received{Link: 9, Packets: []Packet{withZxid(proto.PacketAckEpoch, 6, 8, 0, 0, 0, 6)}})
	b.take(9)
	b.step(Probed{Link: 9, Usable: true, Prev: proto.NewZxid(6, 8)})
	if got := b.take(9); len(got) < 2 || got[1].Body.UpTo != last {
		t.Errorf("sent %+v, want the log up to %s", got, short(last))
	}
}

// A server that has acknowledged the history has nothing to say until a quorum has. That may take
// longer than a server may be silent later.
func TestFollowerThatWaitsForOthersIsNotSilent(t *testing.T) {
	c := &quorum.Config{}
	for id := int64(1); id <= 5; id++ {
		c.Members = append(c.Members, testMember(id, false))
	}
	b := newBench(t, Options{}, State{Sid: 2, Committed: c})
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
		b.step(Received{Link: LinkID(id), Packets: []Packet{withZxid(proto.PacketAckEpoch, 0, 0, 0, 0, 0, 0)}})
	}
	ack := withZxid(proto.PacketAck, 1, 0)
	b.step(Received{Link: 1, Packets: []Packet{ack}})
	for range 16 {
		b.now += 500 * time.Millisecond
		b.step(Tick{})
	}
	b.step(Received{Link: 3, Packets: []Packet{ack}})
	if b.status.Stage != Broadcast {
		t.Fatalf("does not lead: %+v", b.status)
	}
	b.now += 500 * time.Millisecond
	b.step(Tick{})
	b.now += 500 * time.Millisecond
	b.step(Tick{})
	if b.status.Role != proto.Leading || len(b.closed) != 0 {
		t.Errorf("closed %v, %+v", b.closed, b.status)
	}
}
