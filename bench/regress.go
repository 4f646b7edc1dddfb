// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"zkbench/internal/meter"
)

// The names of the two builds that regress compares.
const before, after = "before", "after"

// regressMain names the figures that are worse in this checkout than in another build.
func regressMain(args []string) error {
	var c comparison
	fs := flag.NewFlagSet("regress", flag.ExitOnError)
	rounds := fs.Int("rounds", 10, "rounds, each with new servers; an even number")
	fs.DurationVar(&c.duration, "d", time.Second, "measured time of one load")
	fs.StringVar(&c.only, "only", "", "run only the scenarios that match this `regexp`")
	fs.Parse(args)
	switch {
	case fs.NArg() > 1:
		return errors.New("regress takes one server, after the flags, to compare this checkout with")
	case *rounds < leastRounds || *rounds%2 != 0:
		return fmt.Errorf("-rounds must be even and at least %d", leastRounds)
	case c.duration <= 0:
		return errors.New("-d must be positive")
	}
	phases, err := c.plan("regress")
	if err != nil {
		return err
	}
	builds := []string{cmp.Or(fs.Arg(0), "release"), after + "=paddock server"}
	err = withSystems(builds, func(ctx context.Context, systems []*system) error {
		if err := canTry(systems, zooKeeper); err != nil {
			return err
		}
		systems[0].name = before
		c.systems = systems
		began := meter.Start(nil)
		err = c.alternate(ctx, phases, *rounds)
		c.results.machine = began.Stop()
		return err
	})
	return errors.Join(err, c.results.writeVerdicts(os.Stdout))
}

// alternate starts new servers for each round. A process keeps its luck, such as its place on the
// disk, for as long as it runs, so rounds that shared it would show less scatter than there is.
// A failure ends the run, because the later rounds would not pair up.
func (c *comparison) alternate(ctx context.Context, phases []phase, rounds int) error {
	for round := range rounds {
		fmt.Fprintf(os.Stderr, "round %d of %d\n", round+1, rounds)
		for _, p := range phases {
			c.runPhase(ctx, p)
			if c.failures != nil || ctx.Err() != nil {
				return errors.Join(c.failures...)
			}
		}
		slices.Reverse(c.systems)
	}
	return nil
}

// isCost reports whether regress judges a row.
func (r *row) isCost() bool {
	switch r.name {
	case serverCPU, p99, allocatedBytes, allocatedObjects:
		return true
	}
	return strings.HasPrefix(r.name, toolCPU) || strings.Contains(r.name, "memory") || strings.Contains(r.name, "restart")
}

// writeVerdicts writes a row for each cost, and returns an error that names those that are worse.
func (r *results) writeVerdicts(w io.Writer) error {
	var costs []*row
	var all []figure
	for _, row := range r.rows {
		if row.isCost() {
			costs = append(costs, row)
			all = append(all, figure{row.rounds[before], row.rounds[after]})
		}
	}
	verdicts := judge(all)
	var findings []error
	header := []string{"scenario", "metric", before, after, "ratio", "scatter", "verdict"}
	r.write(w, header, func(row *row) []string {
		i := slices.Index(costs, row)
		if i < 0 {
			return nil
		}
		v := verdicts[i]
		if v.worse() {
			findings = append(findings, fmt.Errorf("%s: %s is worse by %s", serverTitles[row.servers], row.title(), percent(v.ratio)))
		}
		return []string{row.scenario, row.name + ", " + row.unit, number(row.of(before)), number(row.of(after)), number(v.ratio), percent(v.scatter), v.word()}
	})
	r.writeOthers(w)
	return errors.Join(findings...)
}

func (v verdict) word() string {
	switch {
	case v.worse():
		return "**worse**"
	case v.better():
		return "better"
	}
	return ""
}

// percent formats how much a factor exceeds 1.
func percent(factor float64) string {
	if math.IsNaN(factor) {
		return number(factor)
	}
	return fmt.Sprintf("%.0f %%", (factor-1)*100)
}
