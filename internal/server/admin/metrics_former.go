// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"math"
	"slices"
	"strings"
)

// formerNames has the names that counters had before they got those that Prometheus accepts. Dashboards and
// scripts still read them. A new metric has only its accepted name, so this table does not grow.
var formerNames = map[string]string{
	"paddock_slow_readers_cut_total":         "paddock_slow_readers_cut",
	"paddock_slow_requests_total":            "paddock_slow_requests",
	"paddock_sessions_opened_total":          "paddock_sessions_opened",
	"paddock_sessions_closed_total":          "paddock_sessions_closed",
	"paddock_transactions_total":             "paddock_transactions",
	"paddock_znodes_reaped_total":            "paddock_znodes_reaped",
	"paddock_watch_events_total":             "paddock_watch_events",
	"paddock_rule_requests_total":            "paddock_rule_requests",
	"paddock_rule_writes_total":              "paddock_rule_writes",
	"paddock_rule_bytes_total":               "paddock_rule_bytes",
	"paddock_rule_wait_seconds_total":        "paddock_rule_wait_seconds",
	"paddock_rule_connections_refused_total": "paddock_rule_connections_refused",
	"paddock_expiry_paused_seconds_total":    "paddock_expiry_paused_ms",
}

// withFormerNames follows each renamed row with a copy that has the former name and unit.
func withFormerNames(rows []Metric) (all []Metric) {
	for _, m := range rows {
		all = append(all, m)
		former, renamed := formerNames[m.Name]
		if !renamed {
			continue
		}
		m.Name, m.Help, m.Samples = former, "the former name of "+m.Name, slices.Clone(m.Samples)
		if strings.HasSuffix(former, "_ms") {
			m.fraction = false
			for i := range m.Samples {
				m.Samples[i].Value = math.Round(m.Samples[i].Value * 1000)
			}
		}
		all = append(all, m)
	}
	return all
}
