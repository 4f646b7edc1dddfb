// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"io"
	"strings"
)

// summary has the rows with which docs/reference/performance.md begins. Their titles are for operators.
var summary = []panel{
	{"Memory for a million znodes of 100 bytes", 1, million.name, "memory"},
	{"Start with an empty directory", 1, startup.name, "start to first read"},
	{"Restart with a million znodes after `kill -9`", 1, million.name, "restart after kill -9"},
	{"Reads per second, 50 clients", 1, read.name, throughput},
	{"Writes per second, one client", 1, writeAlone.name, throughput},
	{"Writes per second, 50 clients", 1, write.name, throughput},
	{"Pipelined writes per second, 50 clients", 1, writeDeep.name, throughput},
	{"Pipelined writes per second, three servers", ensembleSize, writeDeep.name, throughput},
	{"CPU time per pipelined write, summed over three servers", ensembleSize, writeDeep.name, serverCPU},
	{"p99 write latency at 500 writes per second, three servers", ensembleSize, atRate("write", 500).name, p99},
}

// writeSummary writes those rows of summary that were measured.
func (r *results) writeSummary(w io.Writer) {
	fmt.Fprint(w, "| | paddock | Apache | etcd | paddock ÷ Apache | Baseline |\n|---|--:|--:|--:|--:|--:|\n")
	for _, line := range summary {
		row := r.find(line.servers, line.scenario, line.metric)
		if row == nil {
			continue
		}
		fmt.Fprintf(w, "| %s |", line.title)
		for _, c := range charted {
			fmt.Fprintf(w, " %s |", row.withUnit(c.system))
		}
		fmt.Fprintf(w, " %s | %s |\n", row.ratioTo("apache"), row.withUnit("echo"))
	}
	fmt.Fprintln(w)
}

// withUnit formats a system's figure. The title of a throughput names its unit already.
func (r *row) withUnit(system string) string {
	figure := number(r.of(system))
	if r.name == throughput || r.rounds[system] == nil {
		return figure
	}
	return figure + " " + strings.TrimSuffix(r.unit, "/op")
}
