// SPDX-License-Identifier: Apache-2.0

package sim

import "time"

// This file has the first steps of the oracleRunbooks, in which server 2 changes its list before server 1 does.

// leadAlone stops server 2 until server 1 leads without it, and then lets it follow again.
func (r *run) leadAlone() {
	leader, partner := r.server(1), r.server(2)
	partner.crash()
	r.await(func() bool { return leader.serving && r.leader() == leader }, func() {
		r.restart(partner, r.set.runbook.from, r.awaitAgreement)
	})
}

// growBesideLoneLeader gives servers 2 and 3 the list of three, of which they are a quorum. They must follow server 1.
// In half of the runs the clients pause, so that server 1 has no newer data that would hold the others back.
func (r *run) growBesideLoneLeader() {
	list, leader := r.set.runbook.to, r.server(1)
	pastPatience := 2 * time.Duration(r.set.options.SyncLimit) * r.set.tick
	follows := func() bool { return leader.synced(2) && leader.synced(3) }
	r.idle = r.chance(0.5)
	resume := func() {
		r.idle = false
		r.nextStep()
	}
	r.after(r.set.tick, func() {
		r.restart(r.server(2), list, func() {
			r.restart(r.server(3), list, func() {
				r.after(pastPatience, func() { r.await(follows, resume) })
			})
		})
	})
}

// demoteBesideLoneLeader restarts server 2 as an observer. Server 1 must keep its epoch, as while server 2 is down.
func (r *run) demoteBesideLoneLeader() {
	leader := r.server(1)
	epoch := leader.status.Epoch
	r.restart(r.server(2), r.set.runbook.to, func() {
		r.after(2*time.Duration(r.set.options.SyncLimit)*r.set.tick, func() {
			if !leader.serving || leader.status.Epoch != epoch {
				r.fail("server 1 has lost its epoch %x beside an observer", epoch)
				return
			}
			r.awaitWrite(r.nextStep)
		})
	})
}
