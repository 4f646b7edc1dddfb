// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"zkbench/internal/meter"
)

// A comparison runs scenarios on several systems alternately.
type comparison struct {
	rounds   int
	duration time.Duration
	warmup   time.Duration // limits rehearse, per server
	only     string

	systems  []*system
	zones    *zones // nil if no phase needs them
	results  results
	failures []error
}

func (c *comparison) flags(command string) *flag.FlagSet {
	fs := flag.NewFlagSet(command, flag.ExitOnError)
	fs.IntVar(&c.rounds, "rounds", 0, "rounds of each scenario (default: 3 for most, 16 for headline figures)")
	fs.DurationVar(&c.duration, "d", 1500*time.Millisecond, "measured time of one load; twice that at a fixed rate")
	fs.DurationVar(&c.warmup, "warmup", 0, "time limit per JVM for repeating scenarios until its JIT compilers are idle (default: 60 times -d)")
	fs.StringVar(&c.only, "only", "", "run only the scenarios that match this `regexp`")
	return fs
}

func compareMain(args []string) error {
	var c comparison
	fs := c.flags("compare")
	set := fs.String("set", "quick", "sets of scenarios, with commas between them: "+names(sets))
	chart := fs.String("chart", "", "plot the read mixes of the set production into this SVG `file`")
	fs.Parse(args)
	err := c.run(*set, fs.Args())
	c.results.writeComparison(os.Stdout)
	if *chart != "" {
		err = errors.Join(err, c.results.writePlot(*chart))
	}
	return err
}

func tableMain(args []string) error {
	var c comparison
	fs := c.flags("table")
	chart := fs.String("chart", "", "draw the headline figures into this SVG `file`")
	fs.Parse(args)
	if fs.NArg() > 0 {
		return errors.New("table takes no servers; compare does")
	}
	// In this order and its reverse, paddock runs right next to both of Apache's transports.
	err := c.run("table", []string{"apache", "paddock", "nio", "echo", "etcd"})
	nioWins := c.results.selectTransports()
	c.results.writeSummary(os.Stdout)
	c.results.writeTable(os.Stdout)
	c.results.writeEtcd(os.Stdout)
	nioWins.writeTransports(os.Stdout)
	if *chart != "" && len(c.results.rows) > 0 {
		err = errors.Join(err, os.WriteFile(*chart, c.results.chart(), 0o644))
	}
	c.results.writeOthers(os.Stdout)
	return err
}

// plan returns the phases of the sets, with the scenarios that are selected.
func (c *comparison) plan(setNames string) (phases []phase, err error) {
	only, err := regexp.Compile(c.only)
	if err != nil {
		return nil, err
	}
	for name := range strings.SplitSeq(setNames, ",") {
		if sets[name] == nil {
			return nil, fmt.Errorf("unknown set %q; there are %s", name, names(sets))
		}
		for _, p := range sets[name] {
			p.scenarios = slices.DeleteFunc(slices.Clone(p.scenarios), func(s scenario) bool { return !only.MatchString(s.name) })
			if len(p.scenarios) > 0 {
				phases = append(phases, p)
			}
		}
	}
	if phases == nil {
		return nil, fmt.Errorf("no scenario matches %q", c.only)
	}
	return phases, nil
}

// run goes on after a failure and ends early at a signal. In both cases it returns an
// error, and c.results has what was measured.
func (c *comparison) run(setNames string, args []string) error {
	if c.duration <= 0 || c.rounds < 0 {
		return errors.New("-d and -rounds must be positive")
	}
	phases, err := c.plan(setNames)
	if err != nil {
		return err
	}
	inZones := slices.ContainsFunc(phases, phase.inZones)
	if inZones {
		err = isolate()
		if err != nil {
			return err
		}
	}
	return withSystems(args, func(ctx context.Context, systems []*system) error {
		c.systems = systems
		for _, s := range systems {
			if s.mixture != "" && !slices.ContainsFunc(phases, phase.takesMixtures) {
				return fmt.Errorf("%s is an ensemble: use -set ensemble", s.name)
			}
			c.results.systems = append(c.results.systems, s.name)
		}
		if inZones {
			c.zones, err = newZones(ctx)
			if err != nil {
				return err
			}
			defer c.zones.close()
		}
		began := meter.Start(nil)
		for _, p := range phases {
			c.runPhase(ctx, p)
			if ctx.Err() != nil {
				break
			}
		}
		c.results.machine = began.Stop()
		return errors.Join(c.failures...)
	})
}

func (c *comparison) runPhase(ctx context.Context, p phase) {
	kinds := p.kinds()
	if p.servers > 1 {
		kinds &^= echoC
	}
	var running []*system
	for _, s := range c.systems {
		if s.mixture != "" && !p.takesMixtures() {
			continue
		}
		defer s.stop()
		s.hasTLS = kinds&needsTLS != 0 && (s.kind == zooKeeper || p.inZones())
		s.hasAdmin = kinds&needsProfile != 0
		s.largeHeap = kinds&needsLargeHeap != 0
		s.hosts, s.disk = nil, nil
		if p.inZones() {
			s.hosts, s.disk = c.zones.hosts, c.zones.disk
		}
		if s.kind&kinds != 0 && c.check(s, "start", s.start(p.servers)) && c.check(s, "warm-up", c.warmUp(s, p)) {
			running = append(running, s)
		}
	}
	for _, sc := range p.scenarios {
		rounds := p.rounds
		if sc.kinds&needsManyRounds != 0 {
			rounds = manyRounds
		}
		for range cmp.Or(c.rounds, rounds) {
			for _, s := range running {
				if s.kind&sc.kinds == 0 || sc.kinds&needsTools != 0 && s.tool() == nil || ctx.Err() != nil {
					continue
				}
				if metrics, err := sc.run(s, c.duration); c.check(s, sc.name, err) {
					c.results.add(max(1, p.servers), sc.name, s.name, metrics)
					fmt.Fprintf(os.Stderr, "%4.0f s  %-10s %-38s %s %s\n", clock().Seconds(), s.name, sc.name, number(metrics[0].value), metrics[0].unit)
				}
			}
			slices.Reverse(running)
		}
	}
}

// check records a failure, and reports whether there was none.
func (c *comparison) check(s *system, what string, err error) bool {
	if err != nil {
		c.failures = append(c.failures, fmt.Errorf("%s: %s: %w", s.name, what, err))
	}
	return err == nil
}
