// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"testing"
	"time"

	"paddock/internal/consensus/managed"
	"paddock/internal/consensus/quorum"
	"paddock/internal/data/lineage"
	"paddock/proto"
)

// Server 1 has joined a minority in epoch 5, and is about to save the lineage of its next leader.
func TestUnusedEpochOfAMinorityIsReverted(t *testing.T) {
	minority := ofLineage("m")
	minority.Origin = lineage.Origin{Kind: lineage.Minority, Zxid: epochZxid(5), At: lastOfX, Continues: "x"}
	for _, c := range []struct {
		name           string
		last           proto.Zxid
		current, epoch int64
		next           string
		reverts        bool
	}{
		{"it logged nothing in the minority", lastOfX, 5, 7, "x", true},
		{"it stays in the minority", lastOfX, 5, 7, "m", false},
		{"it logged a transaction there", proto.NewZxid(5, 1), 6, 7, "x", false},
		{"it already has the leader's epoch", lastOfX, 7, 7, "x", false},
		{"it never saved the minority's epoch", lastOfX, 4, 7, "x", false},
	} {
		b := newBench(t, Options{}, State{
			Sid: 1, AcceptedEpoch: 7, CurrentEpoch: c.current, LastZxid: c.last,
			Lineage: minority, Committed: threeVoters(),
		})
		b.p.descent.save(*ofLineage(c.next), c.epoch, nil)
		first := b.p.out.Disk[0].CurrentEpoch
		if (first != nil) != c.reverts || (c.reverts && (*first != 4 || b.p.currentEpoch != 4)) {
			t.Errorf("%s: currentEpoch is %d, and the disk operations are %+v", c.name, b.p.currentEpoch, b.p.out.Disk)
		}
	}
}

// Server 1 has last served with five voters, and now lists three.
func TestLastServedVotersAreSavedWithTheLineage(t *testing.T) {
	five, three := []int64{1, 2, 3, 4, 5}, []int64{1, 2, 3}
	recovered := lineage.Lineage{ID: "r", Origin: lineage.Origin{Kind: lineage.Recovered}}
	proposed := lineage.Lineage{ID: "m", Origin: lineage.Origin{Kind: lineage.Minority, Unserved: true},
		Succession: &lineage.Succession{Members: three}}
	ofOthers := proposed
	ofOthers.Succession = &lineage.Succession{Members: []int64{1, 2}}
	for _, c := range []struct {
		name      string
		own, next lineage.Lineage
		want      []int64
	}{
		{"a recovery starts", *ofLineage("x"), recovered, three},
		{"the recovered lineage is saved again", recovered, recovered, five},
		{"the minority is settled", proposed, *ofLineage("m"), three},
		{"the minority is still proposed", proposed, proposed, five},
		{"the minority had other voters", ofOthers, *ofLineage("m"), five},
		{"an ordinary lineage", *ofLineage("x"), *ofLineage("y"), five},
	} {
		c.own.LastServed = five
		b := newBench(t, Options{Heartbeat: time.Second}, State{
			Sid: 1, AcceptedEpoch: 4, CurrentEpoch: 4, LastZxid: lastOfX, Lineage: &c.own, Committed: threeVoters(),
		})
		b.p.descent.save(c.next, 5, nil)
		ops := b.p.out.Disk
		if len(ops) != 1 || ops[0].Lineage.ID != c.next.ID || !slices.Equal(ops[0].Lineage.LastServed, c.want) {
			t.Errorf("%s: the disk operations are %+v, and the file is %+v", c.name, ops, b.p.descent.file)
		}
	}
}

func TestManagedLeaderNamesWhoBlocksAReconfig(t *testing.T) {
	for _, c := range []struct {
		name                   string
		third                  *managed.BootstrapStatus
		unguarded              []int64
		fixed, wantedUnguarded int64
	}{
		{name: "nobody", third: &managed.BootstrapStatus{}},
		{name: "an unmanaged voter", fixed: 3},
		{name: "a follower without the guard",
			third: &managed.BootstrapStatus{}, unguarded: []int64{1}, wantedUnguarded: 1},
		{name: "the leader too", third: &managed.BootstrapStatus{}, unguarded: []int64{1, 2}, wantedUnguarded: 2},
	} {
		b := reigning(t, threeMembers(1<<32), nil)
		b.p.initManaged(State{Managed: &Managed{
			DesiredMembers:   quorum.DesiredMembers{Self: 2, List: threeMembers(0)},
			NoDowngradeGuard: slices.Contains(c.unguarded, 2),
		}})
		follows := proto.Notification{State: proto.Following, Leader: 2, ElectionEpoch: 1, Version: 2}
		first := &managed.BootstrapStatus{NoDowngradeGuard: slices.Contains(c.unguarded, 1)}
		b.step(Notified{From: 1, Note: follows, Extra: &Extra{Bootstrap: first}})
		b.step(Notified{From: 3, Note: follows, Extra: &Extra{Bootstrap: c.third}})
		var s LineageStatus
		b.p.managed.describe(&s)
		if s.Fixed != c.fixed || s.NoDowngradeGuard != c.wantedUnguarded {
			t.Errorf("%s: Fixed is %d, and NoDowngradeGuard is %d", c.name, s.Fixed, s.NoDowngradeGuard)
		}
	}
}

// Server 1 has been elected by another stale server when the vote of the survivor 3 arrives.
func TestElectedLeaderResignsForASurvivor(t *testing.T) {
	survivor := memberOfX
	survivor.ID, survivor.Zxid, survivor.CurrentEpoch = "m", proto.NewZxid(5, 1), 5
	survivor.Origin = lineage.Origin{Kind: lineage.Minority, Zxid: epochZxid(5), At: lastOfX - 1, Continues: "x"}
	got := startServer(t, 1, memberOfX, 1, 2, 3).electedBy2().receives(3, survivor)
	if !got.looks() {
		t.Errorf("got %q, want a new election", got.state())
	}
}
