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
