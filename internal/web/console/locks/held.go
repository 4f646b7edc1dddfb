// SPDX-License-Identifier: Apache-2.0

package locks

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"paddock/internal/data/change"
	"paddock/internal/data/contender"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/visible"
	"paddock/zk"
)

// heldFromCreation is for recipes whose holders create their znode only when they get their turn.
func (l *Lock) heldFromCreation() {
	for i := range l.Holders {
		l.Holders[i].Held = l.Holders[i].Since
	}
}

// markUnwaited sets Held of the holders that cannot have waited. A wait ends with a deletion in dir,
// so those are the first child that dir ever had, and one since whose arrival none was deleted.
func (r reader) markUnwaited(l *Lock, dir string) error {
	stat, exists, err := r.c.Exists(r.ctx, dir)
	if !exists {
		return err
	}
	for i, p := range l.Holders {
		if strings.HasSuffix(p.Path, "0000000000") || stat.Pzxid == p.created || stat.Cversion == stat.NumChildren {
			l.Holders[i].Held = p.Since
		}
	}
	return nil
}

// ErrNoHolder means that a znode waits, or is no part of a lock or an election.
var ErrNoHolder = errors.New("the znode holds no lock")

// blockers returns a test for the siblings that the znode with this name must wait for, if it contends for anything.
func blockers(name string) (waitsFor func(sibling string) bool, contends bool) {
	switch {
	case name == hadoopLock:
		return func(string) bool { return false }, true
	case solrCandidate.MatchString(name):
		return func(sibling string) bool {
			return solrLine([]string{min(name, sibling), max(name, sibling)})[0] != name
		}, true
	}
	self, contends := contender.Parse(name)
	return func(sibling string) bool { return self.Blocker([]string{sibling}) != "" }, contends
}

// HeldSince returns when the znode at holder got its lock or its lead: when the last one that it had to
// wait for was deleted, or else at its creation. The error is past.ErrNotCovered if the files cannot tell.
func HeldSince(ctx context.Context, c *zk.Client, history *visible.Reader, holder string) (time.Time, error) {
	dir := path.Dir(holder)
	_, own, err := c.Get(ctx, holder)
	if err != nil {
		return time.Time{}, err
	}
	names, parent, err := c.ChildrenWithStat(ctx, dir)
	if err != nil {
		return time.Time{}, err
	}
	waitsFor, ok := blockers(path.Base(holder))
	if !ok || slices.ContainsFunc(names, waitsFor) {
		return time.Time{}, fmt.Errorf("%s: %w", holder, ErrNoHolder)
	}
	unknown := fmt.Errorf("%w: the transaction logs are missing some changes to %s since the holder "+
		"requested the lock", past.ErrNotCovered, dir)
	q, current := past.Query{Path: dir, Since: past.AtZxid(own.Czxid)}, false
	for {
		page, err := history.List(ctx, q, visible.Filter{}, visible.Limits{Changes: 1000, Transactions: 1000})
		if err != nil {
			return time.Time{}, err
		} else if len(page.Gaps) > 0 {
			return time.Time{}, unknown
		}
		for _, e := range page.Entries { // the newest first
			if current = current || e.Zxid >= parent.Pzxid; !current {
				return time.Time{}, unknown
			}
			freed := e.Op == change.Delete && path.Dir(e.Path) == dir && waitsFor(path.Base(e.Path))
			if freed || e.Zxid == own.Czxid {
				return e.Time.UTC(), nil
			}
		}
		if page.Older == 0 {
			return time.Time{}, unknown
		}
		q.Until = past.AtZxid(page.Older).Before()
	}
}
