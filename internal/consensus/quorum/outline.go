// SPDX-License-Identifier: Apache-2.0

package quorum

import (
	"regexp"
	"slices"
	"strings"
)

// noAddress stands for the addresses that an outline lacks.
const noAddress = "0.0.0.0:1:2:"

var serverKey = regexp.MustCompile(`server\.[^=]*=`)

// Outline returns the members, roles, groups and weights in one line, as in "server.1=participant server.2=observer".
// It has no names or addresses, so anybody may see it.
func (c *Config) Outline() string {
	bare := *c
	bare.Members = slices.Clone(c.Members)
	for i, m := range c.Members {
		bare.Members[i] = Member{ID: m.ID, Observer: m.Observer, Addrs: []Addr{{"0.0.0.0", 1, 2}}}
	}
	return strings.ReplaceAll(strings.Join(bare.Lines(), " "), noAddress, "")
}

// ParseOutline reads the result of Outline. Every member gets a wildcard address.
func ParseOutline(text string) (*Config, error) {
	text = serverKey.ReplaceAllString(text, "${0}"+noAddress)
	return Parse(strings.ReplaceAll(text, " ", "\n"))
}
