// SPDX-License-Identifier: Apache-2.0

package quorum

import (
	"math"
	"slices"
)

// Weight returns the weight of a member's vote, which is 1 without groups. With groups, a
// non-voter without a weight line has weight 0.
func (c *Config) Weight(id int64) int64 {
	if c.Groups == nil {
		return 1
	}
	if w, ok := c.Weights[id]; ok {
		return w
	}
	if c.IsVoter(id) {
		return 1
	}
	return 0
}

// Quorum reports whether the voters for which in returns true are a quorum: more than half of
// all voters or, with groups, more than half of the weight in more than half of the groups
// that have weight. It calls in only for voters.
func (c *Config) Quorum(in func(id int64) bool) bool {
	if c.Groups != nil {
		return c.quorumOfGroups(in)
	}
	voters, have := 0, 0
	for i := range c.Members {
		if c.Members[i].Observer {
			continue
		}
		voters++
		if in(c.Members[i].ID) {
			have++
		}
	}
	return have > voters/2
}

// quorumOfGroups counts the weights of non-voters in a group's total. Apache's server does so,
// and a mixed ensemble must agree on its quorums.
func (c *Config) quorumOfGroups(in func(id int64) bool) bool {
	groups, won := 0, 0
	for _, ids := range c.Groups {
		var all, have int64
		for _, id := range ids {
			w := c.Weight(id)
			all += w
			if c.IsVoter(id) && in(id) {
				have += w
			}
		}
		if all == 0 {
			continue
		}
		groups++
		if have > all/2 {
			won++
		}
	}
	return won > groups/2
}

// CanSplitFrom reports whether c has a quorum that shares no voter with some quorum of other. With groups, it
// may miss such a pair.
func (c *Config) CanSplitFrom(other *Config) bool {
	leftOut := map[int64]bool{}
	inQuorum := func(id int64) bool { return c.IsVoter(id) && !leftOut[id] }
	for _, id := range other.Voters() {
		leftOut[id] = true
		if !c.Quorum(inQuorum) {
			delete(leftOut, id)
		}
	}
	return other.Quorum(func(id int64) bool { return !inQuorum(id) })
}

// IsPair reports whether there are exactly two voters and no groups, so that each voter needs
// the other.
func (c *Config) IsPair() bool { return c.Groups == nil && len(c.Voters()) == 2 }

// Partner returns the other voter of a pair that includes id.
func (c *Config) Partner(id int64) (partner int64, ok bool) {
	if !c.IsPair() || !c.IsVoter(id) {
		return 0, false
	}
	v := c.Voters()
	return v[0] + v[1] - id, true
}

// Reached reports whether the servers are a quorum of each membership that is not nil.
func Reached(in func(id int64) bool, cs ...*Config) bool {
	for _, c := range cs {
		if c != nil && !c.Quorum(in) {
			return false
		}
	}
	return true
}

// CommittedUpTo returns the highest value v for which the voters with at(id) >= v are a
// quorum, or the lowest int64 if there are no voters. at must not change during the call.
func (c *Config) CommittedUpTo(at func(id int64) int64) int64 {
	var few [7]int64 // no allocation for ensembles of the usual sizes
	votes := few[:0]
	for i := range c.Members {
		if !c.Members[i].Observer {
			votes = append(votes, at(c.Members[i].ID))
		}
	}
	slices.Sort(votes)
	if c.Groups == nil {
		if len(votes) == 0 {
			return math.MinInt64
		}
		return votes[(len(votes)-1)/2] // leaves more than half at or above it
	}
	for i := len(votes) - 1; i >= 0; i-- {
		if c.Quorum(func(id int64) bool { return at(id) >= votes[i] }) {
			return votes[i]
		}
	}
	return math.MinInt64
}
