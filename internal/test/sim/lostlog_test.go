// SPDX-License-Identifier: Apache-2.0

package sim

import "testing"

func TestLostLogs(t *testing.T) {
	t.Parallel()
	withOtherFaults := func(s *setup) {
		aimAtLostLogs(s)
		s.healthy = false
		s.faults = append(s.faults, s.faults[0], s.faults[0])
		s.faults = append(s.faults, pickFaults("crash", "crash-leader", "partition", "hand-over")...)
	}
	from, n := freshSeeds(t, 8)
	for name, aim := range map[string]func(*setup){"alone": aimAtLostLogs, "with other faults": withOtherFaults} {
		for seed := from; seed < from+uint64(n); seed++ {
			if r := Run(seed, Options{Aim: aim}); r.Failure != nil {
				t.Errorf("%s: %v\n%s", name, r.Failure, r.Setup)
			}
		}
	}
}

// With this seed, the fault is due before the only healthy voter has logged a transaction.
func TestLostLogsBesideAnEmptyVoter(t *testing.T) {
	if r := Run(0x4c1de5648508, Options{Aim: aimAtLostLogs}); r.Failure != nil {
		t.Errorf("%v\n%s", r.Failure, r.Setup)
	}
}
