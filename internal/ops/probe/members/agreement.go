// SPDX-License-Identifier: Apache-2.0

package members

import (
	"fmt"
	"slices"

	"paddock/internal/consensus/quorum"
	"paddock/internal/ops/probe/words"
)

// markDisagreement makes the servers not ready whose voters, groups or weights differ from the most common ones,
// and reports whether there are any. configs has each row's own membership, or nil if it is unknown.
func markDisagreement(rows []words.Status, configs []*quorum.Config) (found bool) {
	common := mostCommon(configs)
	for i, own := range configs {
		if !listsMembers(own) || own.SameQuorums(configs[common]) {
			continue
		}
		other, otherVoters := rows[common].Addr, configs[common].Voters()
		cause := fmt.Sprintf("its voters are %v, but %s has %v", own.Voters(), other, otherVoters)
		if slices.Equal(own.Voters(), otherVoters) {
			cause = "its quorum groups or weights differ from those of " + other
		}
		rows[i].State = words.NotReady
		rows[i].Reason = cause + ". Give all members the same server list, and restart those that run with an old one"
		found = true
	}
	return found
}

// mostCommon returns the index of the first membership whose quorums the most servers share.
func mostCommon(configs []*quorum.Config) int {
	counts := make([]int, len(configs))
	for i, a := range configs {
		for _, b := range configs {
			if listsMembers(a) && listsMembers(b) && a.SameQuorums(b) {
				counts[i]++
			}
		}
	}
	return slices.Index(counts, slices.Max(counts))
}

// listsMembers is false for a standalone server's membership, and for an unknown one.
func listsMembers(c *quorum.Config) bool { return c != nil && len(c.Members) > 0 }
