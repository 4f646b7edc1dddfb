// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"testing"
	"time"

	"paddock/jute"
	"paddock/proto"
)

// The drills of package sim play whole ensembles. These tests hold the rules of a single peer.

const ms = time.Millisecond

// beating turns the heartbeats of a bench on, whose tick is a second.
func beating(b *bench) *bench {
	b.p.opt.Heartbeat, b.p.opt.Suspect, b.p.opt.Quick = 100*ms, 700*ms, true
	b.now += time.Second
	b.p.due = 0
	b.step(Tick{})
	return b
}

func servingLearner(t *testing.T) *bench {
	b := beating(following(t))
	b.hear(packet(proto.PacketDiff, 0), withZxid(proto.PacketNewLeader, 1, 0))
	b.hear(packet(proto.PacketUpToDate, -1))
	return b
}

func beatPacket(k beat) Packet {
	p := packet(proto.PacketPing, 0)
	p.Data = jute.Marshal(&k)
	return p
}

func pong(bits answerBits) Packet { return packet(proto.PacketPing, ^proto.Zxid(bits)) }

// idle lets time pass, and steps the peer whenever it has asked for that.
func (b *bench) idle(d time.Duration) {
	end := b.now + d
	for b.wake <= end {
		b.now = b.wake
		b.step(Tick{})
	}
	b.now = end
}

func TestLeaderDatesContactByItsPing(t *testing.T) {
	b := beating(served(t))
	sent := b.now
	b.hearFrom(4, pong(answerQuick))
	if b.contact.Heard >= sent {
		t.Errorf("an observer's answer counts: %+v", b.contact)
	}
	b.now += 3 * time.Second // the answer waits in the socket of a paused process
	b.hearFrom(1, pong(answerLapsed))
	if c := b.contact; c.Heard != sent || c.Paused < 3*time.Second {
		t.Errorf("ping sent at %v, answer read at %v: %+v", sent, b.now, c)
	}
}

func TestLearnerDatesContactByItsAnswer(t *testing.T) {
	b := servingLearner(t)
	sent := b.now
	b.hear(beatPacket(beat{}))
	b.idle(300 * ms)
	b.hear(beatPacket(beat{}))
	if c := b.contact; c.Heard != 0 || c.Received != 0 {
		t.Errorf("the leader has confirmed nothing: %+v", c)
	}
	b.now += 3 * time.Second
	b.hear(beatPacket(beat{answers: 1, lag: 40 * ms}))
	if c := b.contact; c.Heard != sent-40*ms || c.Received != sent {
		t.Errorf("answer sent at %v: %+v", sent, c)
	}
}

func TestPlainPingAfterAPauseIsNoContact(t *testing.T) {
	b := servingLearner(t)
	ping := packet(proto.PacketPing, 0)
	b.hear(ping)
	before := b.now
	b.now += 3 * time.Second
	b.hear(ping, ping)
	if b.contact.Heard != before {
		t.Errorf("paused from %v to %v: %+v", before, b.now, b.contact)
	}
	b.idle(500 * ms)
	b.hear(ping)
	if b.contact.Heard != b.now {
		t.Errorf("a fresh ping at %v: %+v", b.now, b.contact)
	}
}

func TestWhenALearnerSuspects(t *testing.T) {
	for _, tt := range []struct {
		name   string
		before func(*bench)
		last   beat
		want   time.Duration
	}{
		{"usually", func(*bench) {}, beat{}, 700 * ms},
		{"on a slow network", func(*bench) {}, beat{slack: 200 * ms}, 900 * ms},
		{"after a false alarm", func(b *bench) { b.idle(800 * ms) }, beat{}, 1200 * ms},
		{"after an outage", func(b *bench) { b.idle(4 * time.Second) }, beat{}, 700 * ms},
		{"after a pause of its own", func(b *bench) { b.now += time.Second }, beat{}, 700 * ms},
		{"a deaf leader", func(b *bench) { b.idle(500 * ms) }, beat{deaf: 500 * ms}, 300 * ms},
		{"a leader that has all its answers", func(b *bench) { b.idle(500 * ms) }, beat{deaf: 500 * ms, answers: 1}, 700 * ms},
	} {
		b := servingLearner(t)
		b.hear(beatPacket(beat{}))
		tt.before(b)
		b.hear(beatPacket(tt.last))
		b.votes = nil
		if got := b.pass(func() bool { return len(b.votes) > 0 }); got != tt.want || b.looks() {
			t.Errorf("%s: asks after %v, want %v; %+v", tt.name, got, tt.want, b.status)
		}
	}
}

func TestLearnerAsksAtOnceIfItsLeaderHasNoQuorum(t *testing.T) {
	b := servingLearner(t)
	b.hear(beatPacket(beat{}))
	b.votes = nil
	b.hear(beatPacket(beat{deaf: time.Second, answers: 1}))
	if len(b.votes) == 0 || b.p.suspects() {
		t.Errorf("it has sent %d questions; it suspects the leader: %t", len(b.votes), b.p.suspects())
	}
}

func TestLearnerLeavesOnlyOnFreshAnswers(t *testing.T) {
	b := servingLearner(t)
	b.hear(beatPacket(beat{quick: true}))
	b.votes = nil
	b.pass(func() bool { return len(b.votes) > 0 })
	ask := b.votes[0].Extra.Liveness.Ask
	says := func(n Liveness) {
		b.step(Notified{From: 3, Note: proto.Notification{State: proto.Following, Leader: 2, Version: 2}, Extra: &Extra{Liveness: &n}})
	}
	for name, n := range map[string]Liveness{
		"an answer to an earlier question": {Suspects: true, Echo: ask - int64(500*ms)},
		"one to an earlier process":        {Suspects: true, Echo: 12345},
		"a voter that hears the leader":    {Serves: 1, Echo: ask},
	} {
		if says(n); b.looks() {
			t.Fatalf("leaves after %s", name)
		}
	}
	if says(Liveness{Suspects: true, Echo: ask}); !b.looks() {
		t.Error("stays with a leader that a quorum suspects")
	}
}

// A process that is paused within a flush wakes with an old call, and many commits to read.
func TestPauseIsNoHangingDisk(t *testing.T) {
	b := servingLearner(t)
	b.manual = true
	b.hear(withZxid(proto.PacketProposal, 1, 1), withZxid(proto.PacketCommit, 1, 1))
	b.now += 3 * time.Second
	if b.step(Health{Stalled: true}); b.looks() {
		t.Fatal("leaves as soon as it wakes")
	}
	if got := b.pass(b.looks); got > time.Second || !b.contact.Away {
		t.Errorf("with a disk that does hang, it leaves after %v: %+v", got, b.contact)
	}
}

func FuzzBeat(f *testing.F) {
	f.Add(beatPacket(beat{quick: true, answers: 1, lag: ms}).Data)
	f.Add(beatPacket(beat{keeper: true}).Data)
	f.Fuzz(func(t *testing.T, data []byte) {
		b := servingLearner(t)
		k := packet(proto.PacketPing, 0)
		k.Data = data
		b.hear(k, k)
		if b.contact.Heard > b.now || b.wake <= b.now {
			t.Errorf("at %v: %+v, wakes at %v", b.now, b.contact, b.wake)
		}
	})
}
