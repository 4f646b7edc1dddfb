// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"slices"
	"time"

	"paddock/internal/consensus/zab"
)

// memberMutants are defects of lists of members.
//
// Two leaders with sides of equal size are out of the simulator's reach, since its judges allow only one history.
// server.TestSidesOfEqualSize holds that.
var memberMutants = []mutant{
	{"shrink-in-flight-ends-the-next-list", "consensus/quorum", []string{
		"case afterList &&", "case (afterList || BUG) &&",
	}, aimAtManagedMembers, "and the list is"},

	{"proposed-voter-ahead-never-counts", "consensus/zab", []string{
		"(!f.ahead || len(l.absentVoters()) == 0)", "(!f.ahead || !BUG && len(l.absentVoters()) == 0)",
	}, aimAtCrashDuringGrowth, "nobody leads"},

	{"young-list-has-no-version", "consensus/managed", []string{
		"if !m.mayVersion(list, newEnsemble) {", "if BUG || !m.mayVersion(list, newEnsemble) {",
	}, aimAtYoungEnsemble, "has served a managed list without a version"},

	{"empty-voter-begins-a-second-ensemble", "consensus/zab", []string{
		"	if !l.beginsEnsemble() {", "if BUG || !l.beginsEnsemble() {",
	}, aimAtShrinkToAnEmptyVoter, "no quorum"},

	{"empty-voter-is-ahead-of-the-first-leader", "consensus/zab", []string{
		"isEmptyAtFirstStart := ", "isEmptyAtFirstStart := !BUG && ",
	}, aimAtInterruptedFirstStart, "after the last fault"},

	{"proposed-voter-cannot-start", "consensus/quorum", []string{
		"	if !ok || committed.has(w.Self) {", "if BUG || !ok || committed.has(w.Self) {",
	}, aimAtGrowthTakenBack, "after the last fault"},

	// The fault of paddock e7dcb21: the first version comes late, and lists without a version count at once.
	{"young-ensemble-grows-into-two", "consensus/zab", []string{
		"	if version == 0 {\n", "	if BUG || version == 0 {\n",
		"	if next != nil && next.Version == 0 {", "if BUG && p.committedConfig.Version == 0 && l.halfTicks < 60 { return }\nif next != nil && next.Version == 0 {",
		"	takesNoVersion := ", "if BUG { return false }\ntakesNoVersion := ",
	}, aimAtYoungEnsembleOutcomes, "both lead epoch"},

	{"edited-lists-count-at-once", "consensus/zab", []string{
		"	return takesNoVersion ||", "if BUG { return false }\nreturn takesNoVersion ||",
	}, aimAtEditedList("three-to-five", true), "has committed"},

	// Empty servers also remember a silent voter with data, which would hide the bug.
	{"leader-of-another-list-ignored", "consensus/fixedlist", []string{
		"if !r.leads() || !v.hasOtherList(r) {", "if BUG || !r.leads() || !v.hasOtherList(r) {",
		"if r.report.Status != nil &&", "if !BUG && r.report.Status != nil &&",
	}, aimAtEditedList("one-to-three", false), "both lead epoch"},

	{"lone-leader-with-an-oracle-ignored", "consensus/fixedlist", []string{
		"return r.mayHaveOracle() ||", "return !BUG && r.mayHaveOracle() ||",
		"case r.mayHaveOracle() &&", "case !BUG && r.mayHaveOracle() &&",
	}, aimAtEditedList("pair-to-three", false), "two quorums"},

	{"observer-ends-the-oracles-approval", "consensus/zab", []string{
		"f.sid == other && !l.neverVotes(f)", "f.sid == other && (BUG || !l.neverVotes(f))",
	}, aimAtEditedList("pair-to-observer", false), "has lost its epoch"},

	{"edited-list-lacks-writes", "consensus/fixedlist", []string{
		"if v.Former().Support(isNotNewer) != Forced {", "if BUG || v.Former().Support(isNotNewer) != Forced {",
		"if !v.mayBeEdited() {", "if BUG || !v.mayBeEdited() {",
	}, aimAtEditedList("five-to-three", true), "both lead epoch"},

	{"edited-list-does-not-wait", "consensus/fixedlist", []string{
		"case waited.Listened < v.opt.Patience:", "case !BUG && waited.Listened < v.opt.Patience:",
	}, aimAtEditedList("mistyped", false), "two quorums"},

	// A list of one also waits without a record, which would hide the bug.
	{"last-voters-forgotten", "consensus/fixedlist", []string{
		"	return &Tracker{opt: opt,", "if BUG { record.LastServed = nil }\nreturn &Tracker{opt: opt,",
		"	return v.lastServed == nil && v.own.Epoch > 0", "return !BUG && v.lastServed == nil && v.own.Epoch > 0",
	}, aimAtEditedList("mistyped", false), "two quorums"},

	{"list-of-one-does-not-listen", "consensus/fixedlist", []string{
		"case v.aloneWithoutRecord() && waited", "case !BUG && v.aloneWithoutRecord() && waited",
	}, aimAtEditedList("mistyped-without-record", false), "two quorums"},

	{"edited-weights-count-at-once", "consensus/fixedlist", []string{
		"v.voters) && weights.Equal(v.weights)", "v.voters) && (BUG || weights.Equal(v.weights))",
	}, aimAtEditedList("weights", false), "two quorums"},

	{"survivor-forgets-that-it-is-behind", "consensus/fixedlist", []string{
		"return v.wasBehind ||", "return !BUG && v.wasBehind ||",
	}, aimAtEditedList("to-one-and-back", false), "without"},

	{"demoted-voter-still-counts", "consensus/zab", []string{
		"case e.runsAsObserver(from):", "case !BUG && e.runsAsObserver(from):",
		"{ return f.observer && l.p.hasStaticList() }", "{ return !BUG && f.observer && l.p.hasStaticList() }",
	}, aimAtEditedList("demotion", false), "the runbook is stuck"},

	{"sole-voter-is-outranked", "data/lineage", []string{
		"soleVoter := l.SoleEpoch > 0", "soleVoter := !BUG && l.SoleEpoch > 0",
	}, aimAtEditedList("to-one-and-back", false), "without"},
}

