// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"testing"

	"paddock/proto"
)

// The learner's disk is ahead in both steps. The leader waits for its own before it counts itself.
func TestLeaderSavesItsEpochsBesideItsLearner(t *testing.T) {
	b := discovering(t, State{Committed: threeMembers(1 << 32)})
	b.manual = true
	b.step(LinkUp{Link: 1})
	for _, tt := range []struct {
		after string
		do    func()
		sent  []proto.PacketType
	}{
		{"FOLLOWERINFO", func() { b.says(1, info(1, 4)) }, []proto.PacketType{proto.PacketLeaderInfo}},
		{"ACKEPOCH", func() { b.says(1, ackEpoch(4, proto.NewZxid(4, 2))) }, nil},
		{"acceptedEpoch", func() { b.step(Saved{b.ops}) }, []proto.PacketType{proto.PacketDiff, proto.PacketNewLeader}},
		{"the ACK of NEWLEADER", func() { b.says(1, withZxid(proto.PacketAck, 5, 0)) }, nil},
		{"currentEpoch", func() { b.step(Saved{b.ops}) }, []proto.PacketType{proto.PacketUpToDate}},
	} {
		tt.do()
		var sent []proto.PacketType
		for _, k := range b.take(1) {
			sent = append(sent, k.Type)
		}
		if !slices.Equal(sent, tt.sent) {
			t.Errorf("after %s the leader sends %v, want %v", tt.after, sent, tt.sent)
		}
	}
}
