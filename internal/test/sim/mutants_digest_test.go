// SPDX-License-Identifier: Apache-2.0

package sim

// digestMutants are defects of the digest check.
var digestMutants = []mutant{
	{"difference-only-logged", "request/pipeline", []string{
		"return m.wrong.Load() &&", "return !BUG && m.wrong.Load() &&",
	}, aimAtStrays, "serves a tree that differs"},

	{"copy-on-the-leaders-word", "consensus/zab", []string{
		"if !p.most(agrees) ||", "if !BUG && !p.most(agrees) ||",
	}, aimAtStrays, "has copied the wrong tree"},
}

// aimAtStrays has one wrong tree. Nobody is sent a tree to catch up, since no digest could tell that
// it is wrong.
func aimAtStrays(s *setup) {
	aimAtHealth(s, fault{"stray", (*run).strayOne})
	s.options.ForceSnap, s.options.Window, s.idle = false, 500, false
	s.weighted = false // or every quorum needs some of the servers, and none can outvote them
}
