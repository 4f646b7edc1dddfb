// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"math/rand"
	"testing"
	"time"

	"paddock/internal/consensus/digestcheck"
	"paddock/internal/data/lineage"
	"paddock/proto"
)

// newPair returns servers 1 and 2 of three, serving. Server 2 leads. Neither adds Extra to its votes.
func newPair(t *testing.T) *duo {
	c := newDuo(t, State{Sid: 1, Committed: threeVoters()}, State{Sid: 2, Committed: threeVoters()})
	for _, p := range c.peers {
		p.opt.Guard, p.opt.DiskSync = true, false
	}
	if !c.run(time.Minute) || c.status[2].Role != proto.Leading {
		t.Fatalf("no service: %+v", c.status)
	}
	return c
}

func TestBesideOtherServersADifferenceOnlyWarns(t *testing.T) {
	c := newPair(t)
	p := c.peers[1]
	differs := Compared{Epoch: p.epoch, Differs: true}
	if out := p.Step(c.now, differs); p.digest.Status().Differs || p.digest.guarding || out.Guard != nil {
		t.Errorf("beside a leader without Extra: %+v", out.DigestStatus)
	}
	upgraded := Notified{From: 2, Note: proto.Notification{State: proto.Leading, Leader: 2}, Extra: &Extra{}}
	if out := p.Step(c.now, upgraded); out.Guard == nil || !*out.Guard || !out.Compare {
		t.Errorf("the guard stays off: %+v", out)
	}
	if out := p.Step(c.now, differs); out.DigestStatus == nil || !out.DigestStatus.Differs {
		t.Errorf("among paddocks: %+v", out.DigestStatus)
	}
	if out := p.Step(c.now, Notified{From: 3}); out.Guard == nil || *out.Guard {
		t.Errorf("the guard stays on beside a voter without Extra: %+v", out)
	}
	if out := p.Step(c.now, differs); out.DigestStatus == nil || out.DigestStatus.Differs {
		t.Errorf("the note stays: %+v", out.DigestStatus)
	}
}

// The other voter is behind, so nobody else can lead.
func TestServerInDoubtStandsWhenItIsNeeded(t *testing.T) {
	two := threeVoters()
	two.Members = two.Members[:2]
	p := New(Options{Tick: time.Second, InitLimit: 10, SyncLimit: 5, Guard: true, Rand: rand.New(rand.NewSource(1))},
		State{Sid: 2, LastZxid: 7, Committed: two, DigestStatus: DigestStatus{Differs: true}})
	p.Step(0, Tick{})
	p.Step(0, Notified{From: 1, Note: proto.Notification{State: proto.Looking, Leader: 1, Zxid: 6, ElectionEpoch: 1}, Extra: &Extra{}})
	if p.election.proposal.leader == 2 {
		t.Error("it stands at once")
	}
	p.Step(5*time.Second, Tick{})
	if leader := p.election.proposal.leader; leader != 2 {
		t.Errorf("after syncLimit it votes for %d", leader)
	}
}

// The empty server 3 votes for server 2, and only then hears server 1, which is in doubt and has more.
func TestEmptyVoterTakesItsVoteBack(t *testing.T) {
	p := New(Options{Tick: time.Second, InitLimit: 10, SyncLimit: 5, Guard: true, Rand: rand.New(rand.NewSource(1))},
		State{Sid: 3, Committed: threeVoters(), Lineage: &lineage.Lineage{}})
	p.Step(0, Tick{})
	served := lineage.Lineage{Served: true}
	behind := &Extra{Card: &lineage.Card{Lineage: served, Zxid: proto.NewZxid(1, 2), CurrentEpoch: 1}}
	inDoubt := &Extra{Card: &lineage.Card{Lineage: served, Zxid: proto.NewZxid(1, 3), CurrentEpoch: 1}, DigestStatus: &DigestStatus{Differs: true}}
	says := func(from int64, extra *Extra, state proto.PeerState, leader int64, z proto.Zxid) {
		p.Step(0, Notified{From: from, Extra: extra, Note: proto.Notification{State: state, Leader: leader, Zxid: z, PeerEpoch: 1, ElectionEpoch: 1}})
	}
	says(2, behind, proto.Looking, 2, behind.Card.Zxid)
	if leader := p.election.proposal.leader; leader != 2 {
		t.Fatalf("it first votes for %d", leader)
	}
	says(1, inDoubt, proto.Looking, noCandidate, inDoubt.Card.Zxid)
	if leader := p.election.proposal.leader; leader != noCandidate {
		t.Errorf("it still votes for %d", leader)
	}

	says(2, behind, proto.Leading, 2, behind.Card.Zxid)
	says(1, inDoubt, proto.Following, 2, behind.Card.Zxid)
	if p.role != proto.Looking {
		t.Fatal("it follows a leader that its former vote has elected")
	}

	serving := &Extra{Card: &lineage.Card{Lineage: served, Zxid: behind.Card.Zxid, CurrentEpoch: 1, Serving: true}}
	says(2, serving, proto.Leading, 2, behind.Card.Zxid)
	says(1, inDoubt, proto.Following, 2, behind.Card.Zxid)
	if p.role != proto.Following {
		t.Error("it does not follow a leader that serves without it")
	}
}

// A copy counts even if its leader is lost before the first comparison.
func TestCopyCountsOnceSaved(t *testing.T) {
	b := newBench(t, Options{Guard: true}, State{Sid: 1, Committed: threeVoters()})
	check := b.p.digest
	check.Compared(0, digestcheck.Comparison{Epoch: 1}, true)
	check.Compared(0, digestcheck.Comparison{Epoch: 1, Differs: true}, true)
	check.Heard(0, 2, DigestStatus{Epoch: 1}, false)
	check.Heard(0, 3, DigestStatus{Epoch: 1}, false)
	check.Decide(digestcheck.Situation{Members: threeVoters(), Serving: true, Epoch: 1, Leader: 2})
	b.elect(2, 0)
	b.step(LinkUp{Link: 1, Dialed: true})
	b.says(1, withZxid(proto.PacketLeaderInfo, 1, 0))
	b.says(1, withZxid(proto.PacketSnap, 0, 7), withZxid(proto.PacketNewLeader, 1, 0))
	b.step(LinkDown{Link: 1})
	if got := check.Status(); !b.looks() || got != (DigestStatus{Copied: true}) {
		t.Errorf("%+v with %+v", b.status, got)
	}
}
