// SPDX-License-Identifier: Apache-2.0

package sim

// epochMutants count a server for an epoch that is not on its disk. A leader saves its epochs while its
// learners save theirs, so no message orders the two.
var epochMutants = []mutant{
	{"leader-counts-before-acceptedEpoch", "consensus/zab", []string{
		"	if l.phase < epochSaved {", "if l.phase < epochSaved && !(BUG && l.phase == epochChosen) {",
		"	l.phase = epochSaved", "if !BUG || l.phase < epochSaved { l.phase = epochSaved }",
		"	l.afterDisk(l.beginSynchronisation)", "if BUG { l.beginSynchronisation() } else { l.afterDisk(l.beginSynchronisation) }",
	}, aimAtEpochs, "synchronises a learner in epoch"},

	{"leader-counts-before-currentEpoch", "consensus/zab", []string{
		"	if l.phase < currentEpochSaved {", "if l.phase < currentEpochSaved && !(BUG && l.phase == synchronising) {",
		"	l.phase = currentEpochSaved", "if !BUG || l.phase < currentEpochSaved { l.phase = currentEpochSaved }",
	}, aimAtEpochs, "serves a learner in epoch"},

	{"learner-counts-before-acceptedEpoch", "consensus/zab", []string{
		"	p.disk(DiskOp{AcceptedEpoch: &epoch}, 0, func() {",
		"if BUG && p.logs() { p.disk(DiskOp{AcceptedEpoch: &epoch}, 0, nil); ack(p.currentEpoch); return nil }\n" +
			"p.disk(DiskOp{AcceptedEpoch: &epoch}, 0, func() {",
	}, aimAtEpochs, "accepts epoch"},
}

// aimAtEpochs has many elections, with disks of different speed and crashes in the middle.
func aimAtEpochs(s *setup) {
	aimAtCrashes(s)
	s.asserts = true
	s.faults = pickFaults("crash", "crash-leader", "power", "partition", "slow-disk")
}
