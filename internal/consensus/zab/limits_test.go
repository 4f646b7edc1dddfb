// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"testing"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// The limits are those of docs/protocol/quorum.md#timeouts. A tick of a bench is a
// second, initLimit 10 and syncLimit 5. Peers are stepped when they asked for it,
// and at no other time.

// pass lets time pass until done, a minute at most, and returns how long it took.
// Those links in alive answer pings.
func (b *bench) pass(done func() bool, alive ...LinkID) time.Duration {
	b.t.Helper()
	for from := b.now; ; {
		switch {
		case done():
			return b.now - from
		case b.wake > from+time.Minute:
			return time.Minute
		case b.wake < b.now:
			b.t.Fatalf("at %s it wants to have been woken at %s", b.now, b.wake)
		}
		b.now = b.wake
		b.step(Tick{})
		for _, link := range alive {
			for _, k := range b.take(link) {
				if k.Type == proto.PacketPing {
					b.step(Received{Link: link, Packets: []Packet{k}})
				}
			}
		}
	}
}

func threeAndAnObserver() *quorum.Config {
	c := threeMembers(1 << 32)
	c.Members = append(c.Members, testMember(4, true))
	return c
}

func (b *bench) looks() bool { return b.status.Role == proto.Looking }

// A learner gives its leader up when it has heard nothing for initLimit, and from
// its acknowledgement of NEWLEADER on for syncLimit. While that waits for its own
// disk, which may have a whole tree to write, it is patient.
func TestLearnerLimits(t *testing.T) {
	heard := []Packet{withZxid(proto.PacketLeaderInfo, 1, 0, 0, 1, 0, 0), packet(proto.PacketDiff, 0), withZxid(proto.PacketNewLeader, 1, 0), packet(proto.PacketUpToDate, -1)}
	for _, tt := range []struct {
		name   string
		stages int  // of what a leader says
		slow   bool // the disk takes for ever
		limit  time.Duration
	}{
		{"nothing", 0, false, 10 * time.Second},
		{"LEADERINFO", 1, false, 10 * time.Second},
		{"LEADERINFO, not saved", 1, true, 10 * time.Second},
		{"DIFF", 2, false, 10 * time.Second},
		{"NEWLEADER, not saved", 3, true, 20 * time.Second},
		{"NEWLEADER", 3, false, 5 * time.Second},
		{"UPTODATE", 4, false, 5 * time.Second},
	} {
		for _, sid := range []int64{1, 4} {
			b := newBench(t, Options{}, State{Sid: sid, Committed: threeAndAnObserver()})
			b.elect(3, 0)
			b.now += 3 * time.Second
			b.step(LinkUp{Link: 7, Dialed: true})
			for i, k := range heard[:tt.stages] {
				b.now += 3 * time.Second
				b.manual = tt.slow && i == tt.stages-1
				b.hear(k)
			}
			if got := b.pass(b.looks); got != tt.limit {
				t.Errorf("server %d after %s: gave up after %s, want %s", sid, tt.name, got, tt.limit)
			}
			if !slices.Contains(b.closed, 7) {
				t.Errorf("server %d after %s: the connection is left open", sid, tt.name)
			}
		}
	}
}

// The driver gives up dialling by itself; a learner does when that did not come.
func TestDiallingLimits(t *testing.T) {
	for connect, want := range map[int]time.Duration{0: 10 * time.Second, 3: 3 * time.Second} {
		b := newBench(t, Options{ConnectLimit: connect}, State{Sid: 1, Committed: threeMembers(0)})
		b.elect(3, 0)
		if b.dialed.Timeout != want {
			t.Errorf("connectToLearnerMasterLimit %d: dials for %s, want %s", connect, b.dialed.Timeout, want)
		}
		if got := b.pass(b.looks); got <= want || got == time.Minute {
			t.Errorf("connectToLearnerMasterLimit %d: gave up after %s", connect, got)
		}
	}
}

// A leader gives up when a phase of its beginning takes longer than initLimit:
// until a quorum has identified itself, has accepted the epoch, and has the history.
func TestLeaderPhaseLimits(t *testing.T) {
	says := []Packet{info(1, 0), withZxid(proto.PacketAckEpoch, 0, 0, 0, 0, 0, 0)}
	for phase := range 3 {
		b := newBench(t, Options{}, State{Sid: 2, Committed: threeAndAnObserver()})
		b.step(Notified{From: 1, Note: proto.Notification{State: proto.Looking, Leader: 2, ElectionEpoch: 1, Version: 2}})
		b.pass(func() bool { return b.status.Role == proto.Leading })
		b.step(LinkUp{Link: 1})
		b.step(LinkUp{Link: 4})
		for _, k := range says[:phase] {
			b.now += 9 * time.Second
			b.step(Received{Link: 1, Packets: []Packet{k}})
			if k.Type == proto.PacketFollowerInfo { // an observer makes no quorum
				k = info(4, 0)
				k.Type = proto.PacketObserverInfo
			}
			b.step(Received{Link: 4, Packets: []Packet{k}})
		}
		if got := b.pass(b.looks, 1, 4); got != 10*time.Second {
			t.Errorf("phase %d: gave up after %s, want 10s", phase, got)
		}
	}
}

