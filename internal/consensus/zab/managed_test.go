// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"testing"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

func newManaged(t *testing.T, found bool) *bench {
	list := threeMembers(0)
	return newBench(t, Options{}, State{Sid: 3, Committed: list, Managed: &Managed{Wish: quorum.Wish{Self: 3, List: list}, Found: found}})
}

func (b *bench) pleads(from int64, plea Plea) {
	b.step(Notified{From: from, Note: proto.Notification{State: proto.Looking, Leader: from, Zxid: plea.Zxid, PeerEpoch: plea.Epoch,
		ElectionEpoch: 2, Version: 2}, Extra: &Extra{Plea: &plea}})
}

func TestWhenAServerWithoutDataVotes(t *testing.T) {
	const never = -1
	empty, served := Plea{Zxid: untrusted}, Plea{Epoch: 4, Zxid: 4<<32 | 7}
	survivor := Plea{Epoch: 4, Zxid: 4<<32 | 5, Survivor: true}
	for name, c := range map[string]struct {
		others       []Plea
		stale, later bool
		votesFor     int64
	}{
		"all are empty":              {others: []Plea{empty, empty}, votesFor: 3},
		"one is silent":              {others: []Plea{empty}, votesFor: never},
		"messages of an earlier day": {others: []Plea{empty, empty}, stale: true, votesFor: never},
		"a later installation":       {others: []Plea{empty, empty}, later: true, votesFor: never},
		"another has the record":     {others: []Plea{empty, {Zxid: untrusted, Founded: true}}, votesFor: never},
		"one has data":               {others: []Plea{served, empty}, votesFor: never},
		"a backup":                   {others: []Plea{{Zxid: 9, Seed: true}, empty}, later: true, votesFor: 1},
		"a backup beside data":       {others: []Plea{{Zxid: 9, Seed: true}, served}, votesFor: never},
		"a backup in a recovery":     {others: []Plea{{Zxid: 9 << 32, Epoch: 9, Seed: true, Survivor: true}, served}, votesFor: never},
		"a survivor beside a backup": {others: []Plea{{Zxid: 9 << 32, Epoch: 9, Seed: true}, survivor}, votesFor: never},
		"a survivor":                 {others: []Plea{survivor, empty}, votesFor: 1},
		"a survivor beside silence":  {others: []Plea{survivor}, votesFor: never},
		"a survivor that is behind":  {others: []Plea{survivor, served}, votesFor: 2},
	} {
		b := newManaged(t, !c.later)
		for range 2 {
			for i, plea := range c.others {
				if !c.stale {
					plea.Answers = b.p.managed.asks
				}
				b.pleads(int64(i+1), plea)
			}
		}
		got := int64(never)
		if v, ok := b.p.election.cast[3]; ok {
			got = v.leader
		} else if !b.looks() {
			got = b.status.Leader
		}
		if got != c.votesFor {
			t.Errorf("%s: it votes for %d, want %d", name, got, c.votesFor)
		}
	}
}

// A leader with a fixed list gives it a version too. Its own line may have a wildcard.
func TestManagedServerTakesOnlyReconfigs(t *testing.T) {
	b := newManaged(t, true)
	for _, c := range []struct{ told, want int64 }{{5 << 32, 0}, {5<<32 | 1, 5<<32 | 1}} {
		b.step(Notified{From: 1, Note: proto.Notification{State: proto.Leading, Leader: 1}, Config: threeMembers(c.told)})
		if got := b.p.committed.Version; got != c.want {
			t.Errorf("told of version %x, it has %x", c.told, got)
		}
	}
}

func TestLeaderSteersOnlyAmongManagedVoters(t *testing.T) {
	b := reigning(t, threeMembers(1<<32), nil)
	b.p.committed = threeMembers(0)
	b.p.manage(Managed{Wish: quorum.Wish{Self: 2, List: threeMembers(0)}})
	steers := func() bool {
		b.now += time.Second
		return b.p.Step(b.now, Tick{}).Steer != nil
	}
	same := Plea{Roles: threeMembers(0).Roles()}
	if b.pleads(1, same); steers() {
		t.Error("it proposes a reconfig beside a voter that may not know them")
	}
	if b.pleads(3, same); !steers() {
		t.Error("it does not give the membership a version")
	}
}

