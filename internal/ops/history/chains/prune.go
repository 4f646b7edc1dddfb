// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/store"
)

// abandoned is how long nothing is written to an unfinished chain in S3 before it counts as a leftover.
const abandoned = time.Hour

// tidy looks at the target after a run. It warns of other histories, and removes the leftovers of interrupted runs.
// With expire it also removes the server's own chains that are too old.
func (r *run) tidy(ctx context.Context, expire bool) error {
	t, err := survey(ctx, r.store)
	if err != nil {
		return err
	}
	t.warnOfStrays(r.warnf)
	own := lineOf(t.lines, r.own)
	others, err := r.ofOtherEnsembles(ctx, t, own)
	if err != nil {
		return err
	}
	if len(others) > 0 {
		r.Others = len(others)
		r.warnf("%s also holds the backups of another ensemble or of an earlier one. They do not expire, "+
			"and a restore must specify a backup series; this server's series is %s. "+
			"Give each ensemble its own destination, and remove unneeded series with paddock backup series:%s",
			t.top, t.historyOf(own).name(), describe(others))
	}
	for _, c := range t.all {
		if c.unfinished() && (r.dir || time.Since(c.lastWritten()) > abandoned) {
			err := c.remove(ctx)
			isLeftToBucket := !expire && errors.Is(err, store.ErrRefused)
			if err != nil && !isLeftToBucket {
				return err
			}
		}
	}
	if !expire || own == nil {
		return nil
	}
	old, err := t.historyOf(own).expired(ctx, own, time.Now().Add(-r.KeepFor))
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(t.all, func(c *chain) bool { return c.archived }); i >= 0 {
		r.warnf("--keep-for does not remove archived chains, such as %s: let the bucket expire them", t.all[i])
	}
	old, spared := spareOld(old, r.KeepFor)
	for _, c := range old {
		if err := c.remove(ctx); err != nil {
			return err
		}
		r.Removed = append(r.Removed, c.String())
	}
	return spared
}

// spareOld returns the expired chains that a run may remove, and an error if there are others. A period of minutes
// beside chains that are days old was probably meant as months.
func spareOld(expired []*chain, keepFor time.Duration) ([]*chain, error) {
	isOld := func(c *chain) bool {
		ended := c.ended() // for a chain at the top that has lost its manifest
		return time.Since(cmp.Or(c.begun, ended)) > 24*time.Hour
	}
	rest := slices.DeleteFunc(slices.Clone(expired), isOld)
	if keepFor >= time.Hour || len(rest) == len(expired) {
		return expired, nil
	}
	return rest, fmt.Errorf("--keep-for is less than an hour (m means minutes), so the chains that are older than "+
		"a day are kept (%d of them): to let them expire, use --keep-for 1h", len(expired)-len(rest))
}

// ofOtherEnsembles returns the histories that the server has not written. It leaves out those that its logs pass
// through: two members that make their first runs at once begin two histories, which the next run joins.
func (r *run) ofOtherEnsembles(ctx context.Context, t *target, own *line) (others []*history, err error) {
	if own == nil {
		return nil, nil
	}
	for _, h := range t.others(own) {
		passes, err := h.last().passedBy(ctx, r.Options.Options)
		if err != nil {
			return nil, err
		}
		if !passes || h.last().blank() {
			others = append(others, h)
		}
	}
	return others, nil
}

// RemoveHistory removes the chains of the history with this name, and returns their paths, also after an error.
// A number is not enough here: one wrong digit would remove another ensemble's backups.
func RemoveHistory(ctx context.Context, s store.Store, name string, dryRun bool) (removed []string, err error) {
	if _, isDir := s.(store.Dir); isDir && !dryRun && isTarget(s.Path("")) {
		unlock, err := lockDir(ctx, s.Path(""))
		if err != nil {
			return nil, err
		}
		defer unlock()
	}
	t, err := survey(ctx, s)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(t.histories, func(h *history) bool { return h.name() == name })
	switch {
	case i < 0:
		return nil, fmt.Errorf("%s has no backup series with the full name %q, so nothing was removed%s",
			t.top, name, describe(t.histories))
	case len(t.histories) == 1:
		return nil, fmt.Errorf("%s is the only backup series in %s, so nothing was removed", name, t.top)
	}
	// The oldest chain goes last, so that the rest keeps its name for a second attempt.
	for _, c := range slices.Backward(chainsOf(t.histories[i].lines...)) {
		if !dryRun {
			if err := c.remove(ctx); err != nil {
				return removed, err
			}
		}
		removed = append(removed, c.String())
	}
	return removed, nil
}

