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
	if len(configs) == 0 {
		return false
	}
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

// markStrangers makes the servers not ready that belong to another ensemble than the first leader. IDs cannot show
// that, because most ensembles have the same. It reports whether there are any.
func (s Survey) markStrangers(rows []words.Status) (found bool) {
	first := slices.IndexFunc(rows, isLeader)
	if first < 0 {
		return false
	}
	leader := rows[first]
	lineage := s.statements[leader.Addr].ID
	for i := range rows {
		row, own := &rows[i], s.statements[rows[i].Addr].ID
		twin := slices.IndexFunc(rows, func(o words.Status) bool { return o.ID == row.ID })
		switch {
		case i == first || !isReady(*row):
			continue
		case own != "" && lineage != "" && own != lineage:
			row.Reason = "it belongs to another ensemble than " + leader.Addr
		case row.ID != "" && twin < i:
			row.Reason = "it has the same ID as " + rows[twin].Addr + ", so they are not of one ensemble"
		case isLeader(*row):
			row.Reason = leader.Addr + " is also a leader, so they are not of one ensemble"
		default:
			continue
		}
		row.State = words.NotReady
		row.Reason += ". Check one ensemble at a time"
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
