// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"testing"
	"time"

	"paddock/proto"
)

// comes is a learner that has sent its id and last zxid, and has acknowledged
// nothing yet.
func (b *bench) comes(sid int64, observer bool, last proto.Zxid) {
	b.t.Helper()
	hello := info(sid, 0)
	if observer {
		hello.Type = proto.PacketObserverInfo
	}
	position := packet(proto.PacketAckEpoch, last)
	position.Data = make([]byte, 4)
	b.step(LinkUp{Link: LinkID(sid)})
	for _, k := range []Packet{hello, position} {
		b.step(Received{Link: LinkID(sid), Packets: []Packet{k}})
	}
}

// An observer is disconnected while as many learners as may are being brought up to date in
// the same way. Voters never are.
func TestSyncsAtOnce(t *testing.T) {
	members := voters(1<<32, 1, 2, 3)
	for sid := int64(4); sid <= 9; sid++ {
		members.Members = append(members.Members, testMember(sid, sid > 4))
	}
	b := reigning(t, members, nil)
	b.p.opt.SnapSyncs, b.p.opt.DiffSyncs = 2, 1
	const needsTree, has = proto.Zxid(-1), proto.Zxid(1 << 32)
	for _, tt := range []struct {
		sid  int64
		last proto.Zxid
		let  bool // it is disconnected
	}{
		{5, needsTree, false},
		{6, needsTree, false},
		{7, needsTree, true},
		{8, has, false},
		{9, has, true},
		{4, needsTree, false},
	} {
		b.comes(tt.sid, tt.sid > 4, tt.last)
		if got := slices.Contains(b.closed, LinkID(tt.sid)); got != tt.let {
			t.Errorf("server %d: disconnected is %v", tt.sid, got)
		}
	}
	for _, sid := range []LinkID{4, 5} {
		b.step(Received{Link: sid, Packets: []Packet{withZxid(proto.PacketAck, 1, 0)}})
	}
	b.closed = nil
	b.comes(7, true, needsTree)
	if len(b.closed) > 0 {
		t.Error("one is disconnected though another is done")
	}
}

// A leader whose voters have not come gives up when one of them looks for a leader
// again, if it has waited for as long as it is to.
func TestEpochWait(t *testing.T) {
	for _, tt := range []struct {
		name   string
		wait   time.Duration
		after  time.Duration
		from   int64
		gaveUp bool
	}{
		{"too early", 2 * time.Second, time.Second, 1, false},
		{"in time", 2 * time.Second, 3 * time.Second, 1, true},
		{"one without a vote", 2 * time.Second, 3 * time.Second, 4, false},
		{"off", 0, 9 * time.Second, 1, false},
	} {
		b := newBench(t, Options{EpochWait: tt.wait}, State{Sid: 2, Committed: threeAndAnObserver()})
		looks := proto.Notification{State: proto.Looking, Leader: 2, ElectionEpoch: 1, Version: 2}
		b.step(Notified{From: 1, Note: looks})
		b.pass(func() bool { return b.status.Role == proto.Leading })
		b.now += tt.after
		b.step(Notified{From: tt.from, Note: looks})
		if b.looks() != tt.gaveUp {
			t.Errorf("%s: %+v", tt.name, b.status)
		}
	}
}