// An Old is a chain that a run would remove.
type Old struct {
	Chain string    // its path
	Ended time.Time // its last run
}

// Expired returns the chains in s that a run removes if it keeps the time after limit. It changes nothing.
// It fails where the run would. It calls server only if s holds several histories,
// and otherwise takes the one for the server's.
func Expired(ctx context.Context, s store.Store, limit time.Time, server func() (backup.Options, error)) (found []Old, err error) {
	t, err := survey(ctx, s)
	if err != nil || len(t.histories) == 0 {
		return nil, err
	}
	own := t.histories[0].last()
	if len(t.histories) > 1 {
		opt, err := server()
		if err != nil {
			return nil, fmt.Errorf("%s holds backups of several ensembles, "+
				"and the server's data files (--from) are needed to determine whose backups would expire: %w",
				t.top, err)
		}
		own, err = t.ownLine(ctx, opt)
		if err != nil || own == nil {
			return nil, err
		}
	}
	old, err := t.historyOf(own).expired(ctx, own, limit)
	if err == nil {
		old, err = spareOld(old, time.Since(limit))
	}
	for _, c := range old {
		found = append(found, Old{c.String(), c.ended()})
	}
	return found, err
}

// expired returns the chains of h whose last run was before limit, and which an intact chain has replaced before limit.
// So the data as it was at limit stays, even if the runs have failed since then. own is the line of the run.
func (h *history) expired(ctx context.Context, own *line, limit time.Time) (old []*chain, err error) {
	var candidates []*line
	for _, l := range slices.Concat(h.lines, h.replaced) {
		if l == own || l.hasEnded(limit) {
			candidates = append(candidates, l)
		}
	}
	all := chainsOf(candidates...)
	for _, keep := range slices.Backward(chainsOf(h.lines...)) {
		earlier := slices.DeleteFunc(slices.Clone(all), func(c *chain) bool { return c.name >= keep.name })
		if len(earlier) == 0 || !keep.begun.Before(limit) {
			continue
		}
		if err := keep.checkRestorable(ctx); isDamage(err) || isArchived(err) {
			continue
		} else if err != nil {
			return nil, err
		}
		for _, c := range slices.Backward(earlier) {
			if err := c.load(ctx); err != nil && !isDamage(err) && !isArchived(err) {
				return nil, err
			}
			c.archived = c.archived || c.probeArchived(ctx, slices.Collect(maps.Keys(c.objects))...) != nil
			if c.archived {
				continue
			}
			// The age of a future-dated chain is unknown, so it expires together with a later chain.
			if c.ended().Before(limit) || past.InFuture(c.ended()) && len(old) > 0 {
				old = slices.Insert(old, 0, c)
			}
		}
		break
	}
	return old, nil
}

// unknownKeep stands for the --keep-for of a line whose last run has noted none.
const unknownKeep = 7 * 24 * time.Hour

// hasEnded reports whether l has had no run since limit, nor within its own --keep-for. Until its next run, a live
// ensemble seems to be continued by its restored copy. A copy with a short --keep-for would then remove all its backups.
func (l *line) hasEnded(limit time.Time) bool {
	if l.head == nil {
		return !l.archived()
	}
	keepFor := cmp.Or(time.Duration(l.head.KeepSeconds)*time.Second, unknownKeep)
	return l.head.Time.Before(limit) && time.Since(l.head.Time) > keepFor
}

// ended returns the time of the last run, after load.
func (c *chain) ended() time.Time {
	if c.Manifest == nil {
		return c.lastWritten()
	}
	return c.Time
}

// lastWritten goes by the clock of the store.
func (c *chain) lastWritten() (t time.Time) {
	for _, o := range c.objects {
		if o.Written.After(t) {
			t = o.Written
		}
	}
	return t
}
