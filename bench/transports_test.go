// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"
)

func TestSelectTransports(t *testing.T) {
	for _, tc := range []struct {
		name, metric string
		netty, nio   []float64
		want         float64
		listed       string
	}{
		{"Netty is faster", throughput, []float64{30, 40}, []float64{10, 20}, 35, ""},
		{"NIO is faster", throughput, []float64{10, 20}, []float64{30, 40}, 35, "| 35.0 | 15.0 |"},
		{"within the scatter", throughput, []float64{10, 30}, []float64{40, 20}, 20, ""},
		{"NIO wins three of four", throughput, []float64{1, 3, 5, 9}, []float64{2, 4, 6, 8}, 5, "| 5.00 | 4.00 |"},
		{"NIO has lower latency", p99, []float64{30, 40}, []float64{10, 20}, 15, "| 15.0 | 35.0 |"},
		{"NIO failed", p99, []float64{30, 40}, nil, 35, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			rounds := map[string][]float64{"apache": tc.netty, "nio": tc.nio}
			r := results{rows: []*row{{1, "read", metric{name: tc.metric, headline: true}, rounds}}}
			nioWins := r.selectTransports()
			if got := r.rows[0].of("apache"); got != tc.want {
				t.Errorf("Apache's result is %v, want %v", got, tc.want)
			}
			var out strings.Builder
			nioWins.writeTransports(&out)
			table := strings.TrimSpace(out.String())
			if !strings.HasSuffix(table, tc.listed) || (table == "") != (tc.listed == "") {
				t.Errorf("listed %q, want %q", table, tc.listed)
			}
		})
	}
}
