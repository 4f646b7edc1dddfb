// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"testing"
	"time"

	"paddock/internal/consensus/fixedlist"
	"paddock/proto"
)

// Server 1 has a list of one. A voter with a later epoch ends its first role while it waits for the last served voters.
func TestEachElectionWaitsForTheLastServedVoters(t *testing.T) {
	const patience = 5 * time.Second
	last, note := proto.NewZxid(4, 4), ofLineage("x")
	note.LastServed = []int64{1, 2, 3}
	b := newBench(t, Options{Heartbeat: 100 * time.Millisecond, Suspect: time.Second, MinNotify: 200 * time.Millisecond, MaxNotify: time.Second},
		State{Sid: 1, AcceptedEpoch: 4, CurrentEpoch: 4, LastZxid: last, Lineage: note, Committed: voters(0, 1)})
	pass := func(d time.Duration) {
		for end := b.now + d; b.now < end; {
			b.now += 100 * time.Millisecond
			b.step(Tick{})
		}
	}
	is := func(when string, role proto.PeerState, serves bool) {
		t.Helper()
		if b.status.Role != role || (b.status.Stage == Broadcast) != serves {
			t.Fatalf("%s: the status is %+v", when, b.status)
		}
	}
	pass(patience - time.Second)
	is("after the first election", proto.Leading, false)

	b.step(Notified{
		From: 2, Config: threeVoters(),
		Note:  proto.Notification{State: proto.Looking, Leader: 2, Zxid: last, ElectionEpoch: 1, PeerEpoch: 5, Version: 2},
		Extra: &Extra{List: &fixedlist.Status{Epoch: 5, Zxid: last, LastServed: note.LastServed}},
	})
	is("beside the later epoch", proto.Looking, false)

	b.step(Reachable{Sid: 2})
	pass(patience - time.Second)
	is("after the second election", proto.Leading, false)
	pass(2 * time.Second)
	is("after the whole wait", proto.Leading, true)
}

// Apache's server dials a voter that it has failed to reach only when no election message has come for a while.
func TestLeaderLeavesApachesServerInSilence(t *testing.T) {
	const follower, absent = 1, 3
	b := newBench(t, Options{Heartbeat: 100 * time.Millisecond, Suspect: time.Minute}, State{Sid: 2, Committed: voters(0, 1, 2, 3)})
	looking := proto.Notification{State: proto.Looking, Leader: 2, ElectionEpoch: 1, Version: 2}
	b.step(Notified{From: follower, Note: looking})
	b.idle(time.Second)
	b.step(LinkUp{Link: follower})
	b.says(follower, info(follower, 0), ackEpoch(0, 0), withZxid(proto.PacketAck, 1, 0))
	if b.status.Stage != Broadcast {
		t.Fatalf("the status is %+v", b.status)
	}
	reports := func() (n int) {
		b.votes = nil
		for range 20 {
			b.idle(100 * time.Millisecond)
			for _, k := range b.take(follower) {
				if k.Type == proto.PacketPing {
					b.hearFrom(follower, pong(0))
				}
			}
		}
		for _, v := range b.votes {
			if v.To == absent {
				n++
			}
		}
		return n
	}
	if reports() == 0 {
		t.Error("a voter that has said nothing gets no reports")
	}
	b.step(Notified{From: absent, Note: looking, Config: voters(0, 1, 2, 3)})
	if n := reports(); n != 0 {
		t.Errorf("Apache's server gets %d reports", n)
	}
	b.step(Reachable{Sid: absent, Up: false})
	if reports() == 0 {
		t.Error("a voter that may have restarted with another list gets no reports")
	}
}
