// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"math"
	"slices"
)

// manyRounds is the number of rounds behind a headline figure. Many short rounds keep a slowdown of the host
// from shifting the median. The number is even, so both orders occur equally often.
const manyRounds = 16

// withManyRounds makes a scenario run manyRounds times, regardless of its phase.
func withManyRounds(sc scenario) scenario {
	sc.kinds |= needsManyRounds
	return sc
}

// ratios returns system a's figure divided by system b's, for each round. The two ran within seconds of each other,
// so the ratio cancels most changes in the machine's speed. r may be nil.
// After a failed round, which fails the whole run, the later rounds do not pair up.
func (r *row) ratios(a, b string) []float64 {
	if r == nil {
		return nil
	}
	ratios := make([]float64, min(len(r.rounds[a]), len(r.rounds[b])))
	for i := range ratios {
		ratios[i] = r.rounds[a][i] / r.rounds[b][i]
	}
	return ratios
}

// ratioTo formats the median of paddock's ratios to a system, with its quartiles if there are enough rounds.
func (r *row) ratioTo(system string) string {
	const leastForQuartiles = 5
	ratios := r.ratios("paddock", system)
	text := number(median(ratios))
	if len(ratios) >= leastForQuartiles {
		text += fmt.Sprintf(" [%s–%s]", number(quantile(ratios, 0.25)), number(quantile(ratios, 0.75)))
	}
	return text
}

func median(values []float64) float64 { return quantile(values, 0.5) }

// quantile interpolates between the two nearest values. It returns NaN if there are none.
func quantile(values []float64, q float64) float64 {
	if len(values) == 0 {
		return math.NaN()
	}
	sorted := slices.Sorted(slices.Values(values))
	position := q * float64(len(sorted)-1)
	below, above := sorted[int(position)], sorted[int(math.Ceil(position))]
	return below + (above-below)*(position-math.Floor(position))
}
