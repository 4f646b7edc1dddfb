// SPDX-License-Identifier: Apache-2.0

package main

import "math"

const (
	// falseAlarms is the share of runs in which two equal builds may get a finding, in any row.
	falseAlarms = 0.01
	// leastChange is the smallest factor that is worth a finding. Memory hardly scatters at all.
	leastChange = 1.05
	// leastRounds gives each order two rounds, without which it has no scatter.
	leastRounds = 4
)

// A figure holds one measure of two builds, round by round. Lower is better. One build went first in
// the even rounds, and the other in the odd ones.
type figure struct{ before, after []float64 }

// A verdict says how a figure has changed. Both fields are NaN if there are too few rounds.
type verdict struct {
	ratio   float64 // the geometric mean of after ÷ before
	scatter float64 // the largest ratio that chance explains
}

func (v verdict) worse() bool  { return v.ratio > max(v.scatter, leastChange) }
func (v verdict) better() bool { return 1/v.ratio > max(v.scatter, leastChange) }

// judge returns a verdict for each figure. The figures share the allowance for false alarms
// (Bonferroni's correction), or one of forty rows would be worse by chance in every third run.
func judge(all []figure) []verdict {
	verdicts := make([]verdict, len(all))
	for i, s := range all {
		verdicts[i] = s.judge(falseAlarms / float64(len(all)))
	}
	return verdicts
}

// judge is a paired t-test of the logarithms. The ratio within a round cancels the machine's drift.
// The rounds of each order have a mean of their own, so that an advantage of going first counts
// neither as a change nor as scatter.
func (s figure) judge(chance float64) verdict {
	rounds := min(len(s.before), len(s.after))
	rounds -= rounds % 2
	if rounds < leastRounds {
		return verdict{math.NaN(), math.NaN()}
	}
	changes := make([]float64, rounds)
	var means [2]float64 // by order
	for i := range changes {
		changes[i] = math.Log(s.after[i] / s.before[i])
		means[i%2] += changes[i] / float64(rounds/2)
	}
	squares := 0.0
	for i, change := range changes {
		deviation := change - means[i%2]
		squares += deviation * deviation
	}
	freedom := rounds - len(means)
	standardError := math.Sqrt(squares / float64(freedom*rounds))
	return verdict{
		ratio:   math.Exp((means[0] + means[1]) / 2),
		scatter: math.Exp(standardError * studentBound(chance, freedom)),
	}
}

// studentBound returns the value that Student's t exceeds with the given chance. The degrees of
// freedom must be even: the distribution is then a finite sum in x = t/√(freedom+t²).
func studentBound(chance float64, freedom int) float64 {
	low, high := 0.0, 1.0
	for range 60 {
		x := (low + high) / 2
		sum, term := 0.0, x
		for j := 1; j < freedom; j += 2 {
			sum += term
			term *= (1 - x*x) * float64(j) / float64(j+1)
		}
		if (1-sum)/2 > chance {
			low = x
		} else {
			high = x
		}
	}
	return low * math.Sqrt(float64(freedom)/(1-low*low))
}
