// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"time"

	"zkbench/internal/load"
	"zkbench/internal/meter"
)

// warmUp runs unmeasured load so that a JVM compiles its hot paths. In a phase without rehearsed
// scenarios, each of three workloads runs for 100,000 operations, or at most four times -d.
// TLS scenarios create no znodes, so they get handshakes instead of creates and deletes.
func (c *comparison) warmUp(s *system, p phase) error {
	if p.kinds()&needsRehearsal != 0 {
		return rehearse(s, p.scenarios, c.duration, cmp.Or(c.warmup, 60*c.duration))
	}
	if s.kind != zooKeeper || len(s.servers) == 0 {
		return nil
	}
	loads := []string{"read", "write", "createdelete"}
	if s.hasTLS {
		s, loads = s.secure(), loads[:2]
		if _, err := churn.run(s, 2*c.duration); err != nil {
			return err
		}
	}
	for _, workload := range loads {
		for ops, end := 0, clock()+4*c.duration; ops < 100_000 && clock() < end; {
			r, err := s.load(s.addrs(), load.Spec{Workload: workload, InFlight: 8, Ops: 25_000})
			if err != nil {
				return err
			}
			ops += r.Ops
		}
	}
	return nil
}

// rehearsed includes scenarios in the warm-up, and adds the JIT compilers' CPU share to their metrics.
func rehearsed(scenarios ...scenario) (all []scenario) {
	for _, sc := range scenarios {
		all = append(all, scenario{sc.name, sc.kinds | needsRehearsal, func(s *system, d time.Duration) ([]metric, error) {
			jitPercent := watchCompilers(s)
			metrics, err := sc.run(s, d)
			if meter.CompilerCPU(s.pids()...) > 0 {
				metrics = append(metrics, metric{"JIT compilers", "% of CPU", jitPercent(), false})
			}
			return metrics, err
		}})
	}
	return all
}

// watchCompilers returns a function for the JIT compilers' share of the servers' CPU time since this call.
func watchCompilers(s *system) (percent func() float64) {
	pids := s.pids()
	compiling, total := meter.CompilerCPU(pids...), meter.CPU(pids...)
	return func() float64 { return 100 * (meter.CompilerCPU(pids...) - compiling) / (meter.CPU(pids...) - total) }
}

// rehearse warms s up with the scenarios that are marked as rehearsed. A short first pass creates their data. JVMs
// then get longer passes until their JIT compilers are idle. JVMs that share the cores take longer to compile, so the
// time limit grows with their number.
func rehearse(s *system, scenarios []scenario, d, perServer time.Duration) error {
	const maxJITPercent = 5
	scenarios = slices.DeleteFunc(slices.Clone(scenarios), func(sc scenario) bool {
		return s.kind&sc.kinds == 0 || sc.kinds&needsRehearsal == 0
	})
	err := runEach(s, scenarios, d/2)
	isJVM := meter.CompilerCPU(s.pids()...) > 0
	if err != nil || !isJVM || len(scenarios) == 0 {
		return err
	}
	deadline := clock() + perServer*time.Duration(len(s.servers))
	for {
		jitPercent := watchCompilers(s)
		err = runEach(s, scenarios, 10*d/time.Duration(len(scenarios)))
		if err != nil {
			return err
		}
		share := jitPercent()
		fmt.Fprintf(os.Stderr, "%4.0f s  %-10s %-38s %.0f %% of CPU in JIT compilers\n", clock().Seconds(), s.name, "warm-up", share)
		if share < maxJITPercent || clock() > deadline {
			return nil
		}
	}
}

func runEach(s *system, scenarios []scenario, d time.Duration) error {
	for _, sc := range scenarios {
		_, err := sc.run(s, d)
		if err != nil {
			return fmt.Errorf("%s: %w", sc.name, err)
		}
	}
	return nil
}
