// SPDX-License-Identifier: Apache-2.0

package backupmodel

import (
	"fmt"
	"slices"
	"time"
)

// An oracle says which states a restore may give, from the record of a history alone.
type oracle struct {
	runs    []*run // oldest first, without those that were refused
	related bool   // one cluster has got the other's data
}

// A run is a backup that succeeded or was killed.
type run struct {
	cluster      *cluster
	began, ended time.Time
	keepFor      time.Duration // 0 for a plain run
	stopped      bool          // the server was
	chain        string        // that it has reported; "" if it was killed, and may or may not have taken effect
	gaps         int           // of the cluster until then

	// addRun sets these.
	looksRestored bool // the cluster shares data with the other one, and its logs may not reach its last backup
	mayBeGone     bool // a later run was entitled to delete it
}

// An outcome is a state that a restore may give.
type outcome struct {
	state
	cluster *cluster
	kind    string // the event that it counts as
}

func (o outcome) String() string {
	return fmt.Sprintf("%s's %v of %s (%s)", o.cluster.name, o.znodes, stamp(o.since), o.kind)
}

// grace is how long after the end of the backups a time is still accepted, since clocks differ.
const grace = time.Minute

// addRun also notes what the run may delete: a backup is needed until a later one is older than --keep-for.
func (o *oracle) addRun(r *run) {
	previous := o.lastSuccess(r.cluster)
	r.looksRestored = o.related && (previous == nil || previous.gaps != r.gaps)
	o.runs = append(o.runs, r)
	if r.keepFor == 0 {
		return
	}
	limit := r.ended.Add(time.Second - r.keepFor) // chains are dated in whole seconds
	for i, old := range o.runs {
		isOwn := func(other *run) bool { return other.cluster == r.cluster || o.mayContinue(r.cluster, other) }
		replaces := func(later *run) bool { return later.began.Before(limit) && isOwn(later) }
		isReplaced := isOwn(old) && slices.ContainsFunc(o.runs[i+1:], replaces)
		// A successor with a short period must also honour that of the original.
		isPastItsPeriod := func(later *run) bool {
			return later.cluster == old.cluster && later.keepFor > 0 && r.ended.Sub(later.began) > later.keepFor
		}
		if isReplaced && (old.cluster == r.cluster || slices.ContainsFunc(o.runs[i:], isPastItsPeriod)) {
			old.mayBeGone = true
		}
	}
}

func (o *oracle) lastSuccess(c *cluster) *run {
	for _, r := range slices.Backward(o.runs) {
		if r.cluster == c && r.chain != "" {
			return r
		}
	}
	return nil
}

// keptRuns returns the successful runs of c that must still be restorable.
func (o *oracle) keptRuns(c *cluster) []*run {
	return slices.DeleteFunc(slices.Clone(o.runs), func(r *run) bool {
		return r.cluster != c || r.chain == "" || r.mayBeGone
	})
}

func (o *oracle) hasBackup(c *cluster) bool { return len(o.keptRuns(c)) > 0 }

// shared reports whether two clusters have written to the destination.
func (o *oracle) shared() bool {
	return slices.ContainsFunc(o.runs, func(r *run) bool { return r.cluster != o.runs[0].cluster })
}

// mayContinue reports whether heir may pass for the successor of the cluster of r. That is the exception of decision
// 0024: it lasts from a restored copy's first run until the original's next one. Backups cannot show which of two
// clusters is the copy, so it also holds for an original whose logs no longer reach its backups.
func (o *oracle) mayContinue(heir *cluster, r *run) (claimed bool) {
	for _, later := range o.runs[slices.Index(o.runs, r)+1:] {
		switch {
		case later.cluster == heir && heir != r.cluster:
			claimed = claimed || later.looksRestored
		case later.cluster == r.cluster && later.gaps == r.gaps && later.chain != "" && !later.stopped:
			claimed = false
		}
	}
	return claimed
}

// successorOf returns the cluster that may pass for the successor of c now, or nil.
func (o *oracle) successorOf(c *cluster) (heir *cluster) {
	for _, r := range o.runs {
		switch {
		case r.cluster != c && r.looksRestored:
			heir = r.cluster
		case r.cluster == c && r.chain != "" && !r.stopped:
			heir = nil
		}
	}
	return heir
}

// allowedAt returns what a restore of the series of c may give for a time.
func (o *oracle) allowedAt(c *cluster, at time.Time) []outcome {
	allowed := o.heldAt(c, at, exact)
	if heir := o.successorOf(c); heir != nil {
		allowed = append(allowed, o.heldAt(heir, at, tookOver)...)
	}
	for _, r := range o.runs {
		if r.cluster != c && !r.began.Before(at) && o.mayContinue(c, r) {
			return append(allowed, outcomesOf(r.cluster, at, at, inherited)...)
		}
	}
	return allowed
}

// heldAt returns the state of c at a time. If no backup of c is that late, it adds those within the grace before.
func (o *oracle) heldAt(c *cluster, at time.Time, kind string) []outcome {
	allowed := outcomesOf(c, at, at, kind)
	if last := o.lastSuccess(c); last == nil || last.began.Before(at) {
		allowed = append(allowed, outcomesOf(c, at.Add(-grace), at, "restore within the grace")...)
	}
	return allowed
}

// allowedLatest returns what a restore of the series of c may give without a time.
func (o *oracle) allowedLatest(c *cluster) []outcome {
	allowed := o.lastSaved(c, exact)
	if heir := o.successorOf(c); heir != nil {
		allowed = append(allowed, o.lastSaved(heir, tookOver)...)
	}
	return allowed
}

// lastSaved returns the state of c at its last successful run, and those that killed runs may have saved since.
func (o *oracle) lastSaved(c *cluster, kind string) []outcome {
	var from, to time.Time
	for _, r := range o.runs {
		if r.cluster != c {
			continue
		}
		to = r.began
		if r.chain != "" || from.IsZero() {
			from = r.began
		}
	}
	return outcomesOf(c, from, to, kind)
}

func outcomesOf(c *cluster, from, to time.Time, kind string) (all []outcome) {
	for _, s := range c.between(from, to) {
		all = append(all, outcome{s, c, kind})
	}
	return all
}
