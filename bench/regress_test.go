// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"
)

// A machine returns the factor by which chance changes one measurement.
type machine func(r *rand.Rand, round int, first bool) float64

func jitter(r *rand.Rand) float64 { return math.Exp(0.08 * r.NormFloat64()) }

var machines = map[string]machine{
	"steady": func(r *rand.Rand, _ int, _ bool) float64 { return jitter(r) },
	"drifting": func(r *rand.Rand, round int, _ bool) float64 {
		return jitter(r) * float64(1+round)
	},
	"second is slower": func(r *rand.Rand, _ int, first bool) float64 {
		if first {
			return jitter(r)
		}
		return 3 * jitter(r)
	},
	"stalling": func(r *rand.Rand, _ int, _ bool) float64 {
		if r.IntN(10) == 0 {
			return 5 * jitter(r)
		}
		return jitter(r)
	},
}

// run returns forty equal rows of ten rounds, of which the first has a loss by the given factor.
func (m machine) run(seed uint64, loss float64) []verdict {
	r := rand.New(rand.NewPCG(seed, 0))
	all := make([]figure, 40)
	for i := range all {
		for round := range 10 {
			all[i].before = append(all[i].before, m(r, round, round%2 == 0))
			all[i].after = append(all[i].after, m(r, round, round%2 == 1)*loss)
		}
		loss = 1
	}
	return judge(all)
}

func TestEqualBuildsGetNoFinding(t *testing.T) {
	const seeds = 1000
	for name, m := range machines {
		alarms := 0
		for seed := range uint64(seeds) {
			if slices.ContainsFunc(m.run(seed, 1), verdict.worse) {
				alarms++
			}
		}
		if alarms > 2*falseAlarms*seeds {
			t.Errorf("%s: %d of %d runs have a finding", name, alarms, seeds)
		}
	}
}

func TestLossIsFound(t *testing.T) {
	const seeds = 200
	for name, loss := range map[string]float64{"steady": 1.4, "drifting": 1.4, "second is slower": 1.4, "stalling": 10} {
		found := 0
		for seed := range uint64(seeds) {
			if machines[name].run(seed, loss)[0].worse() {
				found++
			}
		}
		if found < seeds*9/10 {
			t.Errorf("%s: a loss by the factor %g is found in %d of %d runs", name, loss, found, seeds)
		}
	}
}

// The values are those of printed tables.
func TestStudentBound(t *testing.T) {
	for _, tc := range []struct {
		chance  float64
		freedom int
		want    float64
	}{{0.05, 2, 2.920}, {0.025, 8, 2.306}, {0.0005, 8, 5.041}, {0.001, 28, 3.408}} {
		if got := studentBound(tc.chance, tc.freedom); math.Abs(got-tc.want) > 0.001 {
			t.Errorf("%+v: got %.3f", tc, got)
		}
	}
}

func TestVerdicts(t *testing.T) {
	var r results
	for round := range 5 {
		r.add(3, "write", before, []metric{{throughput, "ops/s", 1, true}, {serverCPU, "µs/op", 10, false}, {p99, "ms", 8, false}, {"memory", "MiB", 100, false}})
		if round < 4 { // the last round was interrupted
			r.add(3, "write", after, []metric{{throughput, "ops/s", 2, true}, {serverCPU, "µs/op", 12, false}, {p99, "ms", 4, false}, {"memory", "MiB", 104, false}})
		}
	}
	r.add(3, "late", before, []metric{{p99, "ms", 1, false}})
	r.add(3, "late", after, []metric{{p99, "ms", 9, false}})
	var out strings.Builder
	err := r.writeVerdicts(&out)
	const want = `| write | server CPU, µs/op | 10.0 | 12.0 | 1.20 | 0 % | **worse** |
| write | p99, ms | 8.00 | 4.00 | 0.50 | 0 % | better |
| write | memory, MiB | 100 | 104 | 1.04 | 0 % |  |
| late | p99, ms | 1.00 | 9.00 | – | – |  |
`
	if !strings.HasSuffix(out.String(), " |\n"+want) || fmt.Sprint(err) != "Three servers: write: server CPU is worse by 20 %" {
		t.Errorf("%v:\n%s", err, &out)
	}
}

// Each round has new servers, and the builds take turns in going first.
func TestRoundsAlternate(t *testing.T) {
	var c comparison
	for _, name := range []string{before, after} {
		s, err := newSystem(t.Context(), name+"=paddock server", t.TempDir())
		must(t, err)
		s.kind = echo // needs no warm-up
		c.systems = append(c.systems, s)
	}
	var order []string
	pids := map[int]bool{}
	note := scenario{"note", echo, func(s *system, _ time.Duration) ([]metric, error) {
		order = append(order, s.name)
		pids[s.servers[0].pid] = true
		return []metric{{p99, "ms", 1, false}}, nil
	}}
	must(t, c.alternate(t.Context(), []phase{{1, 1, []scenario{note}}}, 2))
	if got := fmt.Sprint(order, len(pids)); got != "[before after after before] 4" {
		t.Errorf("the order and the number of processes are %s", got)
	}
}

func TestRegressRefuses(t *testing.T) {
	for want, args := range map[string][]string{
		"-rounds must be even": {"-rounds", "5", "paddock"},
		"one server":           {"paddock", "-rounds", "4"},
		"cannot measure echo":  {"echo"},
		"before: start":        {"-only", "^read", "-d", "10ms", "broken=false"},
	} {
		out, err := exec.Command("zkbench", append([]string{"regress"}, args...)...).CombinedOutput()
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("%q: %v: %s", args, err, out)
		}
	}
}

func TestAllocationsAreJudged(t *testing.T) {
	s, err := newSystem(t.Context(), after+"=paddock server", t.TempDir())
	must(t, err)
	s.hasAdmin = true
	defer s.stop()
	must(t, s.start(3))
	metrics, err := allocations(5000).run(s, 0)
	must(t, err)
	// Each of the three servers allocates at least the value.
	for i, least := range []float64{300, 1} {
		m := metrics[i]
		judged := row{metric: m}
		if math.IsNaN(m.value) || m.value < least || !judged.isCost() {
			t.Errorf("got %+v, want a cost of at least %v", m, least)
		}
	}
}
