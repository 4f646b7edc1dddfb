// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"math"
	"slices"
	"strings"
	"testing"

	"paddock/internal/data/lineage"
	"paddock/proto"
)

func ofLineage(id string) *lineage.Lineage {
	return &lineage.Lineage{ID: id, Settled: true, Served: true}
}

var restoredCard = lineage.Card{Zxid: proto.NewZxid(0x104, 1),
	Lineage: lineage.Lineage{Origin: lineage.Exact(lineage.Restored, proto.NewZxid(0x104, 1), 7)}}

// voteForRestored is the message of a server that looks for a leader and backs the restored server 3.
func voteForRestored(from int64, x *Extra) Notified {
	return Notified{From: from, Extra: x,
		Note: proto.Notification{State: proto.Looking, Leader: 3, Zxid: restoredCard.Zxid, ElectionEpoch: 1, PeerEpoch: 0x104, Version: 2}}
}

func TestNoVoteForAnotherLineage(t *testing.T) {
	own := voteForRestored(3, &Extra{Card: &restoredCard})
	for name, heard := range map[string][]Notified{
		"its own vote":                      {own},
		"passed on by an empty server":      {voteForRestored(2, &Extra{Card: &lineage.Card{}, Candidate: &restoredCard})},
		"passed on by one without lineages": {voteForRestored(2, nil), own},
	} {
		b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 4, CurrentEpoch: 4, LastZxid: proto.NewZxid(4, 4),
			Lineage: ofLineage("x"), Committed: voters(0, 1, 2, 3, 4, 5)})
		for _, ev := range heard {
			b.step(ev)
		}
		if got := b.p.election.proposal.leader; got != 1 {
			t.Errorf("%s: votes for %d", name, got)
		}
	}
}

// An empty server that has voted for a restored one is free for the others when that one stops.
func TestVoteForALostLineageEnds(t *testing.T) {
	b := newBench(t, Options{}, State{Sid: 1, Lineage: &lineage.Lineage{}, Committed: voters(0, 1, 2, 3, 4, 5)})
	b.step(voteForRestored(3, &Extra{Card: &restoredCard}))
	b.step(Notified{From: 2, Extra: &Extra{Card: &lineage.Card{Lineage: *ofLineage("x"), Zxid: 9}},
		Note: proto.Notification{State: proto.Looking, Leader: 2, Zxid: 9, ElectionEpoch: 1, PeerEpoch: 4, Version: 2}})
	before := b.p.election.proposal.leader
	if b.step(Reachable{Sid: 3}); before != 3 || b.p.election.proposal.leader == 3 {
		t.Errorf("votes for %d, and then for %d", before, b.p.election.proposal.leader)
	}
}

func TestMembersOfAnotherLineageAreNotAdopted(t *testing.T) {
	b := newBench(t, Options{Reconfig: true}, State{Sid: 1, AcceptedEpoch: 4, CurrentEpoch: 4, LastZxid: proto.NewZxid(4, 4),
		Lineage: ofLineage("x"), Committed: threeVoters()})
	ev := voteForRestored(3, &Extra{Card: &restoredCard})
	ev.Config = voters(0x10400000000, 1, 3)
	if b.step(ev); len(b.p.committedConfig.Members) != 3 {
		t.Errorf("has the members %s", b.p.committedConfig)
	}
}

// firstPacket returns what a learner with that lineage sends when it connects.
func firstPacket(t *testing.T, l *lineage.Lineage) Packet {
	b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 4, CurrentEpoch: 4, LastZxid: proto.NewZxid(4, 2), Lineage: l, Committed: threeVoters()})
	b.elect(2, 4)
	b.step(LinkUp{Link: 1, Dialed: true})
	return b.take(1)[0]
}

