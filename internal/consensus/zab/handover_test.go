// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"errors"
	"testing"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// A leader that hands over has what it proposed committed first, takes no more, and
// votes for a follower that has it all.
func TestHandOverWaitsForAnHeir(t *testing.T) {
	for _, tt := range []struct {
		name string
		acks []LinkID // in order
		heir int64
	}{
		{"both have it", []LinkID{1, 3}, 1},
		{"the other one has it first", []LinkID{3, 1}, 3},
	} {
		b := served(t)
		b.joins(5, false) // without a vote
		b.propose(1)
		b.acked(5, 1)
		b.votes = nil
		b.step(HandOver{})
		b.propose(2)
		if b.looks() || b.p.last != proto.NewZxid(1, 1) {
			t.Fatalf("%s: last %s, %+v", tt.name, short(b.p.last), b.status)
		}
		for _, link := range tt.acks {
			b.acked(link, 1)
		}
		if !b.looks() || len(b.votes) == 0 || b.votes[0].Note.Leader != tt.heir || b.votes[0].Note.Zxid != proto.NewZxid(1, 1) {
			t.Errorf("%s: votes %+v, %+v", tt.name, b.votes, b.status)
		}
	}
	b := served(t)
	b.votes = nil
	b.step(HandOver{})
	if !b.looks() || len(b.votes) == 0 || b.votes[0].Note.Leader != 3 {
		t.Errorf("with nothing in flight: votes %+v, %+v", b.votes, b.status)
	}
}

func TestVoteForASilentHeirEnds(t *testing.T) {
	b := served(t)
	b.step(HandOver{})
	standsAgain := func() bool { return b.p.election.proposal.leader == b.p.sid }
	if got := b.pass(standsAgain); got != b.p.opt.sync() {
		t.Errorf("the old leader votes for its heir for %v", got)
	}
}

// soloist is a leader, sid 2, that is a quorum alone; server 1 has a vote that weighs
// less, and server 3 one that weighs nothing.
func soloist(t *testing.T) *bench {
	t.Helper()
	c := voters(1<<32, 1, 2, 3)
	c.Groups, c.Weights = map[int64][]int64{1: {1, 2, 3}}, map[int64]int64{1: 1, 2: 3, 3: 0}
	return reigning(t, c, nil)
}

// Without a follower that could be elected there is no handover.
func TestNobodyToHandOverTo(t *testing.T) {
	b := soloist(t)
	b.joins(4, true)
	b.joins(5, false)
	b.step(LinkDown{Link: 1})
	b.step(HandOver{})
	b.propose(1)
	if b.looks() || b.p.lastCommitted != proto.NewZxid(1, 1) {
		t.Errorf("at %s, %+v", short(b.p.lastCommitted), b.status)
	}

	// The last one goes when the leader has stopped to propose.
	b = soloist(t)
	b.propose(1)
	b.step(HandOver{})
	if b.looks() {
		t.Fatal("gave up before another had what it proposed")
	}
	b.step(LinkDown{Link: 1})
	if b.pass(func() bool { return b.status.Epoch == 2 }); b.status.Role != proto.Leading || b.p.lastCommitted != proto.NewZxid(1, 1) {
		t.Errorf("at %s, %+v", short(b.p.lastCommitted), b.status)
	}
}

// A leader that has handed over votes once for its successor.
func TestHeirIsVotedForOnce(t *testing.T) {
	b := served(t)
	b.step(HandOver{})
	b.elect(3, 1)
	b.votes = nil
	b.step(LinkDown{Err: errors.New("refused")})
	if len(b.votes) == 0 || b.votes[0].Note.Leader != 2 {
		t.Errorf("votes %+v", b.votes)
	}
}

// A leader that shuts down does not hand over if the others would have no quorum, and
// reports that at once. A leader that keeps running is part of the next quorum.
func TestHeirNeedsAQuorum(t *testing.T) {
	heavy := voters(1<<32, 1, 2, 3, 4)
	heavy.Groups, heavy.Weights = map[int64][]int64{1: {1, 2, 3, 4}}, map[int64]int64{1: 1, 2: 3, 3: 1, 4: 1}
	groups := voters(1<<32, 1, 2, 3, 4, 5)
	groups.Groups = map[int64][]int64{1: {1}, 2: {2}, 3: {3, 4, 5}}
	for _, tt := range []struct {
		name   string
		from   *quorum.Config
		joins  []int64 // besides 1 and 3
		leaves []LinkID
		heir   bool
	}{
		{"two of three are left", voters(1<<32, 1, 2, 3), nil, nil, true},
		{"one of three is left", voters(1<<32, 1, 2, 3), nil, []LinkID{1}, false},
		{"one of three is left, with servers that have no vote", voters(1<<32, 1, 2, 3), []int64{-5, 6}, []LinkID{1}, false},
		{"three of four are left, with half of the weight", heavy, []int64{4}, nil, false},
		{"one group of three is left", groups, nil, nil, false},
		{"two groups of three are left", groups, []int64{4}, nil, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for _, ends := range []bool{true, false} {
				b := reigning(t, tt.from, nil)
				for _, sid := range tt.joins {
					b.joins(max(sid, -sid), sid < 0)
				}
				for _, link := range tt.leaves {
					b.step(LinkDown{Link: link})
				}
				out := b.p.Step(b.now, HandOver{Ends: ends})
				if want := tt.heir || !ends; out.Kept == want || (b.p.lead == nil) != want {
					t.Errorf("ends %v: kept %v, leads %v, want an heir: %v", ends, out.Kept, b.p.lead != nil, want)
				}
			}
		})
	}
	// The quorum goes while the last writes are waited for.
	b := reigning(t, voters(1<<32, 1, 2, 3), nil)
	b.propose(1)
	b.step(HandOver{Ends: true})
	b.step(LinkDown{Link: 1})
	if out := b.p.Step(b.now, Received{Link: 3, Packets: []Packet{packet(proto.PacketAck, proto.NewZxid(1, 1))}}); !out.Kept || b.p.heir != nil {
		t.Errorf("kept %v, votes for %v", out.Kept, b.p.heir)
	}
}
