// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"testing"
	"time"

	"paddock/proto"
)

func (b *bench) decidedIs(counter uint32, when string) {
	b.t.Helper()
	if z := b.p.lastCommitted; z.Counter() != counter {
		b.t.Errorf("%s: %s is decided, want counter %x", when, short(z), counter)
	}
}

// Server 2 leads, and 1 is the other voter. While that follows its word is needed.
func TestLeaderGoesOnAlone(t *testing.T) {
	b := reigning(t, voters(1<<32, 1, 2), nil)
	b.step(Oracle{Yes: true})
	b.propose(1)
	b.decidedIs(0, "the other follows and has not acknowledged")
	b.step(LinkDown{Link: 1})
	b.decidedIs(1, "the other is gone")
	b.step(Barrier{Token: 7})
	if len(b.passed) != 1 {
		t.Error("a sync waits for the other")
	}

	// It comes back and is sent the history; meanwhile nothing waits for it.
	b.step(LinkUp{Link: 5})
	b.step(Received{Link: 5, Packets: []Packet{info(1, 1)}})
	b.step(Received{Link: 5, Packets: []Packet{withZxid(proto.PacketAckEpoch, 1, 0, 0, 0, 0, 1)}})
	b.propose(2)
	b.decidedIs(2, "the other is being brought up to date")
	b.step(Received{Link: 5, Packets: []Packet{withZxid(proto.PacketAck, 1, 0)}})
	b.propose(3)
	b.decidedIs(2, "the other follows again")
	b.acked(5, 3)
	b.decidedIs(3, "the other has acknowledged")

	// The oracle takes its word back.
	b.step(LinkDown{Link: 5})
	b.step(Oracle{Yes: false})
	b.propose(4)
	b.decidedIs(3, "the oracle says no")
	if took := b.pass(b.looks); took > b.p.opt.Tick {
		t.Errorf("leads for %s without a quorum", took)
	}
}

// What an oracle said holds for syncLimit, as what a server said does.
func TestOracleIsHeardOfNoMore(t *testing.T) {
	b := reigning(t, voters(1<<32, 1, 2), nil)
	b.step(LinkDown{Link: 1})
	b.step(Oracle{Yes: true})
	limit := b.p.opt.sync()
	if took := b.pass(b.looks); took < limit || took > limit+b.p.opt.Tick {
		t.Errorf("leads for %s after the oracle's last word, want %s", took, limit)
	}
}

// Three voters need two of them.
func TestNoOracleForThree(t *testing.T) {
	b := reigning(t, voters(1<<32, 1, 2, 3), nil)
	b.step(LinkDown{Link: 1})
	b.step(LinkDown{Link: 3})
	b.step(Oracle{Yes: true})
	b.propose(1)
	b.decidedIs(0, "one of three")
	if took := b.pass(b.looks); took > b.p.opt.Tick {
		t.Errorf("leads for %s without a quorum", took)
	}
}

// Each of two servers that lead alone without knowing of the other's reign has epochs
// of its own: a zxid is never that of two transactions.
func TestEpochsOfTheAlone(t *testing.T) {
	began := map[int64]int64{}
	for _, sid := range []int64{1, 2} {
		for current := int64(4); current < 6; current++ {
			b := newBench(t, Options{}, State{Sid: sid, AcceptedEpoch: current, CurrentEpoch: current, LastZxid: proto.NewZxid(4, 1), Committed: voters(1<<32, 1, 2)})
			b.step(Oracle{Yes: true})
			if took := b.pass(func() bool { return b.status.Stage == Broadcast }); took > time.Second {
				t.Fatalf("server %d leads alone after %s", sid, took)
			}
			epoch := b.status.Epoch
			if who, ok := began[epoch]; epoch <= current || ok && who != sid {
				t.Errorf("server %d begins epoch %d after %d; begun by %d before", sid, epoch, current, who)
			}
			began[epoch] = sid
		}
	}
}

// Elected by both, a leader waits for the other to come, unless that is lost.
func TestElectedLeaderWaitsForTheOther(t *testing.T) {
	b := newBench(t, Options{}, State{Sid: 2, Committed: voters(1<<32, 1, 2)})
	b.step(Oracle{Yes: true})
	b.step(Notified{From: 1, Note: proto.Notification{State: proto.Looking, Leader: 2, ElectionEpoch: 1, Version: 2}})
	if b.status.Role != proto.Leading || b.status.Stage != Discovery {
		t.Fatalf("%+v", b.status)
	}
	b.step(Reachable{Sid: 1})
	if b.status.Stage != Broadcast {
		t.Errorf("the other is lost: %+v", b.status)
	}
}

// Server 1 has restarted as an observer, but the leader still lists it as its other voter.
func TestLeaderStaysAloneBesideADemotedVoter(t *testing.T) {
	b := reigning(t, voters(1<<32, 1, 2), nil)
	b.p.opt.Reconfig = false
	b.step(Oracle{Yes: true})
	b.step(LinkDown{Link: 1})
	hello := info(1, 1)
	hello.Type = proto.PacketObserverInfo
	b.step(LinkUp{Link: 5})
	b.says(5, hello)
	b.says(5, withZxid(proto.PacketAckEpoch, 1, 0, 0, 0, 0, 1))
	b.says(5, withZxid(proto.PacketAck, 1, 0))
	b.propose(1)
	b.decidedIs(1, "the other observes")
}