// Stale votes may bring a learner of another lineage to a leader.
func TestLeaderChecksTheLineageOfALearner(t *testing.T) {
	garbled := firstPacket(t, ofLineage("x"))
	garbled.Auth[0].User = "{"
	for _, tc := range []struct {
		name          string
		first         Packet
		refused, told bool
	}{
		{"the same", firstPacket(t, ofLineage("x")), false, true},
		{"another", firstPacket(t, ofLineage("y")), true, false},
		{"unreadable", garbled, true, false},
		{"none, as from Apache's server", firstPacket(t, nil), false, false},
	} {
		b := discovering(t, State{Lineage: ofLineage("x"), Committed: threeVoters()})
		b.step(LinkUp{Link: 1})
		b.says(1, tc.first, ackEpoch(4, proto.NewZxid(4, 2)))
		told := slices.ContainsFunc(b.take(1), func(k Packet) bool { return k.Type == packetLineage })
		if refused := slices.Contains(b.closed, 1); refused != tc.refused || told != tc.told {
			t.Errorf("%s: refused %v, told %v", tc.name, refused, told)
		}
	}
}

// A learner does not answer the proposal of an id that it has settled. Its card counts instead, also
// if it has no transaction yet and so cannot give the leader its id.
func TestSettledLearnerWithoutDataCountsForItsID(t *testing.T) {
	for id, settles := range map[string]bool{"x": true, "y": false} {
		learner := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 4, CurrentEpoch: 4, Lineage: ofLineage(id), Committed: threeVoters()})
		learner.elect(2, 4)
		learner.step(LinkUp{Link: 1, Dialed: true})

		b := discovering(t, State{Lineage: &lineage.Lineage{ID: "x", Served: true}, Committed: threeVoters()})
		b.step(LinkUp{Link: 1})
		b.says(1, learner.take(1)[0], ackEpoch(4, 0), packet(proto.PacketAck, epochZxid(5)))
		if own := b.p.descent.file; !b.p.lead.serving() || own.ID != "x" || own.Settled != settles {
			t.Errorf("beside a learner of %s: serving %v, with %s", id, b.p.lead.serving(), own.Encode())
		}
	}
}

// snapEndingWith returns a SNAP of a leader that does not serve yet.
func snapEndingWith(end lineage.Txn) Packet {
	k := packet(proto.PacketSnap, end.Zxid)
	k.Auth = []proto.ClientInfo{{Scheme: endScheme, User: end.String()}}
	return k
}

// synchronised returns server 1, which had 4:2 in a snapshot, after a leader has sent first and NEWLEADER.
func synchronised(t *testing.T, noted lineage.Txn, first Packet) *bench {
	note := ofLineage("x")
	note.SnapshotEnd.Txn = noted
	b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 4, CurrentEpoch: 4, LastZxid: proto.NewZxid(4, 2), Lineage: note, Committed: threeVoters()})
	b.elect(2, 4)
	b.step(LinkUp{Link: 1, Dialed: true})
	b.says(1, packet(proto.PacketLeaderInfo, epochZxid(5)), lineagePacket(*ofLineage("x")), first, packet(proto.PacketNewLeader, epochZxid(5)))
	if b.looks() {
		t.Fatal("the learner has left its leader")
	}
	return b
}

func TestNoteNamesTheLastTransactionOfASnapshot(t *testing.T) {
	own := lineage.Txn{Zxid: proto.NewZxid(4, 2), Time: 70, Sum: 1}
	other := lineage.Txn{Zxid: own.Zxid, Time: 71, Sum: 1}
	later := lineage.Txn{Zxid: proto.NewZxid(4, 5), Time: 77, Sum: 1}
	goneOn := snapEndingWith(later)
	goneOn.Zxid++
	for name, tc := range map[string]struct {
		first Packet
		want  lineage.Txn
	}{
		"a later tree":                 {snapEndingWith(later), later},
		"the same tree again":          {snapEndingWith(own), own},
		"another tree with that zxid":  {snapEndingWith(other), other},
		"a tree that has gone on":      {goneOn, lineage.Txn{}},
		"the tree of a serving leader": {packet(proto.PacketSnap, later.Zxid), lineage.Txn{}},
		"a DIFF":                       {packet(proto.PacketDiff, own.Zxid), own},
		"a TRUNC":                      {packet(proto.PacketTrunc, own.Zxid-1), lineage.Txn{}},
	} {
		b := synchronised(t, own, tc.first)
		if saved := b.p.descent.file.SnapshotEnd.Txn; saved != tc.want {
			t.Errorf("%s: the note has %v", name, saved)
		}
		b.step(LinkDown{Link: 1})
		if shown := b.p.descent.check.Card().Last; shown != tc.want {
			t.Errorf("%s: the next sample has %v", name, shown)
		}
	}
}

