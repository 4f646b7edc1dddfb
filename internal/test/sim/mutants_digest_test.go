// SPDX-License-Identifier: Apache-2.0

package sim

// digestMutants are defects of the digest check.
var digestMutants = []mutant{
	{"difference-only-logged", "request/pipeline", []string{
		"return dc.mismatch.Load() &&", "return !BUG && dc.mismatch.Load() &&",
	}, aimAtStrays, "serves a tree that differs"},

	{"copy-on-the-leaders-word", "consensus/digestcheck", []string{
		"return t.isOutnumbered() ||", "return BUG || t.isOutnumbered() ||",
	}, aimAtStrays, "has copied the wrong tree"},

	{"only-a-quorum-ends-a-difference", "consensus/digestcheck", []string{
		"(!leads && t.isUnopposed())", "(!BUG && !leads && t.isUnopposed())",
	}, aimAtSplits(true), "after the trees were split"},

	{"any-majority-deposes-the-leader", "consensus/digestcheck", []string{
		"return slices.ContainsFunc(t.in.Members.Voters(), followerObjects)", "return BUG || slices.ContainsFunc(t.in.Members.Voters(), followerObjects)",
	}, aimAtSplits(true), "steps down for differences that were brought along"},

	{"restart-forgets-the-agreement", "consensus/digestcheck", []string{
		"native && !saved.BroughtAlong", "!BUG && native && !saved.BroughtAlong",
	}, aimAtSplits(false), "gives up the tree of a quorum"},

	// The leader needs the member for its quorum, so each request for the tree ends the epoch.
	{"request-for-the-tree-ends-with-the-epoch", "consensus/zab", []string{
		"if offer == proto.PacketSnap ||", "if BUG || offer == proto.PacketSnap ||",
	}, aimAtSplitWithoutAVoter, "after the trees were split"},

	// Two pairs of five voters then depose each other's leaders for ever.
	{"deposed-leader-objects-again", "consensus/digestcheck", []string{
		"Led: was.Led && enforced", "Led: was.Led && enforced && (!BUG || got.Differs)",
	}, aimAtSplits(false), "after the trees were split"},
	{"member-with-a-lost-log-leads", "consensus/digestcheck", []string{
		"return Status{Zxid: z,", "if BUG { return s }\nreturn Status{Zxid: z,",
	}, aimAtLostLogs, "has lost a log"},
	{"lost-logs-overwrite-a-voter-that-is-behind", "consensus/digestcheck", []string{
		"if c.status.SuspectsGap() &&", "if !BUG && c.status.SuspectsGap() &&",
	}, aimAtLostLogs, "has lost a log"},
}

func aimAtLostLogs(s *setup) {
	aimAtSplits(true)(s)
	s.faults = []fault{{"lose-logs", (*run).loseLogs}}
}

// aimAtSplits has no fault but trees that differ after a restart of all members.
func aimAtSplits(broughtAlong bool) func(*setup) {
	return func(s *setup) {
		aimAtHealth(s, fault{"split", func(r *run) { r.splitTrees(broughtAlong) }})
		s.options.ForceSnap, s.options.Window, s.purge = false, 500, 0
		s.options.Reconfig, s.spare, s.weighted = false, 0, false
	}
}

// aimAtSplitWithoutAVoter has three voters, of which one never comes back.
func aimAtSplitWithoutAVoter(s *setup) {
	aimAtSplits(true)(s)
	s.voters = 3
	s.faults = []fault{{"split", func(r *run) {
		if r.split != nil {
			return
		}
		r.splitTrees(true)
		if r.split != nil {
			r.servers[0].lost = true
		}
	}}}
}

// aimAtStrays has one wrong tree. Nobody is sent a tree to catch up, since no digest could tell that
// it is wrong.
func aimAtStrays(s *setup) {
	aimAtHealth(s, fault{"stray", (*run).strayOne})
	s.options.ForceSnap, s.options.Window, s.idle = false, 500, false
	s.weighted = false // or every quorum needs some of the servers, and none can outvote them
}
