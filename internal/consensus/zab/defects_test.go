// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"paddock/proto"
)

// TestDefectsOfTheReference shows each known defect
// (docs/protocol/quorum.md#known-defects) in the fewest steps, with what the peer does instead.
// The simulator's mutants show what each defect would cost an ensemble.
func TestDefectsOfTheReference(t *testing.T) {
	// joined is a learner whose disk waits for save.
	joined := func(t *testing.T, last proto.Zxid) *bench {
		b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 1, CurrentEpoch: 1, LastZxid: last, Committed: threeMembers(0)})
		b.elect(2, 1)
		b.step(LinkUp{Link: 7, Dialed: true})
		b.hear(withZxid(proto.PacketLeaderInfo, 2, 0, 0, 1, 0, 0))
		b.take(7)
		b.did, b.manual = nil, true
		return b
	}
	newLeader, upToDate := withZxid(proto.PacketNewLeader, 2, 0), packet(proto.PacketUpToDate, -1)
	diff := func(last uint32) []Packet {
		return append([]Packet{packet(proto.PacketDiff, proto.NewZxid(1, last))}, decidedPackets(1, last)...)
	}
	// done is what it does as one disk operation after the other is done.
	done := func(b *bench) string {
		for op := b.p.opsDone + 1; op <= b.p.opsIssued; op++ {
			b.did = append(b.did, "saved")
			b.step(Saved{op})
		}
		return strings.Join(b.did, ", ")
	}
	history := func(t *testing.T) string {
		b := joined(t, 0)
		b.hear(append(diff(2), newLeader)...)
		return done(b)
	}
	const right = "log 1:1..1:2, currentEpoch 2, saved, saved, send 3"
	for _, tt := range []struct {
		name string
		play func(t *testing.T) string
		want string
	}{
		{"3911, 4643, 4646 and 4785: the history, currentEpoch and the ACK of NEWLEADER come in another order", history, right},
		{"a proposal is acknowledged before it is flushed", func(t *testing.T) string {
			b := joined(t, 0)
			b.hear(packet(proto.PacketDiff, 0), newLeader)
			b.step(Saved{b.ops})
			b.hear(upToDate)
			b.did = nil
			b.hear(withZxid(proto.PacketProposal, 2, 1, 't'))
			return done(b)
		}, "log 2:1..2:1, saved, send 3"},
		{"4394: a commit between NEWLEADER and UPTODATE is lost", func(t *testing.T) string {
			b := joined(t, 0)
			b.hear(packet(proto.PacketDiff, 0), withZxid(proto.PacketProposal, 2, 1, 't'), newLeader)
			b.step(Saved{b.ops})
			b.hear(withZxid(proto.PacketCommit, 2, 1))
			b.hear(upToDate)
			return fmt.Sprint(b.commit)
		}, "[0x200000001]"},
		{"4925: what came by DIFF is not handed on", func(t *testing.T) string {
			b := joined(t, proto.NewZxid(1, 1))
			b.p.window.add(Entry{Zxid: proto.NewZxid(1, 1)})
			b.hear(append(diff(3), newLeader)...)
			b.step(Saved{b.ops})
			b.hear(upToDate)
			return fmt.Sprint(len(b.p.window.entries))
		}, "3"},
		{"4712: it votes before its log has settled", func(t *testing.T) string {
			b := joined(t, 0)
			b.hear(append(diff(2), newLeader)...)
			b.votes = nil
			b.step(LinkDown{Link: 7})
			early := len(b.votes)
			b.step(Saved{b.ops})
			return fmt.Sprint(early, " ", b.votes[0].Note.Zxid)
		}, "0 0x100000002"},
		{"2845: the tree keeps what was truncated from the log", func(t *testing.T) string {
			b := joined(t, proto.NewZxid(1, 5))
			out := b.p.Step(b.now, Received{Link: 7, Packets: []Packet{packet(proto.PacketTrunc, proto.NewZxid(1, 3))}})
			return fmt.Sprint(out.Restore.Reload)
		}, "true"},
		{"3642: half a tree stays in the place of its own", func(t *testing.T) string {
			b := joined(t, proto.NewZxid(1, 5))
			b.p.Step(b.now, Received{Link: 7, Packets: []Packet{packet(proto.PacketSnap, proto.NewZxid(1, 9))}})
			out := b.p.Step(b.now, Restored{Err: errors.New("broken off")})
			return fmt.Sprint(out.Restore != nil && out.Restore.Reload && out.Restore.Zxid == proto.NewZxid(1, 5), " ", len(out.Votes))
		}, "true 0"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := tt.play(t); got != tt.want {
				t.Errorf("it does   %s\nit should %s", got, tt.want)
			}
		})
	}
}

// ZOOKEEPER-4685: what a leader proposes while it brings a learner up to date is
// acknowledged after NEWLEADER, which it would be taken for.
func TestNewLeaderIsAcknowledgedFirst(t *testing.T) {
	b := following(t)
	b.take(7)
	b.hear(packet(proto.PacketDiff, 0), withZxid(proto.PacketProposal, 1, 1, 't'), withZxid(proto.PacketNewLeader, 1, 0), withZxid(proto.PacketProposal, 1, 2, 't'))
	if got := b.types(7); got != "3@1:0" {
		t.Errorf("sent %s", got)
	}
	b.hear(packet(proto.PacketUpToDate, -1))
	if got := b.types(7); got != "3@1:0 3@1:1 3@1:2" {
		t.Errorf("then %s", got)
	}
}

// A learner gets all that is proposed from the moment it is sent its history, and
// all that is committed before UPTODATE: Apache's server's specification in TLA+ shows
// what is lost otherwise.
func TestNothingIsMissedOnTheWayUp(t *testing.T) {
	b := reigning(t, voters(1<<32, 1, 2, 3, 4, 5), nil)
	b.propose(1)
	b.acked(1, 1)
	b.acked(3, 1)
	b.propose(2)
	b.step(LinkUp{Link: 5}) // says nothing
	b.step(LinkUp{Link: 4})
	b.says(4, info(4, 1), ackEpoch(-1, proto.NewZxid(1, 1)))
	b.propose(3)
	b.acked(1, 2)
	b.acked(3, 3)
	b.says(4, withZxid(proto.PacketAck, 1, 0))
	if b.p.lastCommitted != proto.NewZxid(1, 2) {
		t.Errorf("an acknowledgement of NEWLEADER committed %s", short(b.p.lastCommitted))
	}
	b.acked(4, 3)
	want := "17@1:0 13@1:1 10@1:0 2@1:2 2@1:3 4@1:2 12@4294967295:ffffffff 4@1:3"
	if got := b.types(4); got != want {
		t.Errorf("sent %s\nwant %s", got, want)
	}
	if got := b.types(5); got != "" {
		t.Errorf("sent %s to an unidentified learner", got)
	}
}

// What is proposed when a learner joins counts when it has that, though it was sent
// with the history.
func TestOpenProposalsAreAcknowledged(t *testing.T) {
	b := reigning(t, threeMembers(1<<32), nil)
	b.manual = true // the leader's own disk is late
	b.step(LinkDown{Link: 3})
	b.propose(1)
	b.step(LinkUp{Link: 9})
	b.says(9, info(3, 1), ackEpoch(-1, 0), withZxid(proto.PacketAck, 1, 0), withZxid(proto.PacketAck, 1, 1))
	b.acked(1, 1)
	if len(b.closed) != 0 || b.p.lastCommitted != proto.NewZxid(1, 1) {
		t.Errorf("closed %v, committed %s", b.closed, short(b.p.lastCommitted))
	}
}