func TestSampleAfterASnapHasTheOldestZnode(t *testing.T) {
	eldest := lineage.Txn{Zxid: proto.NewZxid(1, 2), Time: 70}
	b := newBench(t, Options{}, State{Sid: 1, Lineage: &lineage.Lineage{}, Committed: threeVoters()})
	b.elect(2, 4)
	b.step(LinkUp{Link: 1, Dialed: true})
	b.says(1, packet(proto.PacketLeaderInfo, epochZxid(5)))
	b.p.Step(b.now, Received{Link: 1, Packets: []Packet{packet(proto.PacketSnap, proto.NewZxid(4, 2))}})
	b.step(Restored{Eldest: eldest})
	b.says(1, packet(proto.PacketNewLeader, epochZxid(5)))
	b.step(LinkDown{Link: 1})
	if sample := b.p.descent.check.Card().Txns(); !slices.Equal(sample, []lineage.Txn{eldest}) {
		t.Errorf("the sample is %v", sample)
	}
}

// The leader accepts 1,024 bytes of identities in a first packet.
func TestCardFitsIntoAFirstPacket(t *testing.T) {
	l := ofLineage(strings.Repeat("f", 16))
	l.Epoch, l.Founders = math.MaxInt32, slices.Repeat([]int64{math.MaxInt64}, 100)
	l.Origin = lineage.Exact(lineage.Restored, math.MaxInt64, math.MaxUint64)
	l.Origin.At, l.Origin.Time = math.MaxInt64, "2026-01-31T12:00:00Z"
	l.Origin.Continues = l.ID
	k := firstPacket(t, l)
	const sample = len(`,"last":"","earlier":["","",""],"disputed":true`) + 4*len("7fffffffffffffff@1700000000000/ffffffff")
	if size := len(wire(k)) + sample; size > 1024 || len(k.Data) != 20 {
		t.Errorf("%d bytes, with %d of data", size, len(k.Data))
	}
}

// Apache's server cannot say whether it has a single server's data. Its way to synchronise does.
func TestSingleServersDataBesideALeaderWithoutLineages(t *testing.T) {
	seed := &lineage.Lineage{Origin: lineage.Origin{Kind: lineage.Single, Key: "k", Zxid: 5}}
	for _, tc := range []struct {
		first proto.PacketType
		tree  Restored
		stops bool
	}{
		{proto.PacketTrunc, Restored{}, true},
		{proto.PacketSnap, Restored{}, true},
		{proto.PacketSnap, Restored{Alone: true}, false},
	} {
		b := newBench(t, Options{}, State{Sid: 1, LastZxid: 5, Lineage: seed, Committed: threeVoters()})
		b.elect(2, 1)
		b.step(LinkUp{Link: 1, Dialed: true})
		b.says(1, packet(proto.PacketLeaderInfo, epochZxid(1)))
		out := b.p.Step(b.now, Received{Link: 1, Packets: []Packet{packet(tc.first, 0)}})
		if out.Stop == nil {
			out = b.p.Step(b.now, tc.tree)
		}
		if (out.Stop != nil) != tc.stops {
			t.Errorf("%+v: %v", tc, out.Stop)
		}
	}
}
