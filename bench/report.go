// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"io"
	"math"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"zkbench/internal/meter"
)

// results holds the figures of all rounds.
type results struct {
	systems []string
	rows    []*row
	others  []float64    // cores that other programs used during each load
	machine meter.Window // of the whole run
}

// A row is one metric of one scenario.
type row struct {
	servers  int
	scenario string
	metric
	rounds map[string][]float64 // by system
}

func (r *results) find(servers int, scenario, metric string) *row {
	for _, row := range r.rows {
		if row.servers == servers && row.scenario == scenario && row.name == metric {
			return row
		}
	}
	return nil
}

func (r *results) add(servers int, scenario, system string, metrics []metric) {
	for _, m := range metrics {
		if m.name == otherCores {
			r.others = append(r.others, m.value)
			continue
		}
		to := r.find(servers, scenario, m.name)
		if to == nil {
			to = &row{servers, scenario, m, map[string][]float64{}}
			r.rows = append(r.rows, to)
		}
		to.rounds[system] = append(to.rounds[system], m.value)
	}
}

// of returns the median of a system's rounds, or NaN if it has none or r is nil.
func (r *row) of(system string) float64 {
	if r == nil {
		return math.NaN()
	}
	return median(r.rounds[system])
}

// title names a headline.
func (r *row) title() string {
	if r.name == throughput {
		return r.scenario
	}
	return r.scenario + ": " + r.name
}

// writeComparison writes every metric of every system, with its ratio to the first system.
func (r *results) writeComparison(w io.Writer) {
	header := []string{"scenario", "metric"}
	for i, system := range r.systems {
		if header = append(header, system); i > 0 {
			header = append(header, "÷ "+r.systems[0])
		}
	}
	r.write(w, header, func(row *row) []string {
		cells := []string{row.scenario, row.name + ", " + row.unit}
		for i, system := range r.systems {
			cell := number(row.of(system))
			if v := row.rounds[system]; len(v) > 1 {
				cell += fmt.Sprintf(" [%s–%s]", number(slices.Min(v)), number(slices.Max(v)))
			}
			if cells = append(cells, cell); i > 0 {
				cells = append(cells, number(row.of(system)/row.of(r.systems[0])))
			}
		}
		return cells
	})
	r.writeOthers(w)
}

// writeTable writes the first table of FIGURES.md.
func (r *results) writeTable(w io.Writer) {
	header := []string{"scenario"}
	for _, figure := range []string{"paddock", "CPU, µs/op", "p99, ms"} {
		header = append(header, figure, "÷ Apache", "÷ baseline")
	}
	r.write(w, header, func(first *row) []string {
		if !first.headline {
			return nil
		}
		cells := []string{first.title()}
		for _, name := range []string{first.name, serverCPU, p99} {
			row := r.find(first.servers, first.scenario, name)
			toBaseline := median(row.ratios("paddock", "echo"))
			cells = append(cells, number(row.of("paddock")), row.ratioTo("apache"), number(toBaseline))
		}
		cells[1] += " " + first.unit
		return cells
	})
}

// writeEtcd writes the rows of that table that etcd has, with its figures and paddock's ratios to them.
func (r *results) writeEtcd(w io.Writer) {
	header := []string{"scenario", "etcd", "paddock ÷ etcd", "CPU, µs/op", "paddock ÷ etcd", "p99, ms", "paddock ÷ etcd"}
	fmt.Fprintln(w)
	r.write(w, header, func(first *row) []string {
		if !first.headline || first.rounds["etcd"] == nil {
			return nil
		}
		cells := []string{first.title()}
		for _, name := range []string{first.name, serverCPU, p99} {
			row := r.find(first.servers, first.scenario, name)
			cells = append(cells, number(row.of("etcd")), row.ratioTo("etcd"))
		}
		cells[1] += " " + first.unit
		return cells
	})
}

var serverTitles = map[int]string{1: "One server", ensembleSize: "Three servers", largeEnsemble: "Five servers"}

// write writes a Markdown table of the rows for which format returns cells.
func (r *results) write(w io.Writer, header []string, format func(*row) []string) {
	if len(r.rows) == 0 {
		return
	}
	fmt.Fprintf(w, "| %s |\n|---|%s\n", strings.Join(header, " | "), strings.Repeat("--:|", len(header)-1))
	servers := 0
	for _, row := range r.rows {
		if row.servers != servers {
			servers = row.servers
			fmt.Fprintf(w, "| **%s**%s\n", serverTitles[servers], strings.Repeat(" |", len(header)))
		}
		if cells := format(row); cells != nil {
			fmt.Fprintf(w, "| %s |\n", strings.Join(cells, " | "))
		}
	}
}

// writeOthers says how busy the machine was.
func (r *results) writeOthers(w io.Writer) {
	if len(r.others) > 0 {
		fmt.Fprintf(w, "\nOther programs used %.2f of the %d cores during the median load, and %.2f at most.\n",
			median(r.others), runtime.NumCPU(), slices.Max(r.others))
		fmt.Fprintf(w, "The hypervisor took %.0f s of CPU time during the %.0f s of the run.\n",
			r.machine.Steal*r.machine.Seconds, r.machine.Seconds)
	}
}

// number formats v with at most three significant digits.
func number(v float64) string {
	switch {
	case math.IsNaN(v) || math.IsInf(v, 0):
		return "–"
	case v >= 100:
		unit := math.Pow10(int(math.Log10(v)) - 2)
		return grouped(int(math.Round(v/unit) * unit))
	case v >= 10:
		return fmt.Sprintf("%.1f", v)
	case v >= 0.1 || v <= 0:
		return fmt.Sprintf("%.2f", v)
	}
	return fmt.Sprintf("%.3f", v)
}

// grouped formats n with commas between the thousands.
func grouped(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%s,%03d", grouped(n/1000), n%1000)
}
