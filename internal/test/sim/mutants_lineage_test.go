// SPDX-License-Identifier: Apache-2.0

package sim

import "time"

// lineageMutants let two histories merge, or keep a rightful member out.
var lineageMutants = []mutant{
	{"restored-member-rolls-all-back", "data/lineage", []string{
		"case leader.Seed():\n\t\treturn false", "case leader.Seed():\n\t\treturn BUG",
	}, aimAtSlip(restoresOne), "merges its history"},

	{"forgotten-member-joins", "data/lineage", []string{
		"return !c.Settled ||", "return BUG && leader.Origin.Kind == Restored || !c.Settled ||",
	}, aimAtSlip(forgetsSome), "merges its history"},

	{"empty-members-replace-the-tree", "data/lineage", []string{
		"|| !leader.Settled &&", "|| BUG && leader.Origin.Kind == Empty || !leader.Settled &&",
	}, aimAtSlip(outnumbers), "merges its history"},

	{"lineage-settled-without-a-quorum", "consensus/zab", []string{
		"l.naming, best.Epoch = true, l.candidate", "l.naming, best.Epoch = true, l.candidate\nif BUG { best.Settled, best.Served = true, true }",
		"if !quorum.Reached(func(sid int64) bool { return heard[sid] }", "if !BUG && !quorum.Reached(func(sid int64) bool { return heard[sid] }",
	}, aimAtAbsence, "after the last fault"},

	{"lineage-drawn-again-after-a-downgrade", "consensus/zab", []string{
		"if best.ID == \"\" {", "if BUG || best.ID == \"\" {",
	}, aimAtAbsence, "after the last fault"},
}


// aimAtSlip has three voters with many elections.
func aimAtSlip(kind slip) func(*setup) {
	return func(s *setup) {
		s.voters, s.weighted, s.broken = 3, false, 0
		s.faults, s.every = pickFaults("crash", "crash-leader"), 300*time.Millisecond
		s.withSlip(kind)
	}
}

// aimAtAbsence has one member away for long, while the others change their versions.
func aimAtAbsence(s *setup) {
	aimAtSlip(versions)(s)
	s.observers, s.ambush, s.length, s.clients = 0, 0, 0, 2
	s.every, s.calm, s.think = 8*s.tick, 150*s.tick, s.tick
	s.faults = []fault{{"version", func(r *run) {
		one := r.some()
		if one.old = !one.old && r.chance(0.5); one.alive {
			r.downFor(one, r.set.tick)
		}
		if first := r.servers[0]; first.disk.note != nil && first.disk.note.Settled && first.disk.last() > 0 {
			r.downFor(first, r.set.calm)
		}
	}}}
}