// aimAtYoungEnsembleOutcomes leaves out the checks of each step, which would end the run before the harm shows.
func aimAtYoungEnsembleOutcomes(s *setup) {
	aimAtYoungEnsemble(s)
	s.asserts = false
}

// aimAtShrinkToAnEmptyVoter stops a voter of a new ensemble before it has saved the first membership. The list
// then shrinks to that voter, which starts before the others.
func aimAtShrinkToAnEmptyVoter(s *setup) {
	aimAtFirstMoment(s, "shrink", func(r *run) bool {
		first := r.server(1)
		isElected := func(s *server) bool { return s.status.Stage >= zab.Discovery }
		hasMembership := first.disk.seen != nil || first.disk.committed.Version != 0
		if hasMembership || !slices.ContainsFunc(r.servers, isElected) {
			return false
		}
		first.crash()
		r.after(20*r.set.tick, func() {
			r.resizeAtOnce(1)
			r.downFor(r.server(2), 10*r.set.tick)
			r.downFor(r.server(3), 10*r.set.tick)
		})
		return true
	})
	s.delay, s.flush = s.tick/4, s.tick // so that the first election lasts until faults begin
}

// aimAtInterruptedFirstStart crashes servers that have saved an epoch, until the ensemble has its first membership.
func aimAtInterruptedFirstStart(s *setup) {
	aimAtFirstMoment(s, "crash", func(r *run) bool {
		hasMembership := func(s *server) bool { return s.disk.committed.Version != 0 }
		if slices.ContainsFunc(r.servers, hasMembership) {
			return true
		}
		victim := r.server(1 + r.rng.Int63n(3))
		isSynchronising := victim.alive && victim.status.Stage == zab.Synchronization
		if isSynchronising && victim.disk.current > 0 {
			r.downFor(victim, r.outage())
		}
		return false
	})
	s.delay, s.flush, s.late = s.tick/16, s.tick/16, 4*s.tick // so that the first trees are sent after faults begin
}

// aimAtGrowthTakenBack shrinks the list to its one voter while a reconfig adds a server that has not logged it.
func aimAtGrowthTakenBack(s *setup) {
	aimAtFirstMoment(s, "shrink", func(r *run) bool {
		d := &r.server(1).disk
		switch {
		case d.committed.Version == 0:
		case len(r.list.Members) == 1:
			r.resizeAtOnce(2)
		case d.seen != nil:
			r.resizeAtOnce(1)
			return true
		}
		return false
	})
	s.voters = 1
	s.delay = s.tick / 4 // so that the proposal is under way for a while
}

// aimAtFirstMoment has managed servers, and one operation that is tried very often until it reports success.
func aimAtFirstMoment(s *setup, name string, try func(*run) bool) {
	aimAtManagedMembers(s)
	done := false
	s.faults = []fault{{name, func(r *run) { done = done || try(r) }}}
	s.every, s.calm, s.ambush = s.tick/10, 60*s.tick, 0
	s.clients, s.think = 1, s.tick
}

// resizeAtOnce restarts all servers at once, with a list of that many voters.
func (r *run) resizeAtOnce(voters int) {
	r.list = setup{voters: voters}.members()
	r.trace("list", 0, int64(voters))
	for _, s := range r.servers {
		s.relist()
	}
}

// aimAtCrashDuringGrowth has one voter that grows to five under load, with disks that lag behind the network.
func aimAtCrashDuringGrowth(s *setup) {
	aimAtYoungEnsemble(s)
	s.voters, s.cutAtChange = 1, true
	s.faults = pickFaults("power")
	s.every = time.Second
	s.delay, s.flush, s.batch = time.Millisecond, 20*time.Millisecond, 1
	s.clients, s.pipelined, s.think = 5, 4, 20*time.Millisecond
}
