// SPDX-License-Identifier: Apache-2.0

package quorum

import (
	"fmt"
	"maps"
	"slices"
)

// Against lists the differences in voters that could make a vote count for one server and not
// for the other. It ignores names, ports and missing observers, which may legitimately differ.
func (c *Config) Against(other *Config) []string {
	var out []string
	for _, id := range c.Voters() {
		if m, ok := other.Member(id); !ok {
			out = append(out, fmt.Sprintf("it lacks server.%d", id))
		} else if m.Observer {
			out = append(out, fmt.Sprintf("server.%d is an observer there, not here", id))
		}
	}
	for _, id := range other.Voters() {
		if m, ok := c.Member(id); !ok {
			out = append(out, fmt.Sprintf("it has server.%d, which this server lacks", id))
		} else if m.Observer {
			out = append(out, fmt.Sprintf("server.%d is an observer here, not there", id))
		}
	}
	for _, m := range c.Members {
		if id := c.swapped(other, m); id >= 0 {
			out = append(out, fmt.Sprintf("its server.%d line has the address that this server lists for server.%d",
				m.ID, id))
		}
	}
	if len(out) == 0 && !c.sameWeights(other) {
		out = append(out, "the groups or weights differ")
	}
	return out
}

// swapped returns the member of c whose address other gives to m, or -1. Both lists must have
// both addresses: one such as localhost may be a server's private name.
func (c *Config) swapped(other *Config, m Member) int64 {
	at := func(list *Config, addrs []Addr) int64 {
		i := slices.IndexFunc(list.Members, func(m Member) bool { return slices.EqualFunc(m.Addrs, addrs, sameAddr) })
		if i < 0 {
			return -1
		}
		return list.Members[i].ID
	}
	theirs, ok := other.Member(m.ID)
	if !ok || slices.EqualFunc(m.Addrs, theirs.Addrs, sameAddr) || at(other, m.Addrs) < 0 {
		return -1
	}
	return at(c, theirs.Addrs)
}

func (c *Config) sameWeights(other *Config) bool {
	return (c.Groups == nil) == (other.Groups == nil) && maps.EqualFunc(c.Groups, other.Groups, sameSet) &&
		!slices.ContainsFunc(c.Members, func(m Member) bool { return c.Weight(m.ID) != other.Weight(m.ID) })
}
