// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"testing"
)

// Two voters lose nothing. That also holds if an oracle always lets the same one
// continue alone, because that one has every commit.
func TestPairs(t *testing.T) {
	t.Parallel()
	from, n := freshSeeds(t, 15)
	seeds := []uint64{0x4cbeaae5dfb5} // an observer accepts an epoch that never begins
	for i := range uint64(n) {
		seeds = append(seeds, from+i)
	}
	for _, oracle := range []int64{0, 1, 2} {
		writes := 0
		for _, seed := range seeds {
			r := Run(seed, Options{Aim: func(s *setup) {
				s.voters, s.weighted, s.broken, s.oracle = 2, false, 0, oracle
				s.options.Reconfig, s.spare = false, 0
				s.options.MasterPort = 0 // a leader without a follower has no observer master
				s.faults = pickFaults("crash", "crash-leader", "power", "pause", "partition", "break", "slow-disk", "hand-over")
			}})
			writes += r.Writes
			if r.Failure != nil {
				t.Errorf("oracle for %d: %v\n%s", oracle, r.Failure, r.Setup)
			}
		}
		t.Logf("oracle for %d: %d transactions", oracle, writes)
		if writes < 10*n {
			t.Errorf("oracle for %d: only %d transactions in %d runs", oracle, writes, n)
		}
	}
}
