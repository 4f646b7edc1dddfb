// SPDX-License-Identifier: Apache-2.0

package sim

import "testing"

func TestLostSite(t *testing.T) {
	t.Parallel()
	from, n := freshSeeds(t, 32)
	for seed := from; seed < from+uint64(n); seed++ {
		if r := Run(seed, Options{Aim: aimAtLostSite}); r.Failure != nil {
			t.Errorf("%v\n%s", r.Failure, r.Stack)
		}
	}
}

// siteMutants each leave out one rule of a recovery.
var siteMutants = []mutant{
	{"replaced-server-goes-on", "consensus/descent", []string{
		"if !card.Replaces(own) ||", "if BUG || !card.Replaces(own) ||",
	}, aimAtLostSite, "after it has heard of its successor"},

	{"replaced-server-forgets", "consensus/zab", []string{
		"if check.FenceIfReplaced(from, sendersVoters) {\n\t\tp.descent.saveFile()",
		"if check.FenceIfReplaced(from, sendersVoters) {\nif BUG { p.descent.file = new(check.Lineage()) } else { p.descent.saveFile() }",
	}, aimAtLostSite, "after it has heard of its successor"},

	{"replaced-server-keeps-its-clients", "request/pipeline", []string{
		"	p.suspend()\n	p.dropAll(why)\n", "p.suspend()\nif BUG { return }\np.dropAll(why)\n",
	}, aimAtLostSite, "answers a client after it has heard"},

	{"lost-servers-are-not-called", "consensus/zab", []string{
		"	s.contacting = true\n", "if BUG { return s.contactAt }\ns.contacting = true\n",
	}, aimAtLostSite, "has not heard of its successor"},

	{"recovery-passes-over-newer-data", "consensus/descent", []string{
		"return request != nil && !slices", "return !BUG && request != nil && !slices",
	}, aimAtLostSite, "without"},

	{"forgotten-survivor-does-not-recover", "consensus/descent", []string{
		"if !sameHistory ||", "if BUG || !sameHistory ||",
	}, aimAtLostSite, "which the lost site may have used"},

	{"successor-skips-no-epochs", "consensus/descent", []string{
		"if !c.own.Recovering() {\n\t\treturn 0", "if BUG || !c.own.Recovering() {\nreturn 0",
	}, aimAtLostSite, "which the lost site may have used"},

	{"sessions-outlive-the-recovery", "consensus/zab", []string{
		"s.EndsSessions = p.stage", "s.EndsSessions = !BUG && p.stage",
	}, aimAtLostSite, "from before the recovery is open"},
}
