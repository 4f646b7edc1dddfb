// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"strings"
	"testing"

	"paddock/proto"
)

// heirLags returns a leader whose chosen heir, server 3, has responded to its pings, but has not logged 1:1.
func heirLags(t *testing.T) *bench {
	t.Helper()
	b := served(t)
	b.propose(1)
	b.acked(1, 1)
	b.step(HandOverTo{Sid: 3})
	for _, link := range []LinkID{1, 3} {
		for _, k := range b.take(link) {
			if k.Type == proto.PacketPing {
				b.says(link, pong(0))
			}
		}
	}
	return b
}

func TestLaggingHeirIsRefused(t *testing.T) {
	b := heirLags(t)
	b.propose(2)
	if b.p.last != proto.NewZxid(1, 2) {
		t.Errorf("writes are paused at %s", short(b.p.last))
	}
	out := b.p.Step(b.now+b.p.opt.Tick, Tick{})
	if err := out.NotHanded; err == nil || !strings.Contains(err.Error(), "behind the leader") || b.p.lead == nil {
		t.Errorf("refusal %v; still leads: %t", err, b.p.lead != nil)
	}
}

func TestHeirThatCatchesUpIsAccepted(t *testing.T) {
	b := heirLags(t)
	b.votes = nil
	b.acked(3, 1)
	if !b.looks() || len(b.votes) == 0 || b.votes[0].Note.Leader != 3 {
		t.Errorf("votes %+v, %+v", b.votes, b.status)
	}
}
