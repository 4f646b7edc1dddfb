// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"time"

	"paddock/internal/consensus/descent"
	"paddock/internal/consensus/quorum"
	"paddock/internal/data/lineage"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// In the examples, the servers 1, 2 and 3 of the lineage x are the survivors, and the servers 4 and 5 are gone.
var (
	lastOfX     = proto.NewZxid(4, 4)
	memberOfX   = lineage.Card{Lineage: *ofLineage("x"), Zxid: lastOfX, CurrentEpoch: 4, Compares: true}
	survivorOfX = withCard(memberOfX, func(c *lineage.Card) { c.Lineage = c.Request([]int64{1, 2, 3}, []int64{4, 5}) })
	successor   = withCard(survivorOfX, func(c *lineage.Card) {
		c.Lineage = c.Successor(lineage.Recovered, c.Requested, 261)
		c.ID, c.Settled, c.Origin.Unserved = "s", true, false
		c.Zxid, c.CurrentEpoch = epochZxid(261), 261
	})
)

func withCard(c lineage.Card, change func(*lineage.Card)) lineage.Card {
	change(&c)
	return c
}

// recoveryBench drives one server through a part of a recovery. A tick is one second.
type recoveryBench struct{ *bench }

func startServer(t *testing.T, sid int64, c lineage.Card, list ...int64) recoveryBench {
	return recoveryBench{newBench(t, Options{MinNotify: 200 * ms, MaxNotify: time.Minute, Reconfig: true}, State{
		Sid: sid, AcceptedEpoch: c.CurrentEpoch, CurrentEpoch: c.CurrentEpoch, LastZxid: c.Zxid,
		Lineage: &c.Lineage, Committed: voters(0, list...),
	})}
}

func (b recoveryBench) after(d time.Duration) recoveryBench {
	b.idle(d)
	return b
}

// voteOf returns the first vote of a server with that card and membership.
func voteOf(from int64, c lineage.Card, members *quorum.Config) Notified {
	return Notified{From: from, Config: members, Extra: &Extra{Card: &c}, Note: proto.Notification{
		State: proto.Looking, Leader: from, Zxid: c.Zxid, ElectionEpoch: 1, PeerEpoch: c.CurrentEpoch, Version: 2,
	}}
}

func (b recoveryBench) receives(from int64, c lineage.Card) recoveryBench {
	return b.gets(voteOf(from, c, b.p.committedConfig))
}

func (b recoveryBench) gets(ev Event) recoveryBench {
	b.step(ev)
	return b
}

// followsServer2 synchronizes with a serving leader of the lineage x.
func (b recoveryBench) followsServer2() recoveryBench {
	b.elect(2, 5)
	b.step(LinkUp{Link: 1, Dialed: true})
	b.says(1, packet(proto.PacketLeaderInfo, epochZxid(5)), lineagePacket(memberOfX.Lineage),
		packet(proto.PacketDiff, lastOfX), packet(proto.PacketNewLeader, epochZxid(5)),
		packet(proto.PacketUpToDate, -1))
	return b
}

// electedBy2 makes server 2 vote for this server, and connect to it.
func (b recoveryBench) electedBy2() recoveryBench {
	ev := voteOf(2, memberOfX, b.p.committedConfig)
	ev.Note.Leader = b.p.sid
	b.gets(ev).after(300 * ms).step(LinkUp{Link: 2})
	b.says(2, info(2, 4))
	return b
}

// state describes the server's part in the recovery, and in the election.
func (b recoveryBench) state() string {
	l := b.p.descent.file
	recovery := "lineage " + l.ID
	switch {
	case l.ReplacedBy != nil:
		recovery = "fenced"
	case l.Requested != nil:
		recovery = "requested"
	case l.Origin.Kind == lineage.Recovered:
		recovery = fmt.Sprint("replaces ", l.Replaced())
	case l.ID == "":
		recovery = "no lineage"
	}
	switch {
	case b.p.lead != nil && b.p.lead.phase < epochChosen:
		return recovery + ", delays its epoch"
	case b.p.lead != nil:
		return fmt.Sprint(recovery, ", leads epoch ", b.p.lead.newEpoch)
	case b.p.learn != nil:
		return fmt.Sprint(recovery, ", follows ", b.p.learn.leader)
	case b.p.election.initialVote.zxid == untrusted:
		return recovery + ", abstains"
	case b.p.election.initialVote.leader == noCandidate:
		return fmt.Sprint(recovery, ", votes only for ", b.p.election.initialVote.zxid)
	}
	return recovery + ", is a candidate"
}

