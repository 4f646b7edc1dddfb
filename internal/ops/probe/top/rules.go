// SPDX-License-Identifier: Apache-2.0

package top

import (
	"cmp"
	"time"

	"paddock/internal/observe/usage"
)

// A Rule has the rates of one key limit.NAME on one server. They are not summed over the servers,
// because each server applies the figures by itself.
type Rule struct {
	Name    string `json:"name"`
	Server  string `json:"server"`
	Figures string `json:"figures"`

	Requests    usage.Value `json:"requests_per_second"`
	Writes      usage.Value `json:"writes_per_second"`
	Bytes       usage.Value `json:"bytes_per_second"`
	Held        usage.Value `json:"held_connections"` // the mean number that waited
	Connections usage.Value `json:"connections"`
	Refused     usage.Value `json:"refused_per_second"`
}

func mostHeldFirst(a, b Rule) int {
	return cmp.Or(cmp.Compare(b.Held, a.Held), cmp.Compare(b.Refused, a.Refused), cmp.Compare(b.Requests, a.Requests))
}

// ruleCounts are the counts of a server's rules at one time.
type ruleCounts struct {
	at     time.Time
	byName map[string]usage.RuleCounts
}

// ruleRates returns the rates since the last call. Those of a new rule are unknown.
func (s *source) ruleRates(counts []usage.RuleCounts, now time.Time) (rules []Rule) {
	before := s.rules
	s.rules = ruleCounts{at: now, byName: map[string]usage.RuleCounts{}}
	for _, c := range counts {
		s.rules.byName[c.Name] = c
		old, seen := before.byName[c.Name]
		seconds := usage.Value(now.Sub(before.at).Seconds())
		restarted := c.Requests < old.Requests || c.Refused < old.Refused
		if !seen || restarted {
			seconds = usage.Unknown
		}
		r := Rule{
			Name: c.Name, Server: s.addr, Figures: c.Figures,
			Requests:    usage.Value(c.Requests-old.Requests) / seconds,
			Writes:      usage.Value(c.Writes-old.Writes) / seconds,
			Bytes:       usage.Value(c.Bytes-old.Bytes) / seconds,
			Held:        usage.Value(c.WaitedSeconds-old.WaitedSeconds) / seconds,
			Connections: usage.Unknown,
			Refused:     usage.Unknown,
		}
		if c.Connections != nil {
			r.Connections = usage.Value(*c.Connections)
			r.Refused = usage.Value(c.Refused-old.Refused) / seconds
		}
		rules = append(rules, r)
	}
	return rules
}
