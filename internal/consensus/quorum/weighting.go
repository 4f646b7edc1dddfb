// SPDX-License-Identifier: Apache-2.0

package quorum

import "maps"

// Weighting has, by group, the weight of each member. It is nil for a plain majority. Together with the
// ids of the voters, it is all that decides which sets are quorums.
type Weighting map[int64]map[int64]int64

// Weighting returns the groups and weights of c.
func (c *Config) Weighting() Weighting {
	if c.Groups == nil {
		return nil
	}
	w := Weighting{}
	for group, ids := range c.Groups {
		w[group] = map[int64]int64{}
		for _, id := range ids {
			w[group][id] = c.Weight(id)
		}
	}
	return w
}

// Equal reports whether w and o have the same groups and weights.
func (w Weighting) Equal(o Weighting) bool { return maps.EqualFunc(w, o, maps.Equal) }

// Membership returns a membership without addresses that has these sorted voters, and the groups and weights of w.
func (w Weighting) Membership(voters []int64) *Config {
	c := &Config{Members: make([]Member, len(voters))}
	for i, id := range voters {
		c.Members[i].ID = id
	}
	if len(w) == 0 {
		return c
	}
	c.Groups = map[int64][]int64{}
	c.Weights = map[int64]int64{}
	for group, weights := range w {
		for id, weight := range weights {
			c.Groups[group] = append(c.Groups[group], id)
			c.Weights[id] = weight
		}
	}
	return c
}
