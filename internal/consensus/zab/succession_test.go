// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"maps"
	"slices"
	"testing"
	"time"

	"paddock/internal/data/lineage"
	"paddock/proto"
)

func TestCallsToAFormerMemberEnd(t *testing.T) {
	const gone = 7
	note := ofLineage("y")
	note.Succession = &lineage.Succession{Members: []int64{1, 2, 3}, Gone: []int64{gone}, Replaces: []string{"x"}}
	note.Unfenced = map[int64]string{gone: "zk7:2888:3888"}
	b := newBench(t, Options{}, State{Sid: 1, AcceptedEpoch: 4, CurrentEpoch: 4, LastZxid: proto.NewZxid(4, 4), Lineage: note, Committed: threeVoters()})
	callsAt := func(now time.Duration) bool {
		b.now = now
		b.votes = nil
		b.step(Tick{})
		return slices.ContainsFunc(b.votes, func(v Vote) bool { return v.To == gone })
	}
	if !callsAt(fencingLimit - time.Minute) {
		t.Error("the calls have ended early")
	}
	if callsAt(fencingLimit) || callsAt(fencingLimit+time.Minute) {
		t.Error("the calls go on")
	}
	if left := b.p.descent.file.Unfenced; len(left) > 0 {
		t.Errorf("the next start would call %v", left)
	}
}

// The survivor that got the command may be lost next, so one that adopts its request must fence the others too.
func TestAdoptedRequestKeepsTheAddressesToFence(t *testing.T) {
	member := withCard(memberOfX, func(c *lineage.Card) { c.Members = []string{"server.2=h2:1:2", "server.4=h4:1:2"} })
	b := startServer(t, 1, member, 1, 2, 3).receives(2, survivorOfX)
	if got, want := b.p.descent.file.Unfenced, map[int64]string{4: "h4:1:2"}; !maps.Equal(got, want) {
		t.Errorf("the servers to fence are %v, want %v", got, want)
	}
}
