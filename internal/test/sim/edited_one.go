// SPDX-License-Identifier: Apache-2.0

package sim

import "time"

// This file has the runbook in which three voters shrink to one, and grow back.

// stepsToOneAndBack first shrinks in the order that would lose writes, and then in the right one.
func (r *run) stepsToOneAndBack() []func() {
	return []func(){r.shortenBesideLeader, r.restoreLists, r.shrinkToLeader, r.growBack}
}

// shortenBesideLeader gives one server a list of one, and stops the others when they have gone on without it.
// The survivor lacks their writes, so the judges fail the run if it serves.
func (r *run) shortenBesideLeader() {
	survivor := r.server(1 + r.rng.Int63n(3))
	pastPatience := 2 * time.Duration(r.set.options.SyncLimit) * r.set.tick
	stopOthers := func() {
		r.stopAllBut(survivor)
		r.restart(survivor, listOf(survivor.id), func() { r.after(pastPatience, r.nextStep) })
	}
	r.restart(survivor, listOf(survivor.id), func() {
		r.after(pastPatience, func() { r.awaitWrite(stopOthers) })
	})
}

// restoreLists starts all servers with the list of three.
func (r *run) restoreLists() {
	for _, m := range r.set.runbook.to.Members {
		r.restart(r.server(m.ID), r.set.runbook.to, func() {})
	}
	r.awaitAgreement()
}

// shrinkToLeader stops the followers, and lets the leader acknowledge writes as the only voter.
func (r *run) shrinkToLeader() {
	survivor := r.leader()
	r.stopAllBut(survivor)
	r.after(r.set.tick, func() {
		r.restart(survivor, listOf(survivor.id), func() { r.awaitWrite(r.nextStep) })
	})
}

// growBack starts the only voter with the list of three, and then the others. Those have held elections
// meanwhile, so their epoch outranks the survivor's.
func (r *run) growBack() {
	survivor, list := r.leader(), r.set.runbook.to
	startOthers := func() {
		for _, m := range list.Members {
			if s := r.server(m.ID); s != survivor {
				s.disk.accepted = survivor.disk.accepted + 1
				s.disk.current = s.disk.accepted
				r.files[s.id] = list
				s.start()
			}
		}
		r.awaitAgreement()
	}
	r.restart(survivor, list, func() { r.after(r.set.tick, startOthers) })
}

func (r *run) stopAllBut(survivor *server) {
	for _, s := range r.servers {
		if s != survivor {
			s.crash()
			r.files[s.id] = nil
		}
	}
}
