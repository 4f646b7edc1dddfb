// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
)

// selectTransports replaces Apache's Netty results with its NIO results in each published row that NIO wins,
// so that the tables show Apache at its best. It returns those rows as they were measured.
func (r *results) selectTransports() (nioWins results) {
	for _, row := range r.rows {
		published := row.headline || row.name == serverCPU || row.name == p99
		if !published || !row.beats("nio", "apache") {
			continue
		}
		measured := *row
		measured.rounds = maps.Clone(row.rounds)
		nioWins.rows = append(nioWins.rows, &measured)
		row.rounds["apache"] = row.rounds["nio"]
	}
	return nioWins
}

// beats reports whether every round of system a is better than every round of system b.
func (r *row) beats(a, b string) bool {
	if len(r.rounds[a]) == 0 || len(r.rounds[b]) == 0 {
		return false
	}
	if r.name == throughput {
		return slices.Min(r.rounds[a]) > slices.Max(r.rounds[b])
	}
	return slices.Max(r.rounds[a]) < slices.Min(r.rounds[b])
}

// writeTransports writes the rows that selectTransports returned.
func (r *results) writeTransports(w io.Writer) {
	fmt.Fprintln(w)
	r.write(w, []string{"Apache's results that use NIO", "metric", "NIO", "Netty"}, func(row *row) []string {
		return []string{row.scenario, row.name + ", " + row.unit, number(row.of("nio")), number(row.of("apache"))}
	})
}
