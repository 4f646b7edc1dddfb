// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"io"
	"maps"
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

// beats reports whether system a is better than system b in at least three quarters of the rounds.
func (r *row) beats(a, b string) bool {
	ratios := r.ratios(a, b)
	wins := 0
	for _, ratio := range ratios {
		if r.name == throughput && ratio > 1 || r.name != throughput && ratio < 1 {
			wins++
		}
	}
	return wins > 0 && 4*wins >= 3*len(ratios)
}

// writeTransports writes the rows that selectTransports returned.
func (r *results) writeTransports(w io.Writer) {
	fmt.Fprintln(w)
	r.write(w, []string{"Apache's results that use NIO", "metric", "NIO", "Netty"}, func(row *row) []string {
		return []string{row.scenario, row.name + ", " + row.unit, number(row.of("nio")), number(row.of("apache"))}
	})
}