func (b recoveryBench) version() string { return fmt.Sprint("version ", b.p.committedConfig.Version) }

// contacts counts the votes for server 4 in the next two ticks.
func (b recoveryBench) contacts() string {
	b.votes = nil
	b.idle(2 * time.Second)
	asks := slices.DeleteFunc(b.votes, func(v Vote) bool { return v.To != 4 || !v.Extra.NeedsResponse })
	return fmt.Sprint(len(asks), " votes")
}

// sessionsAfter restarts a recovered server that has logged transactions of these types since the recovery.
func sessionsAfter(t *testing.T, types ...proto.OpCode) string {
	st := State{Sid: 1, AcceptedEpoch: 261, CurrentEpoch: 261, LastZxid: lastOfX, Committed: voters(0, 1)}
	st.Lineage = new(successor.Lineage)
	st.Tail = []Entry{{Zxid: lastOfX}}
	for i, op := range types {
		st.LastZxid = proto.NewZxid(261, uint32(i+1))
		header := binary.BigEndian.AppendUint32(make([]byte, lineage.HeaderBytes-4), uint32(op))
		st.Tail = append(st.Tail, Entry{Zxid: st.LastZxid, Data: header})
	}
	return recoveryBench{newBench(t, Options{}, st)}.after(time.Second).sessions()
}

func (b recoveryBench) sessions() string {
	if b.status.Stage != Broadcast {
		return "does not serve"
	}
	return fmt.Sprint("closes sessions: ", b.status.EndsSessions)
}

