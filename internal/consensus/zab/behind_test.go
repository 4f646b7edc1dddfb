// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"strings"
	"testing"
	"time"

	"paddock/proto"
)

// What others said of a leader before the epoch of this server's last transaction may
// be old, and is no reason to stop. Where they stay with it, its history would replace
// what they have lost.
func TestLeaderOfAnEarlierEpoch(t *testing.T) {
	for _, lost := range []bool{false, true} {
		b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 4, CurrentEpoch: 4, LastZxid: proto.NewZxid(4, 4), Committed: threeVoters()})
		hear := func(epoch int64) (err error) {
			for id, state := range map[int64]proto.PeerState{2: proto.Following, 3: proto.Leading} {
				n := proto.Notification{State: state, Leader: 3, ElectionEpoch: 1, PeerEpoch: epoch, Version: 2}
				if out := b.p.Step(b.now, Notified{From: id, Note: n}); out.Stop != nil {
					return out.Stop
				} else if out.Dial != nil {
					b.dialed = out.Dial
				}
			}
			return nil
		}
		for range 2 {
			if err := hear(1); err != nil || b.dialed != nil {
				t.Fatalf("asks no more: %v, %+v", err, b.dialed)
			}
			b.now += 2 * time.Second
			b.step(Tick{})
		}
		if !lost {
			if err := hear(4); err != nil || b.dialed == nil {
				t.Errorf("does not follow: %v", err)
			}
		} else if err := hear(1); err == nil || !strings.Contains(err.Error(), "nothing was changed") {
			t.Errorf("follows: %v", err)
		}
	}
}

// Followers that are still brought up to date answer with the epoch before; what counts
// is the leader's own word.
func TestLeaderNamesItsEpoch(t *testing.T) {
	b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 4, CurrentEpoch: 4, LastZxid: proto.NewZxid(4, 4), Committed: voters(0, 1, 2, 3, 4, 5)})
	for _, id := range []int64{5, 4, 3, 2} {
		n := proto.Notification{State: proto.Following, Leader: 5, ElectionEpoch: 1, PeerEpoch: 3, Version: 2}
		if id == 5 {
			n.State, n.PeerEpoch = proto.Leading, 4
		}
		b.step(Notified{From: id, Note: n})
	}
	if b.dialed == nil {
		t.Errorf("does not follow: %+v", b.status)
	}
}
