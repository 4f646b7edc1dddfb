// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"testing"
	"time"

	"paddock/proto"
)

// A learner may be sent a tree for longer than initLimit, if it takes it. Once it does
// not any more it has that long to have it on its disk.
func TestALargeTreeTakesLongerThanTheInitLimit(t *testing.T) {
	b := leading(t)
	b.step(LinkUp{Link: 9})
	b.step(Received{Link: 9, Packets: []Packet{info(4, 1)}})
	b.step(Received{Link: 9, Packets: []Packet{withZxid(proto.PacketAckEpoch, 0, 0, 0xff, 0xff, 0xff, 0xff)}})
	others := func() {
		for _, id := range []LinkID{1, 2} {
			for _, k := range b.take(id) {
				if k.Type == proto.PacketPing {
					b.step(Received{Link: id, Packets: []Packet{k}})
				}
			}
		}
	}
	limit := b.p.opt.init()
	for end := b.now + 3*limit; b.now < end; b.now += b.p.opt.Tick / 2 {
		b.step(Takes{Link: 9})
		others()
	}
	if slices.Contains(b.closed, 9) {
		t.Fatal("closed while it took what it was sent")
	}
	for end := b.now + limit + time.Second; b.now < end; b.now += b.p.opt.Tick / 2 {
		b.step(Tick{})
		others()
	}
	if !slices.Contains(b.closed, 9) || b.status.Role != proto.Leading {
		t.Errorf("closed: %v, %+v", b.closed, b.status)
	}
}

// A learner's disk may take longer than initLimit for a tree: the learner says that it
// follows, and is waited for as long as it does.
func TestADiskTakesLongerThanTheInitLimit(t *testing.T) {
	b := following(t)
	b.hear(packet(proto.PacketSnap, 0))
	b.manual = true
	b.hear(withZxid(proto.PacketNewLeader, 1, 0))
	said := 0
	for end := b.now + b.p.opt.init(); b.now < end; b.now += b.p.opt.Tick / 2 {
		for _, v := range b.p.Step(b.now, Tick{}).Votes {
			if v.To == b.p.learn.server && v.Note.State == proto.Following {
				said++
			}
		}
	}
	if said < 2 {
		t.Errorf("said %d times in an initLimit that its disk is at it", said)
	}

	b = discovering(t, State{Committed: threeAndAnObserver()})
	b.step(LinkUp{Link: 1})
	b.says(1, info(1, 4), ackEpoch(4, proto.NewZxid(3, 1)))
	for range 60 {
		b.now += time.Second / 2
		b.step(Notified{From: 1, Note: proto.Notification{State: proto.Following, Leader: b.p.sid}})
	}
	if b.looks() || slices.Contains(b.closed, 1) {
		t.Errorf("closed: %v, %+v", b.closed, b.status)
	}
	if b.pass(b.looks) > b.p.opt.init() {
		t.Error("waits for a silent server")
	}
}
