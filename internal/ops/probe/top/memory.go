// SPDX-License-Identifier: Apache-2.0

package top

import (
	"slices"

	"paddock/internal/observe/usage"
)

// holders returns the holders of memory of all servers, by their growth and then by their size.
// Every member has the same znodes, so a top znode appears once, with the highest figures.
func holders(reports []usage.Report) (all []usage.Holder) {
	for _, r := range reports {
		for _, h := range r.Memory {
			if h.Kind == usage.AllData {
				h.Name = r.Total.Name
			}
			all = append(all, h)
		}
	}
	slices.SortStableFunc(all, usage.Holder.Rank)
	seen := map[string]bool{}
	return slices.DeleteFunc(all, func(h usage.Holder) bool {
		if h.Kind != usage.Znodes {
			return false
		}
		again := seen[h.Name]
		seen[h.Name] = true
		return again
	})
}

// topHolders returns the fullest server, and the first n holders in any server. A server that refuses growth counts
// as the fullest.
func topHolders(all []usage.Holder, n int) []usage.Holder {
	isServer := func(h usage.Holder) bool { return h.Kind == usage.AllData }
	refuses := func(h usage.Holder) bool { return len(h.Refusing) > 0 }
	fullest := max(slices.IndexFunc(all, isServer), slices.IndexFunc(all, refuses))
	if fullest < 0 {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(all), isServer)
	return append([]usage.Holder{all[fullest]}, others[:min(n, len(others))]...)
}