func TestNewerDataOutsideTheList(t *testing.T) {
	b := newBench(t, Options{}, State{Sid: 1, Committed: voters(1<<32|1, 1, 2, 3, 4, 5), LastZxid: 4<<32 | 5, CurrentEpoch: 4, AcceptedEpoch: 4,
		Managed: &Managed{Wish: quorum.Wish{Self: 1, List: voters(0, 1)}}})
	b.pleads(4, Plea{Epoch: 4, Zxid: 4<<32 | 5})
	if got := b.p.leftOut(); got != 0 {
		t.Errorf("server %d has nothing newer", got)
	}
	b.step(Reachable{Sid: 4})
	if b.pleads(5, Plea{Epoch: 4, Zxid: 4<<32 | 6}); b.p.leftOut() != 5 {
		t.Error("it passes over server 5")
	}
	if b.step(Reachable{Sid: 5}); b.p.leftOut() != 0 {
		t.Error("server 5 has stopped, and still counts")
	}
}

func TestManagedServerFollowsAFixedList(t *testing.T) {
	b := newManaged(t, true)
	b.p.committed = threeMembers(5<<32 | 1)
	for list, want := range map[*quorum.Config]int64{threeMembers(0): 0, voters(0, 1, 2, 3, 4): 5<<32 | 1} {
		b.step(Notified{From: 1, Note: proto.Notification{State: proto.Leading, Leader: 1}, Config: list})
		if got := b.p.versionFor(1); got != want {
			t.Errorf("it tells a leader with %s of version %x", list.Roles(), got)
		}
	}
}

// The servers that a recovery gave up have returned, and elected before they heard the survivor.
func TestLeaderYieldsToARecovery(t *testing.T) {
	b := reigning(t, threeMembers(1<<32), nil)
	b.p.manage(Managed{Wish: quorum.Wish{Self: 2, List: threeMembers(0)}})
	b.step(Notified{From: 1, Note: proto.Notification{State: proto.Leading, Leader: 1}, Config: voters(2<<32|1, 1)})
	if b.p.lead != nil || b.p.committed.IsVoter(2) {
		t.Errorf("it is %v, with the members %s", b.p.role, b.p.committed.Roles())
	}
}

func TestReturnedServersHaveNoWishOfTheirOwn(t *testing.T) {
	list := threeMembers(0)
	for _, pending := range []bool{false, true} {
		b := reigning(t, threeMembers(1<<32), nil)
		b.p.committed = voters(1<<32|1, 1, 2, 3, 4)
		b.p.manage(Managed{Wish: quorum.Wish{Self: 2, List: list, Returned: true}})
		for _, id := range []int64{1, 3} {
			b.pleads(id, Plea{Roles: list.Roles(), Pending: pending, Returned: !pending})
		}
		b.now += time.Second
		if steers := b.p.Step(b.now, Tick{}).Steer != nil; steers != pending {
			t.Errorf("the others' wish is pending: %v; it steers: %v", pending, steers)
		}
	}
}

// The leader was down while the ensemble shrank, and until all lists were those of before.
func TestLeaderJoinsTheWishOfAQuorum(t *testing.T) {
	const version = 1<<32 | 2
	list := voters(0, 1, 2)
	for name, c := range map[string]struct {
		pending map[int64]int64 // by server, the version that it has
		steers  bool
	}{
		"a quorum":                   {map[int64]int64{1: version, 3: version}, true},
		"one that lost its volume":   {map[int64]int64{1: version}, false},
		"before the last removal":    {map[int64]int64{1: version - 1, 3: version - 1}, false},
		"one of them before it, too": {map[int64]int64{1: version, 3: version - 1}, false},
	} {
		b := reigning(t, threeMembers(1<<32), nil)
		b.p.committed = threeMembers(version)
		b.p.manage(Managed{Wish: quorum.Wish{Self: 2, List: list}})
		for _, id := range []int64{1, 3} {
			b.step(Notified{From: id, Note: proto.Notification{State: proto.Following, Leader: 2}, Config: threeMembers(c.pending[id]),
				Extra: &Extra{Plea: &Plea{Roles: list.Roles(), Pending: c.pending[id] != 0}}})
		}
		b.now += time.Second
		if steers := b.p.Step(b.now, Tick{}).Steer != nil; steers != c.steers {
			t.Errorf("%s: it steers: %v", name, steers)
		}
	}
}
