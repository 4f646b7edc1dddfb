// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"testing"
	"time"

	"paddock/internal/consensus/zab"
)

// handOverDrills choose the follower with the lowest ID, which an ordinary election would never pick.
var handOverDrills = []drill{
	{name: "chosen-heir", play: (*scene).lowestTakesOver},
	{name: "chosen-heir-while-idle", play: func(d *scene) { d.level(d.lowestTakesOver) }},
	{name: "chosen-heir-under-load", adjust: busyClients, play: (*scene).lowestTakesOver},
	{name: "chosen-heir-is-paused", adjust: longSessions, play: func(d *scene) {
		d.rest[0].pause()
		d.refusesLowest()
	}},
	{name: "chosen-heir-has-crashed", play: func(d *scene) {
		d.rest[0].crash()
		d.refusesLowest()
	}},
	{name: "chosen-heir-is-behind", adjust: busyClients, play: func(d *scene) {
		d.rest[0].disk.still = true
		d.after(second, d.refusesLowest)
	}},
	{name: "chosen-heir-has-a-plain-rival", voters: 5, adjust: func(s *setup) { s.plain = 3 },
		play: (*scene).refusesLowest},
	{name: "leader-crashes-while-choosing", adjust: busyClients, play: func(d *scene) {
		d.boss.step(zab.HandOverTo{Sid: d.rest[0].id})
		d.after(d.between(0, 10*time.Millisecond), d.boss.crash)
		d.by(2*second, "another leader", func() bool { return d.newLeader() != nil })
	}},
	{name: "heir-crashes-while-chosen", voters: 5, adjust: busyClients, play: func(d *scene) {
		d.boss.step(zab.HandOverTo{Sid: d.rest[0].id})
		d.after(d.between(0, 20*time.Millisecond), d.rest[0].crash)
		d.check(3*second, func() {
			if leader := d.leader(); leader == nil || !leader.serving {
				d.fail("has no leader after the heir has crashed")
			}
		})
	}},
}

func busyClients(s *setup) {
	longSessions(s)
	s.think = 30 * time.Millisecond
}

// lowestTakesOver also fails if the election needs one of its timers, or a client is disconnected.
func (d *scene) lowestTakesOver() {
	heir := d.rest[0]
	d.keeps(d.servers[:d.set.voters], 2*second)
	d.boss.step(zab.HandOverTo{Sid: heir.id})
	d.by(150*time.Millisecond, "the chosen leader", func() bool { return d.newLeader() == heir })
}

// refusesLowest fails unless the leader stays, and can then transfer leadership to any other follower.
func (d *scene) refusesLowest() {
	d.boss.step(zab.HandOverTo{Sid: d.rest[0].id})
	d.stays(3 * second)
	d.check(3*second+time.Millisecond, func() {
		d.boss.step(zab.HandOver{})
		d.by(second, "another leader", func() bool { return d.newLeader() != nil })
	})
}

// The judges of every random run also hold if transfers to any server, possible or not, meet the other faults.
func TestChosenHeirs(t *testing.T) {
	t.Parallel()
	choose := fault{"hand-over-to", func(r *run) {
		if s := r.leader(); s != nil {
			s.step(zab.HandOverTo{Sid: r.some().id})
		}
	}}
	aim := func(s *setup) {
		s.faults = append(pickFaults("crash", "crash-leader", "partition", "pause", "slow-disk", "hand-over"),
			choose, choose, choose, choose)
		s.every = min(s.every, s.tick)
	}
	from, n := freshSeeds(t, 8)
	for seed := from; seed < from+uint64(n); seed++ {
		if r := Run(seed, Options{Aim: aim}); r.Failure != nil {
			t.Errorf("%v\n%s", r.Failure, r.Setup)
		}
	}
}
