// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"strings"
	"testing"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// Votes that cannot count as they are meant are warned of once for each server, in any
// role; a membership that is about to be replaced is none.
func TestVotesThatDoNotCountAreNamed(t *testing.T) {
	same, fewer := voters(0, 1, 2, 3), voters(0, 1, 3)
	newer := voters(1<<32, 1, 3)
	looks := proto.Notification{State: proto.Looking, Leader: 3, ElectionEpoch: 1, Version: 2}
	leads := proto.Notification{State: proto.Leading, Leader: 2, ElectionEpoch: 1, Version: 2}
	for _, tt := range []struct {
		name     string
		reconfig bool
		from     int64
		note     proto.Notification
		there    *quorum.Config
		want     string // in the only warning; "" for none
	}{
		{"the same members", false, 3, looks, same, ""},
		{"no list, as before 3.5", false, 3, looks, nil, ""},
		{"one is missing", false, 3, looks, fewer, "server 3 is configured with different members"},
		{"one is missing, and may be added", true, 3, looks, fewer, "server 3 is configured with different members"},
		{"a later list, which is taken", true, 3, looks, newer, ""},
		{"a later list, which is not taken", false, 3, looks, newer, "server 3 is configured with different members"},
		{"it leads under another id", false, 3, leads, same, "the address of server 3 is in use by server 2"},
		{"it leads", false, 2, leads, same, ""},
	} {
		p := New(Options{Reconfig: tt.reconfig, InitLimit: 10, SyncLimit: 5}, State{Sid: 1, Committed: same})
		p.Step(0, Tick{})
		if tt.there != nil {
			tt.note.Config = tt.there.String()
		}
		var said []string
		for range 3 {
			for _, l := range p.Step(0, Notified{From: tt.from, Note: tt.note, Config: tt.there}).Log {
				if l.Warn {
					said = append(said, fmt.Sprint(l.Text, l.Args))
				}
			}
		}
		if len(said) > 1 || (len(said) == 1) != (tt.want != "") || !strings.Contains(strings.Join(said, ""), tt.want) {
			t.Errorf("%s: %q, want %q", tt.name, said, tt.want)
		}
	}
}

// The first membership that a leader gives to all names it as others know it, and it
// leads on.
func TestLeaderIsNamedAsOthersKnowIt(t *testing.T) {
	members := voters(0, 1, 2, 3)
	own := members.Members[1]
	own.Addrs = []quorum.Addr{{Host: "0.0.0.0", QuorumPort: own.Addrs[0].QuorumPort, ElectionPort: own.Addrs[0].ElectionPort}}
	b := newBench(t, Options{Reconfig: true}, State{Sid: 2, Committed: members.With(own)})
	for _, id := range []int64{1, 3} {
		b.step(Notified{From: id, Note: proto.Notification{State: proto.Looking, Leader: 2, ElectionEpoch: 1, Version: 2}, Config: members})
	}
	b.step(LinkUp{Link: 1})
	for _, k := range []Packet{info(1, 0), ackEpoch(0, 0), withZxid(proto.PacketAck, 1, 0)} {
		b.says(1, k)
	}
	b.now += 2 * b.p.opt.Tick
	b.step(Tick{})
	if want := members.WithVersion(1 << 32).String(); b.p.committedConfig.String() != want || b.looks() {
		t.Errorf("%+v with\n%s\nwant\n%s", b.status, b.p.committedConfig, want)
	}
}