// served is a leader, sid 2, in epoch 1 with followers 1 and 3 and observer 4 on
// links of their numbers.
func served(t *testing.T) *bench {
	t.Helper()
	b := reigning(t, threeAndAnObserver(), nil)
	b.step(LinkUp{Link: 4})
	hello := info(4, 0)
	hello.Type = proto.PacketObserverInfo
	for _, k := range []Packet{hello, withZxid(proto.PacketAckEpoch, 0, 0, 0, 0, 0, 0), withZxid(proto.PacketAck, 1, 0)} {
		b.step(Received{Link: 4, Packets: []Packet{k}})
	}
	for link := LinkID(1); link <= 4; link++ {
		b.take(link)
	}
	return b
}

// A leader that serves gives up at the first full tick at which no quorum has been
// heard of for syncLimit. Observers don't count.
func TestLeaderWithoutAQuorum(t *testing.T) {
	for _, tt := range []struct {
		name  string
		alive []LinkID
		limit time.Duration
	}{
		{"no server answers", nil, 5 * time.Second},
		{"an observer answers", []LinkID{4}, 5 * time.Second},
		{"a follower answers", []LinkID{1}, time.Minute},
	} {
		b := served(t)
		if got := b.pass(b.looks, tt.alive...); got != tt.limit {
			t.Errorf("%s: gave up after %s, want %s", tt.name, got, tt.limit)
		}
	}
}

// A leader pings every half tick, and closes the connection of a learner that says
// nothing for syncLimit, or has not acknowledged a proposal for as long though it
// says something.
func TestLeaderGivesLearnersUp(t *testing.T) {
	b := served(t)
	b.step(LinkUp{Link: 5}) // says nothing, and is not pinged
	for range 3 {
		if got := b.pass(func() bool { return len(b.sent[4]) > 0 }, 1, 3); got != b.p.opt.Tick/2 {
			t.Errorf("pings after %s", got)
		}
		b.step(Received{Link: 4, Packets: b.take(4)})
	}
	if got := b.pass(func() bool { return slices.Contains(b.closed, 4) }, 1, 3); got != 5*time.Second {
		t.Errorf("a silent observer is disconnected after %s", got)
	}
	b.propose(1)
	b.acked(1, 1)
	b.now += 2 * time.Second // what comes later does not prolong the time for the first
	b.propose(2)
	b.acked(1, 2)
	if got := b.pass(func() bool { return slices.Contains(b.closed, 3) }, 1, 3); got != 3*time.Second {
		t.Errorf("a follower whose disk hangs is disconnected after %s", got)
	}
	if b.looks() || slices.Contains(b.closed, 1) || len(b.take(5)) != 0 {
		t.Errorf("%+v, closed %v", b.status, b.closed)
	}
}

// A learner gives its leader up for silence only: not while it loads a tree or has its
// disk write, nor for the time that took.
func TestLearnerIsPatientWithItself(t *testing.T) {
	b := following(t)
	out := b.p.Step(b.now, Received{Link: 7, Packets: []Packet{withZxid(proto.PacketSnap, 0, 5)}})
	b.wake = out.Wake
	if got := b.pass(b.looks); got != time.Minute {
		t.Fatalf("gives up after %s in which it loads a tree", got)
	}
	b.now += time.Minute
	b.step(Tick{})
	b.step(Restored{Zxid: proto.NewZxid(0, 5)})
	b.manual = true
	b.hear(withZxid(proto.PacketNewLeader, 1, 0))
	b.now += 15 * time.Second
	b.step(Saved{b.ops})
	if got := b.pass(b.looks); got != 5*time.Second {
		t.Errorf("gives up %s after its disk is done, want 5s", got)
	}
}

// A leader that needs a follower waits for it as long as that takes its tree.
func TestLeaderWaitsForWhoTakesItsTree(t *testing.T) {
	for link, needed := range map[LinkID]bool{1: true, 4: false} {
		b := discovering(t, State{Committed: threeAndAnObserver()})
		b.step(LinkUp{Link: 1})
		b.says(1, info(1, 4), ackEpoch(4, proto.NewZxid(3, 1)))
		hello := info(4, 4)
		hello.Type = proto.PacketObserverInfo
		b.step(LinkUp{Link: 4})
		b.says(4, hello, ackEpoch(4, 0))
		for range 60 {
			b.now += time.Second / 2
			b.step(Takes{Link: link})
		}
		if b.looks() == needed {
			t.Errorf("%d takes it: %+v", link, b.status)
		}
	}
}

// A follower's disk has syncLimit for the proposal that it is at: some progress is no
// excuse, and to be done with one is none for the next.
func TestDiskThatFallsBehindIsGivenUp(t *testing.T) {
	for _, tt := range []struct {
		name        string
		first, then []uint32
		after       time.Duration
	}{
		{"has part of what it is at", []uint32{1, 2}, nil, 2 * time.Second},
		{"has the first, and not the next", []uint32{1}, []uint32{2}, 5 * time.Second},
	} {
		b := served(t)
		b.propose(tt.first...)
		b.propose(tt.then...)
		b.acked(1, 2)
		b.now += 3 * time.Second
		b.acked(3, 1)
		if got := b.pass(func() bool { return slices.Contains(b.closed, 3) }, 1, 3, 4); got != tt.after || len(b.closed) != 1 {
			t.Errorf("a server that %s is disconnected after %s, want %s; closed %v", tt.name, got, tt.after, b.closed)
		}
	}
}
