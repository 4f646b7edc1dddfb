// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"encoding/binary"
	"strings"
	"testing"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// threeAnd returns three voters and a line for server 4, at the given host or at its usual one.
func threeAnd(observer bool, host string) *quorum.Config {
	c, m := voters(0, 1, 2, 3), testMember(4, observer)
	if host != "" {
		m.Addrs[0].Host = host
	}
	c.Members = append(c.Members, m)
	return c
}

func TestSlipsInAnObserversLine(t *testing.T) {
	const taken, forgotten = "cannot have the id 4", "lacks :observer"
	three, meant := voters(0, 1, 2, 3), Options{MeantToObserve: true}
	for _, tt := range []struct {
		name        string
		opt         Options
		own, theirs *quorum.Config
		epoch       int64
		want        string
	}{
		{"trial", meant, threeAnd(true, "trial"), three, 0, ""},
		{"trial beside 3.4", meant, threeAnd(true, "trial"), nil, 0, ""},
		{"a voter's id", Options{}, threeAnd(true, "trial"), threeAnd(false, "zk4"), 0, taken},
		{"a voter's id, with reconfig", Options{Reconfig: true}, threeAnd(true, "trial"), threeAnd(false, "zk4").WithVersion(1 << 32), 0, taken},
		{"a voter's id, and no :observer", meant, threeAnd(false, "trial"), threeAnd(false, "zk4"), 0, taken},
		{"no :observer", meant, threeAnd(false, "trial"), three, 0, forgotten},
		{"no :observer beside 3.4", meant, threeAnd(false, "trial"), nil, 0, forgotten},
		{"new voter that starts first", Options{}, threeAnd(false, "zk4"), three, 0, ""},
		{"listed observer by another name", meant, threeAnd(true, "private"), threeAnd(true, "zk4"), 0, ""},
		{"emptied voter that becomes an observer", meant, threeAnd(true, "zk4"), threeAnd(false, "zk4"), 0, ""},
		{"the same with a wildcard", meant, threeAnd(true, "0.0.0.0"), threeAnd(false, "zk4"), 0, ""},
		{"voter with data that becomes an observer", meant, threeAnd(true, "private"), threeAnd(false, "zk4"), 1, ""},
		{"trial that is edited to vote", meant, threeAnd(false, "trial"), three, 1, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			b := newBench(t, tt.opt, State{Sid: 4, AcceptedEpoch: tt.epoch, CurrentEpoch: tt.epoch, Committed: tt.own})
			leads := proto.Notification{State: proto.Leading, Leader: 3, ElectionEpoch: 1, PeerEpoch: 1, Version: 2}
			err := b.p.Step(b.now, Notified{From: 3, Note: leads, Config: tt.theirs}).Stop
			if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
				t.Errorf("stopped with %v, want %q", err, tt.want)
			}
		})
	}
}

func TestUnlistedObserverBesideAReconfig(t *testing.T) {
	for _, tt := range []struct {
		name    string
		members *quorum.Config
		heir    uint64
		want    proto.PeerState
		adopts  bool
	}{
		{"a follower leaves", voters(0, 2, 3), 3, proto.Observing, false},
		{"the leader leaves", voters(0, 1, 2), 2, proto.Looking, false},
		{"a new member gets its id", threeAnd(false, "zk4"), 3, proto.Observing, false},
		{"it is made a voter", threeAnd(false, "trial"), 3, proto.Following, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			b := newBench(t, Options{}, State{Sid: 4, Committed: threeAnd(true, "trial")})
			b.elect(3, 0)
			b.step(LinkUp{Link: 7, Dialed: true})
			reconfig := withZxid(proto.PacketInformAndActivate, 1, 1, append(binary.BigEndian.AppendUint64(nil, tt.heir), "txn"...)...)
			reconfig.Config = tt.members.WithVersion(int64(reconfig.Zxid))
			for _, k := range []Packet{withZxid(proto.PacketLeaderInfo, 1, 0, 0, 1, 0, 0), packet(proto.PacketDiff, 0),
				withZxid(proto.PacketNewLeader, 1, 0), packet(proto.PacketUpToDate, -1), reconfig} {
				b.says(7, k)
			}
			if adopted := b.p.committedConfig.Version != 0; b.status.Role != tt.want || adopted != tt.adopts {
				t.Errorf("the role is %v, and the members are\n%v", b.status.Role, b.p.committedConfig)
			}
		})
	}
}

// Apache's server answers each message of a server that it does not list as a voter.
func TestObserverAndApacheDoNotAnswerEachOtherForEver(t *testing.T) {
	for name, isObserving := range map[string]bool{"it observes": true, "it looks, and the voters are in different rounds": false} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, Options{}, State{Sid: 4, Committed: threeAnd(true, "trial")})
			looks := func(from, round int64) {
				b.step(Notified{From: from, Note: proto.Notification{State: proto.Looking, Leader: from, ElectionEpoch: round, Version: 2}})
			}
			if isObserving {
				b.elect(3, 0)
			} else {
				looks(2, 5)
			}
			b.votes = nil
			looks(1, 2)
			if len(b.votes) > 0 {
				t.Errorf("the observer answers %+v", b.votes)
			}
		})
	}
}
