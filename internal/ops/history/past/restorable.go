// SPDX-License-Identifier: Apache-2.0

package past

import (
	"cmp"
	"context"
	"fmt"
	"time"
)

// restoreSlack allows for a time that is rounded up, or comes from another clock.
const restoreSlack = time.Minute

// CheckRestorable refuses a moment for which Tree would return other data than a restore is meant to bring back.
// Commands that only read get a warning instead.
func (f *Files) CheckRestorable(ctx context.Context, m Moment) error {
	if err := f.CheckBegun(ctx, m); err != nil {
		return err
	}
	if m.kind == byZxid {
		return nil
	}
	l, err := f.listFrom(ctx, m)
	if err != nil {
		return err
	}
	if f.checked.Manifest != nil {
		return l.checkReached(m)
	}
	return l.checkNotEmpty(m)
}

// checkReached refuses a time after the end of a backup. The server may have had any number of writes since.
func (l *listing) checkReached(m Moment) error {
	end := l.checked.Reached()
	if m.kind != byTime || m.time.Sub(end) <= restoreSlack {
		return nil
	}
	last, _, err := l.resolve(Moment{})
	if err != nil { // Tree reports damage if it matters
		return l.ctx.Err()
	}
	if last.Time.After(end) { // the leader's clock is ahead of the backup job's
		end = last.Time
	}
	if m.time.Sub(end) <= restoreSlack {
		return nil
	}
	return fmt.Errorf("%w %s: the backup ends at %s; name that time or an earlier one, or now for its latest state",
		ErrNotCovered, m, AtTime(end))
}

// checkNotEmpty refuses an empty tree from snapshots without logs. That is how a quiet server's dataDir looks
// without its dataLogDir. Snapshots with data pass, because they may be all that is left.
func (l *listing) checkNotEmpty(m Moment) error {
	if _, packed := l.Disk.(*archive); packed || len(l.logs) > 0 {
		return nil
	}
	root, at, err := l.Znode(l.ctx, m, "/")
	if err != nil || root != nil && root.Stat.NumChildren > 1 { // /zookeeper is always there
		return err
	}
	return fmt.Errorf("%s has no logs, and its snapshot has no client's znode, so the tree would be empty: "+
		"if the logs are elsewhere, name the zoo.cfg or DATADIR,DATALOGDIR; to restore the empty tree, name the zxid %s",
		cmp.Or(l.LogDir, l.DataDir), at.Zxid)
}

// ranAfter reports whether the files are a backup that has every transaction until t.
func (f *Files) ranAfter(t time.Time) bool {
	return f.checked.Manifest != nil && !f.checked.Reached().Before(t) && !InFuture(f.checked.Reached())
}
