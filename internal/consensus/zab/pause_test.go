// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"testing"
	"time"

	"paddock/proto"
)

func TestLeaderCountsPauses(t *testing.T) {
	const voter, observer = 1, 4
	for _, tt := range []struct {
		name    string
		from    LinkID
		silence time.Duration
		bits    answerBits
		paused  bool
		held    bool
	}{
		{"a voter reports a silence", voter, 800 * ms, answerLapsed | answerOneRespite, true, false},
		{"paddock e7dcb21 reports one", voter, 800 * ms, answerLapsed, true, true},
		{"a slow answer", voter, 800 * ms, answerOneRespite, false, false},
		{"a silence of over a tick that nobody reports", voter, 1500 * ms, 0, true, false},
		{"one voter's silence, while a quorum answers", voter, 200 * ms, answerLapsed, false, false},
		{"an observer's silence", observer, 800 * ms, answerLapsed, false, false},
	} {
		b := beating(served(t))
		b.pass(func() bool { return b.now > 3*time.Second }, voter)
		before := b.contact
		b.idle(tt.silence)
		b.hearFrom(tt.from, pong(tt.bits))

		var wantPaused, wantHold time.Duration
		if tt.paused {
			wantPaused = b.now - before.Heard
		}
		if tt.held {
			wantHold = b.now + 2*time.Second
		}
		if got := b.contact.Paused - before.Paused; got != wantPaused || b.contact.NoExpiryBefore != wantHold {
			t.Errorf("%s: a pause of %v and a hold until %v, want %v and %v", tt.name, got, b.contact.NoExpiryBefore, wantPaused, wantHold)
		}
	}
}

func TestTwoReportsOfOnePauseCountOnce(t *testing.T) {
	b := beating(served(t))
	b.pass(func() bool { return b.now > 3*time.Second }, 1)
	before := b.contact
	b.idle(900 * ms)
	b.hearFrom(1, pong(answerLapsed|answerOneRespite))
	b.hearFrom(3, pong(answerLapsed|answerOneRespite))
	if got, want := b.contact.Paused-before.Paused, b.now-before.Heard; got != want {
		t.Errorf("counted %v of a pause of %v", got, want)
	}
}

func TestReconfigCountsThePauseOfTheOldMembers(t *testing.T) {
	b := beating(reigning(t, voters(1<<32, 1, 2, 3), nil))
	b.joins(4, false)
	b.joins(5, false)
	b.pass(func() bool { return b.now > 3*time.Second }, 1)
	z := proto.NewZxid(1, 1)
	b.step(Propose{[]Entry{{Zxid: z, Config: voters(z, 2, 4, 5)}}})
	before := b.contact
	b.idle(800 * ms)
	b.acked(4, 1)
	b.acked(1, 1)
	if b.p.decided != z || b.contact.Paused-before.Paused < 800*ms {
		t.Errorf("%s is committed, and the contact has gone from %+v to %+v", short(b.p.decided), before, b.contact)
	}
}

// A voter that has restarted no longer knows that it has vouched for a silence.
func TestFirstAnswerReportsASilence(t *testing.T) {
	if got := reportOf(answerOneRespite, true); got != silenceEnded {
		t.Errorf("the first answer of this version reports %d", got)
	}
	if got := reportOf(0, true); got != silenceEndedMaybeOld {
		t.Errorf("the first answer of another server reports %d", got)
	}
}

// The process before this one may have been paddock e7dcb21.
func TestOneRespiteIsPromisedARespiteAfterTheStart(t *testing.T) {
	b := servingLearner(t)
	b.idle(b.p.started + 1900*ms - b.now)
	if b.p.answerBits()&answerOneRespite != 0 {
		t.Error("promised before two ticks")
	}
	b.idle(300 * ms)
	if b.p.answerBits()&answerOneRespite == 0 {
		t.Error("not promised after two ticks")
	}
}

func TestSilenceIsToldOnlyToAServerWithOneRespite(t *testing.T) {
	b := servingLearner(t)
	b.hear(beatPacket(beat{}))
	b.idle(800 * ms)
	for _, oneRespite := range []bool{true, false} {
		asks := &Extra{Liveness: &Liveness{OneRespite: oneRespite, Ask: 1}}
		b.step(Notified{From: 3, Note: proto.Notification{State: proto.Following, Leader: 2, Version: 2}, Extra: asks})
		if silent := b.p.liveness(3).Silent; (silent > 0) != oneRespite {
			t.Errorf("a server with OneRespite=%t is told of a silence of %v", oneRespite, silent)
		}
	}
}
