// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"fmt"
	"testing"
)

// Fixed lists grow and shrink by rolling restarts, in the right order and in any other.
func TestEditedLists(t *testing.T) {
	t.Parallel()
	from, n := freshSeeds(t, 8)
	for _, book := range allRunbooks {
		for _, careless := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/careless=%v", book.name, careless), func(t *testing.T) {
				for seed := from; seed < from+uint64(n); seed++ {
					if r := Run(seed, Options{Aim: aimAtEditedList(book.name, careless)}); r.Failure != nil {
						t.Error(r.Failure)
					}
				}
			})
		}
	}
}

func TestYoungEnsemblesGrow(t *testing.T) {
	t.Parallel()
	from, n := freshSeeds(t, 16)
	for seed := from; seed < from+uint64(n); seed++ {
		if r := Run(seed, Options{Aim: aimAtYoungEnsemble}); r.Failure != nil {
			t.Errorf("%v\n%s", r.Failure, r.Setup)
		}
	}
}
