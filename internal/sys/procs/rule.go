// SPDX-License-Identifier: Apache-2.0

package procs

const (
	// saturated is the CPU use, in processors, above which one is too few.
	saturated = 0.93

	// The load must fit one processor for this many windows before one is tried.
	minCalm = 10
	maxCalm = 600
)

// rule decides between one processor and all. The same load takes less CPU on one than
// on several, so only a trial shows whether one is enough. The zero rule uses all.
type rule struct {
	single  bool
	calm    int // consecutive windows in this state whose load fit one processor
	backoff int // calm windows needed beyond minCalm, after failed trials
}

// observe takes the CPU use of one window, in processors.
func (r *rule) observe(used float64) {
	r.calm++
	switch {
	case r.single && used > saturated:
		r.single, r.calm = false, 0
		r.backoff = min(4*r.backoff+minCalm, maxCalm-minCalm)
	case r.single && r.calm >= minCalm:
		r.backoff = 0 // the trial has succeeded
	case used >= 1:
		r.calm = 0
	case r.calm >= minCalm+r.backoff:
		r.single, r.calm = true, 0
	}
}
