// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"testing"

	"paddock/proto"
)

// Apache's followers up to 3.8 leave if a proposal comes before NEWLEADER and its COMMIT after it
// (ZOOKEEPER-4394). Up to 3.7 they may acknowledge a proposal before NEWLEADER (ZOOKEEPER-4685).
// Each time that such a follower joins again, it logs the whole DIFF again.
func TestOlderApacheJoinsUnderLoad(t *testing.T) {
	b := reigning(t, threeMembers(1<<32), nil)
	b.propose(1, 2)
	b.acked(1, 2)
	b.propose(3)
	b.step(LinkUp{Link: 9})
	b.says(9, info(3, 1), ackEpoch(-1, proto.NewZxid(1, 1)))
	if got, want := b.types(9), "17@1:0 13@1:2 2@1:2 4@1:2 10@1:0 2@1:3"; got != want {
		t.Errorf("sent %s, want %s", got, want)
	}
	b.says(9, withZxid(proto.PacketAck, 1, 2), withZxid(proto.PacketAck, 1, 3))
	if got := b.types(9); got != "" || b.p.lastCommitted != proto.NewZxid(1, 2) {
		t.Errorf("early acknowledgements counted: sent %q, decided %s", got, short(b.p.lastCommitted))
	}
	b.says(9, withZxid(proto.PacketAck, 1, 0))
	b.acked(9, 3)
	if got, want := b.types(9), "12@4294967295:ffffffff 4@1:3"; got != want {
		t.Errorf("then %s, want %s", got, want)
	}
}