// TestRecoveryTable has examples for each row of the table on the type succession.
func TestRecoveryTable(t *testing.T) {
	var (
		newer      = withCard(survivorOfX, func(c *lineage.Card) { c.Zxid++ })
		aheadOfX   = withCard(memberOfX, func(c *lineage.Card) { c.Zxid++ })
		ofY        = withCard(memberOfX, func(c *lineage.Card) { c.ID = "y" })
		fenced     = withCard(memberOfX, func(c *lineage.Card) { c.ReplacedBy = &lineage.Replacement{ID: "s"} })
		serving    = withCard(successor, func(c *lineage.Card) { c.Serving = true })
		contacting = withCard(successor, func(c *lineage.Card) { c.Unfenced = map[int64]string{4: "h4:1:2"} })
		unverified = voteOf(3, withCard(newer, func(c *lineage.Card) { c.Doubted = true }), voters(0, 1, 2, 3))
	)
	unverified.Extra.Descent = &descent.Response{To: "0x400000004 []", Relation: lineage.Unproven}
	member := func(sid int64, list ...int64) recoveryBench { return startServer(t, sid, memberOfX, list...) }
	survivor := func(list ...int64) recoveryBench { return startServer(t, 1, survivorOfX, list...) }
	empty := func() recoveryBench { return startServer(t, 1, lineage.Card{}, 1, 2, 3) }
	fromSuccessor := func(c lineage.Card, list ...int64) Notified { return voteOf(2, c, voters(0, list...)) }

	type example struct{ name, got, want string }
	rows := []struct {
		name     string
		examples []example
	}{
		{"adopt the request", []example{
			{"a survivor", member(1, 1, 2, 3).receives(2, survivorOfX).state(), "requested, abstains"},
			{"its list has a gone voter",
				member(1, 1, 2, 3, 4).receives(2, survivorOfX).state(), "lineage x, is a candidate"},
			{"another lineage",
				startServer(t, 1, ofY, 1, 2, 3).receives(2, survivorOfX).state(), "lineage y, is a candidate"},
			{"it is serving",
				member(1, 1, 2, 3).followsServer2().receives(3, survivorOfX).state(), "lineage x, follows 2"},
		}},
		{"gone voter is listed again", []example{
			{"server 4", survivor(1, 2, 3, 4).after(time.Second).state(), "lineage x, is a candidate"},
		}},
		{"old ensemble has a leader", []example{
			{"server 2", survivor(1, 2, 3).followsServer2().state(), "lineage x, follows 2"},
		}},
		{"old membership", []example{
			{"it has a gone voter",
				survivor(1, 2, 3).gets(voteOf(2, memberOfX, voters(7, 1, 2, 4))).version(), "version 0"},
			{"it has none", survivor(1, 2, 3).gets(voteOf(2, memberOfX, voters(7, 1, 2))).version(), "version 7"},
		}},
		{"gone servers need time", []example{
			{"the only survivor", survivor(1).after(1400 * ms).state(), "requested, abstains"},
		}},
		{"gone server responds", []example{
			{"with its data",
				survivor(1).after(time.Second).receives(4, memberOfX).after(1400 * ms).state(), "requested, abstains"},
			{"and stops again",
				survivor(1).after(time.Second).receives(4, memberOfX).after(2 * time.Second).state(),
				"replaces [x], leads epoch 261"},
			{"it is wiped",
				survivor(1).after(time.Second).receives(4, lineage.Card{}).after(time.Second).state(),
				"replaces [x], leads epoch 261"},
		}},
		{"survivor is missing", []example{
			{"server 3", survivor(1, 2, 3).receives(2, survivorOfX).after(time.Hour).state(), "requested, abstains"},
		}},
		{"survivor cannot be verified", []example{
			{"server 3",
				survivor(1, 2, 3).receives(2, survivorOfX).gets(unverified).after(time.Hour).state(),
				"requested, abstains"},
		}},
		{"newest data wins", []example{
			{"another has it",
				survivor(1, 2, 3).receives(2, survivorOfX).receives(3, newer).after(2 * time.Second).state(),
				"requested, votes only for 0x400000005"},
			{"all have it",
				survivor(1, 2, 3).receives(2, survivorOfX).receives(3, survivorOfX).after(2 * time.Second).state(),
				"requested, is a candidate"},
		}},
		{"server without a settled ID", []example{
			{"a voter is missing", empty().receives(2, survivorOfX).state(), "no lineage, abstains"},
			{"all have responded",
				empty().receives(2, survivorOfX).receives(3, newer).state(), "no lineage, votes only for 0x400000005"},
		}},
		{"start the successor", []example{
			{"after epoch 4", survivor(1).after(2 * time.Second).state(), "replaces [x], leads epoch 261"},
		}},
		{"close old sessions", []example{
			{"the first leader", survivor(1).after(2 * time.Second).sessions(), "closes sessions: true"},
			{"it has failed at once", sessionsAfter(t), "closes sessions: true"},
			{"it has closed some",
				sessionsAfter(t, proto.OpCloseSession, proto.OpCloseSession), "closes sessions: true"},
			{"it has written", sessionsAfter(t, proto.OpCloseSession, proto.OpCreateSession), "closes sessions: false"},
		}},
		{"contact former members", []example{
			{"no response", startServer(t, 1, contacting, 1).contacts(), "4 votes"},
			{"it is not fenced yet", startServer(t, 1, contacting, 1).receives(4, memberOfX).contacts(), "4 votes"},
			{"it is fenced", startServer(t, 1, contacting, 1).receives(4, fenced).contacts(), "0 votes"},
			{"it runs Apache", startServer(t, 1, contacting, 1).gets(Notified{From: 4}).contacts(), "0 votes"},
		}},
		{"late survivor", []example{
			{"without later writes", member(1, 1, 2, 3).receives(2, serving).state(), "lineage x, is a candidate"},
		}},
		{"successor is not serving", []example{
			{"this server is",
				member(4, 2, 4, 5).followsServer2().gets(voteOf(1, successor, voters(0, 1))).state(),
				"lineage x, follows 2"},
			{"it lists a gone voter", member(4, 2, 4, 5).gets(fromSuccessor(successor, 2, 4, 5)).state(),
				"lineage x, is a candidate"},
		}},
		{"fence", []example{
			{"a gone server", member(4, 2, 4, 5).gets(fromSuccessor(successor, 1, 2, 3)).state(), "fenced, abstains"},
			{"both are serving",
				member(4, 2, 4, 5).followsServer2().gets(voteOf(1, serving, voters(0, 1))).state(), "fenced, abstains"},
			{"a survivor with later writes",
				startServer(t, 1, aheadOfX, 1, 2, 3).receives(2, serving).state(),
				"fenced, abstains"},
		}},
		{"listen at startup", []example{
			{"server 3 is unresponsive", member(1, 1, 2, 3).electedBy2().state(), "lineage x, delays its epoch"},
			{"after a second", member(1, 1, 2, 3).electedBy2().after(700 * ms).state(), "lineage x, leads epoch 5"},
		}},
	}
	var names []string
	for _, row := range rows {
		names = append(names, row.name)
		t.Run(row.name, func(t *testing.T) {
			for _, e := range row.examples {
				if e.got != e.want {
					t.Errorf("%s: got %q, want %q", e.name, e.got, e.want)
				}
			}
		})
	}
	testutil.CheckTableRows(t, "succession.go", names)
}
