// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"testing"
	"time"

	"paddock/proto"
)

// With the third voter down, an earlier paddock must be let go. It cannot elect another alone.
func TestRestoreBesideOneEarlierPaddock(t *testing.T) {
	c := newPair(t)
	epoch := c.status[2].Epoch
	if out := c.peers[2].Step(c.now, Replace{}); out.Restore != nil {
		t.Fatal("it restores while the third voter may be starting")
	}
	c.peers[2].Step(c.now, Reachable{Sid: 3})
	out := c.peers[2].Step(c.now, Replace{})
	if out.Restore == nil || len(out.Close) > 0 {
		t.Fatalf("%+v", out)
	}
	c.status[2] = *out.Became
	c.put(2, Restored{Zxid: out.Restore.Zxid})
	began := c.now
	c.run(time.Minute)
	if s := c.status[1]; s.Leader != 2 || s.Epoch <= epoch || s.SyncVia != "SNAP" || c.now-began > time.Second {
		t.Errorf("after %s: %+v", c.now-began, s)
	}
}

// One earlier paddock is let go. The other waits for as long as it answers, and InitLimit allows.
func TestRestoreBesideTwoEarlierPaddocks(t *testing.T) {
	for _, tt := range []struct {
		alive []LinkID
		want  time.Duration
	}{{[]LinkID{3}, 10 * time.Second}, {nil, 5 * time.Second}} {
		b := reigning(t, threeMembers(1<<32), nil)
		b.step(Replace{})
		b.pass(func() bool { return len(b.closed) > 0 })
		if !slices.Equal(b.closed, []LinkID{1}) || b.status.Role != proto.Leading {
			t.Fatalf("it has closed %v, and is %+v", b.closed, b.status)
		}
		if took := b.pass(b.looks, tt.alive...); took.Round(time.Second) != tt.want {
			t.Errorf("with answers on %v it looks after %s, want %s", tt.alive, took, tt.want)
		}
		if b.pass(func() bool { return len(b.closed) == 2 }) > 0 {
			t.Errorf("it keeps a link: %v", b.closed)
		}
	}
}

// Voter 4 has missed the old epoch, so its vote may name an earlier one. Two voters that are let go
// would find no quorum that names the leader.
func TestRestoreDoesNotCountOnALateVoter(t *testing.T) {
	b := reigning(t, voters(1<<32, 1, 2, 3, 4, 5), nil)
	b.joins(5, false)
	for _, id := range []int64{4, 5} {
		b.step(Notified{From: id, Note: proto.Notification{State: proto.Following, Leader: 2, ElectionEpoch: 1, Version: 2}})
	}
	b.step(Replace{})
	b.pass(func() bool { return len(b.closed) > 0 })
	b.step(LinkUp{Link: 4})
	b.says(4, info(4, 0))
	b.idle(time.Second)
	if len(b.closed) != 1 || b.status.Role != proto.Leading {
		t.Errorf("it has closed %v, and is %+v", b.closed, b.status)
	}
}
