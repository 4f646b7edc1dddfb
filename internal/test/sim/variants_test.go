// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"testing"

	"paddock/internal/test/testutil"
)

// Each missing guard is caught by its outcome, and the seeds that catch it pass with the
// guard in place.
func TestBrokenVariantsAreCaught(t *testing.T) {
	if !testutil.Full() {
		t.Skip("long: .ci/run full")
	}
	const most, enough = 400, 2
	for _, v := range Variants {
		t.Run(v.Name, func(t *testing.T) {
			t.Parallel()
			caught := 0
			for seed := uint64(1); seed <= most && caught < enough; seed++ {
				r := Run(seed, v.Options(true))
				if r.Failure == nil {
					continue
				}
				caught++
				t.Logf("%s: %v", v.Name, r.Failure)
				if good := Run(seed, v.Options(false)); good.Failure != nil {
					t.Errorf("with the guard in its place: %v", good.Failure)
				}
			}
			if caught == 0 {
				t.Errorf("not caught by %d seeds", most)
			}
		})
	}
}
