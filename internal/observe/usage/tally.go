// SPDX-License-Identifier: Apache-2.0

package usage

import (
	"maps"
	"slices"
)

// Tally counts by path, and forgets the lower half of its counts when it is full.
type Tally map[string]int

const tallySize = 4096

// Add adds n to the count of a path.
func (t Tally) Add(path string, n int) {
	if t[Shorten(path)] += n; len(t) <= tallySize {
		return
	}
	median := slices.Sorted(maps.Values(t))[len(t)/2]
	maps.DeleteFunc(t, func(_ string, n int) bool { return n < median })
	maps.DeleteFunc(t, func(_ string, n int) bool { return n == median && len(t) > tallySize/2 })
}
