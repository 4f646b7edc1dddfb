// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"errors"
	"testing"
	"time"

	"paddock/proto"
)

// A leader that is not there yet is dialled again, for a while; one that has
// spoken is not, and neither is one that stays away.
func TestLeaderIsDialledAgain(t *testing.T) {
	_, members := mastered(t)
	b := newBench(t, Options{}, State{Sid: 1, Committed: members})
	b.elect(3, 0)
	gone := errors.New("closed")
	link, dials := LinkID(1), 0
	for ; b.status.Role == proto.Following; link++ {
		if b.dialed == nil {
			b.now = b.wake
			b.step(Tick{})
		}
		if b.dialed == nil || b.dialed.Leader != 3 {
			t.Fatalf("dialled %+v", b.dialed)
		}
		b.dialed = nil
		dials++
		b.step(LinkUp{Link: link, Dialed: true})
		b.step(LinkDown{Link: link, Err: gone})
	}
	if dials != int(redialFor/redialPause)+1 {
		t.Errorf("dialled %d times", dials)
	}
	b.elect(3, 0)
	b.step(LinkUp{Link: link, Dialed: true})
	b.step(Received{Link: link, Packets: []Packet{packet(proto.PacketLeaderInfo, epochZxid(1))}})
	b.step(LinkDown{Link: link, Err: gone})
	if b.status.Role != proto.Looking {
		t.Errorf("still %+v", b.status)
	}
}

// An Apache leader whose epoch is before the one that this server has accepted does not
// make room for it. It is asked again, but not as fast as the network can.
func TestALeaderThatIsOfNoUseIsNotAskedAllTheTime(t *testing.T) {
	b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 7, CurrentEpoch: 5, Committed: threeVoters()})
	asked := 0
	for link := LinkID(1); b.now < 20*time.Second && asked < 100; link++ {
		for id, state := range map[int64]proto.PeerState{2: proto.Following, 3: proto.Leading} {
			b.step(Notified{From: id, Note: proto.Notification{State: state, Leader: 3, ElectionEpoch: 1, PeerEpoch: 6, Version: 2}})
		}
		if b.dialed == nil {
			b.now = b.wake
			b.step(Tick{})
			continue
		}
		b.dialed = nil
		b.step(LinkUp{Link: link, Dialed: true})
		b.step(Received{Link: link, Packets: []Packet{packet(proto.PacketLeaderInfo, epochZxid(6))}})
		if b.status.Role != proto.Looking {
			t.Fatalf("follows into the past: %+v", b.status)
		}
		asked++
	}
	if asked < 20 || asked > 40 {
		t.Errorf("asked %d times in %s", asked, b.now)
	}
}
