// SPDX-License-Identifier: Apache-2.0

package doctor

import "slices"

// mergeSplitBrain leaves one finding for a split brain. The two sides always differ in membership
// and data, and the usual advice for a digest mismatch would discard one side's writes.
func (r *Report) mergeSplitBrain() {
	i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Advice == adviceSplitBrain })
	if i < 0 { // no server has confirmed it
		i = slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Advice == adviceTwoLeaders })
	}
	if i < 0 {
		return
	}
	cause := r.Findings[i]
	var others []Finding
	for _, f := range slices.Delete(r.Findings, i, i+1) {
		if f.Advice != adviceTwoLeaders && f.Advice != adviceDigests {
			others = append(others, f)
		} else if f.Check == "members" { // the operator must correct these lines
			cause.Problem += "; compared with " + f.Server + ", " + f.Problem
		}
	}
	r.Findings = append(others, cause)
}

// joinEvidence merges a server's findings that have the same fix, for the checks that can see one cause in several ways.
func (r *Report) joinEvidence() {
	joined := []Finding{}
	for _, f := range r.Findings {
		i := slices.IndexFunc(joined, func(o Finding) bool { return o.Server == f.Server && o.Level == f.Level && o.Advice == f.Advice })
		if i >= 0 && slices.Contains([]string{"peers", "certificates", "digests"}, f.Check) {
			joined[i].Problem += "; " + f.Problem
		} else {
			joined = append(joined, f)
		}
	}
	r.Findings = joined
}
