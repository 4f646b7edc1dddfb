// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"
	"time"

	"zkbench/internal/meter"
)

func TestRatioPairsTheRounds(t *testing.T) {
	for _, tc := range []struct {
		name            string
		paddock, apache []float64
		want            string
	}{
		{"the machine slows down within a round", []float64{120, 120, 60}, []float64{100, 50, 50}, "1.20"},
		{"five rounds", []float64{50, 10, 40, 20, 30}, []float64{10, 10, 10, 10, 10}, "3.00 [2.00–4.00]"},
		{"six rounds", []float64{1, 2, 3, 4, 5, 6}, []float64{1, 1, 1, 1, 1, 1}, "3.50 [2.25–4.75]"},
		{"interrupted in the second round", []float64{30, 90}, []float64{10}, "3.00"},
		{"not measured", []float64{30}, nil, "–"},
	} {
		r := row{rounds: map[string][]float64{"paddock": tc.paddock, "apache": tc.apache}}
		got := r.ratioTo("apache")
		if got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}

func TestRoundsOfAScenario(t *testing.T) {
	for _, tc := range []struct {
		name string
		flag int
		many bool
		want string
	}{
		{"the phase's rounds", 0, false, "abbaab"},
		{"a headline figure", 0, true, strings.Repeat("abba", 8)},
		{"-rounds", 2, true, "abba"},
	} {
		order := ""
		sc := scenario{"read", zooKeeper, func(s *system, _ time.Duration) ([]metric, error) {
			order += s.name
			return []metric{{throughput, "ops/s", 1, true}}, nil
		}}
		if tc.many {
			sc = withManyRounds(sc)
		}
		c := comparison{rounds: tc.flag}
		for _, name := range []string{"a", "b"} {
			s, err := newSystem(t.Context(), name+"=paddock server", t.TempDir())
			must(t, err)
			c.systems = append(c.systems, s)
		}
		c.runPhase(t.Context(), phase{0, 3, []scenario{sc}})
		if order != tc.want {
			t.Errorf("%s: the order is %s, want %s", tc.name, order, tc.want)
		}
	}
}

func TestStealIsReported(t *testing.T) {
	r := results{others: []float64{0.1}, machine: meter.Window{Seconds: 600, Steal: 0.05}}
	var out strings.Builder
	r.writeOthers(&out)
	const want = "The hypervisor took 30 s of CPU time during the 600 s of the run.\n"
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("got %q, want %q", &out, want)
	}
}
