// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"math/rand"
	"testing"
	"time"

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
	if out := p.Step(c.now, differs); out.Verdict != nil || p.trial.guarding {
		t.Errorf("beside a leader without Extra: %+v", out.Verdict)
	}
	upgraded := Notified{From: 2, Note: proto.Notification{State: proto.Leading, Leader: 2}, Extra: &Extra{}}
	if out := p.Step(c.now, upgraded); out.Guard == nil || !*out.Guard || !out.Compare {
		t.Errorf("the guard stays off: %+v", out)
	}
	if out := p.Step(c.now, differs); out.Verdict == nil || !out.Verdict.Differs {
		t.Errorf("among paddocks: %+v", out.Verdict)
	}
	if out := p.Step(c.now, Notified{From: 3}); out.Guard == nil || *out.Guard {
		t.Errorf("the guard stays on beside a voter without Extra: %+v", out)
	}
	if out := p.Step(c.now, differs); out.Verdict == nil || out.Verdict.Differs {
		t.Errorf("the note stays: %+v", out.Verdict)
	}
}

func TestWhoStandsForLeader(t *testing.T) {
	for name, c := range map[string]struct {
		own, other Verdict
		stands     bool
	}{
		"sound":                        {Verdict{Copied: true}, Verdict{}, true},
		"differs":                      {Verdict{Epoch: 5, Differs: true}, Verdict{Epoch: 5}, false},
		"most differ":                  {Verdict{Epoch: 5, Differs: true}, Verdict{Epoch: 5, Differs: true}, true},
		"from different leaders":       {Verdict{Epoch: 5, Differs: true}, Verdict{Epoch: 4, Differs: true}, false},
		"the suspect":                  {Verdict{Epoch: 5, Differs: true, Led: true}, Verdict{Epoch: 5, Differs: true}, false},
		"outvoted, whoever else fails": {Verdict{Epoch: 5, Differs: true, Outvoted: true}, Verdict{Epoch: 5, Differs: true, Led: true}, false},
	} {
		p := New(Options{Tick: time.Second, InitLimit: 10, SyncLimit: 5, Guard: true, Rand: rand.New(rand.NewSource(1))},
			State{Sid: 3, Committed: threeVoters(), Verdict: c.own})
		p.Step(0, Tick{})
		p.Step(0, Notified{From: 1, Note: proto.Notification{State: proto.Observing}, Extra: &Extra{Verdict: &c.other}})
		if stands := p.election.proposal.leader == 3; stands != c.stands {
			t.Errorf("%s: it votes for %d", name, p.election.proposal.leader)
		}
	}
}

func TestOneOfTwoStandsOnlyIfAhead(t *testing.T) {
	two := threeVoters()
	two.Members = two.Members[:2]
	for other, stands := range map[proto.Zxid]bool{6: true, 7: false} {
		p := New(Options{Tick: time.Second, InitLimit: 10, SyncLimit: 5, Guard: true},
			State{Sid: 2, LastZxid: 7, Committed: two, Verdict: Verdict{Differs: true}})
		p.Step(0, Tick{})
		p.Step(0, Notified{From: 1, Note: proto.Notification{State: proto.Looking, Leader: 1, Zxid: other, ElectionEpoch: 1}, Extra: &Extra{}})
		if leader := p.election.proposal.leader; leader == 2 != stands {
			t.Errorf("the other is at %s, and it votes for %d", other, leader)
		}
	}
}

// A copy counts even if its leader is lost before the first comparison.
func TestCopyCountsOnceSaved(t *testing.T) {
	b := newBench(t, Options{Guard: true}, State{Sid: 1, Committed: threeVoters(), Verdict: Verdict{Differs: true, Outvoted: true}})
	b.p.trial.copying = true
	b.elect(2, 0)
	b.step(LinkUp{Link: 1, Dialed: true})
	b.says(1, withZxid(proto.PacketLeaderInfo, 1, 0))
	b.says(1, withZxid(proto.PacketSnap, 0, 7), withZxid(proto.PacketNewLeader, 1, 0))
	b.step(LinkDown{Link: 1})
	if got := b.p.trial.verdict; !b.looks() || got != (Verdict{Copied: true}) {
		t.Errorf("%+v with %+v", b.status, got)
	}
}
