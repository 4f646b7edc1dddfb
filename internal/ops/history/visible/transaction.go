// SPDX-License-Identifier: Apache-2.0

package visible

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"paddock/internal/data/change"
	"paddock/internal/data/tree"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
	"paddock/proto"
	"paddock/zk"
)

const (
	maxBurst = time.Second // the longest series of deletions that counts as one recursive deletion without asking
	maxPause = time.Minute // between two transactions of one recursive deletion
	maxStall = time.Hour   // the longest pause that still gets a warning
)

// ErrAmbiguous means that a parent's deletion follows those of its descendants slowly. The files cannot tell a slow
// recursive deletion from a consumer that finishes its jobs and then removes their queue.
var ErrAmbiguous = errors.New("the same session deleted other znodes in this subtree earlier")

// Transaction returns the arguments of UndoAll that revert all of transaction z, which has changed something at or
// below at. If z ends a series of deletions in its subtree, earlier says whether to include them. If that is nil,
// a quick series is included, and for a slow one it returns ErrAmbiguous with the arguments for z alone.
// The session may be unable to read the query's path, so the caller must show it only after UndoAll has succeeded.
func (r *Reader) Transaction(ctx context.Context, at string, z proto.Zxid,
	earlier *bool) (past.Query, undo.Kinds, error) {
	var last past.Change
	var ephemerals []string
	root, onlyDeletes, outside := "", true, false
	q := past.Query{Since: past.AtZxid(z), Until: past.AtZxid(z)}
	err := r.files.Changes(ctx, q, func(c past.Change) error {
		if !tree.Contains(r.abs("/"), c.Path) {
			outside = true
			return nil
		}
		if c.Op == change.Create && c.Owner == c.Session {
			ephemerals = append(ephemerals, r.rel(c.Path))
		}
		root = cmp.Or(root, c.Path)
		for !tree.Contains(root, c.Path) {
			root = path.Dir(root)
		}
		last, onlyDeletes = c, onlyDeletes && c.Op == change.Delete
		return nil
	}, func(past.Gap) error { return nil })
	if err != nil {
		return q, undo.Kinds{}, err
	}
	if root == "" || last.Op == change.SetACL || !tree.Contains(root, r.abs(at)) {
		return q, undo.Kinds{}, undo.ErrNothingChanged
	}
	if outside {
		r.unreachable = "it also changed znodes outside the chroot"
	}
	r.noteEphemerals(ctx, ephemerals, z)
	q.Path = r.rel(root)
	if !onlyDeletes || last.Path != root {
		return q, undo.Kinds{Values: true, ACLs: true, Creates: true}, nil // a multi can replace a znode
	}
	q.Sessions = []int64{last.Session}
	if earlier != nil && !*earlier {
		return q, undo.Kinds{}, nil
	}
	start, ok := r.deletionStart(ctx, last, earlier != nil)
	if !ok {
		return q, undo.Kinds{}, ErrAmbiguous
	}
	q.Since = past.AtZxid(start)
	return q, undo.Kinds{}, nil
}

// The errors of UndoAll.
var (
	ErrConflict   = errors.New("later changes conflict with this undo, so nothing was written")
	ErrMoved      = errors.New("this undo could lose a moved znode, so nothing was written")
	ErrOnlyInPart = errors.New("the transaction cannot be reverted as a whole, so nothing was written")
)

// UndoAll plans to revert all that Transaction has returned, except ephemeral znodes, or fails.
// After ErrConflict, overwrite can discard the later changes. After ErrMoved, it deletes the znode anyway.
func (r *Reader) UndoAll(ctx context.Context, q past.Query, kinds undo.Kinds, overwrite bool) (*undo.Plan, error) {
	opt := undo.Options{Merge: true, Later: undo.JudgeByPresent}
	if overwrite {
		opt.Later, kinds.Values, kinds.ACLs = undo.DiscardLater, true, true
	}
	plan, err := r.planUndo(ctx, q, kinds, opt)
	if err != nil {
		return nil, err
	}
	if r.unreachable != "" {
		return nil, fmt.Errorf("%w: %s", ErrOnlyInPart, r.unreachable)
	}
	left := plan.Left()
	left = slices.DeleteFunc(left, func(l undo.Left) bool {
		return l.Reason == undo.Merged || l.Reason == undo.LostEphemeral
	})
	if len(left) == 0 {
		return plan, nil
	}
	if overwrite {
		return nil, fmt.Errorf("%w: %s: %s", ErrOnlyInPart, left[0].Path, left[0].Why())
	}
	if _, err := r.UndoAll(ctx, q, kinds, true); err != nil { // so overwrite would not help
		return nil, err
	}
	if i := slices.IndexFunc(left, func(l undo.Left) bool { return l.Reason != undo.Moved }); i >= 0 {
		return nil, fmt.Errorf("%w: %s: %s", ErrConflict, left[i].Path, left[i].Why())
	}
	return nil, fmt.Errorf("%w: %s: %s", ErrMoved, left[0].Path, left[0].Why())
}

// noteEphemerals warns of the ephemeral znodes that transaction z has created, because Undo deletes none.
// It names only those that the session can read.
func (r *Reader) noteEphemerals(ctx context.Context, paths []string, z proto.Zxid) {
	unnamed := len(paths) > maxListed
	for _, at := range paths[:min(len(paths), maxListed)] {
		_, stat, err := r.client.Get(ctx, at)
		if err == nil && stat.Czxid == z {
			r.files.Warnf("%s is left: it is ephemeral, so it stays until its session ends", at)
		}
		unnamed = unnamed || err != nil && !errors.Is(err, zk.ErrNoNode)
	}
	if unnamed {
		r.files.Warnf("the transaction created other ephemeral znodes, which stay until their session ends")
	}
}

// deletionStart returns the first transaction of the recursive deletion that ends with last. Since then, that
// session has done nothing else in the subtree, and has never paused for long.
// It reports false if that took longer than maxBurst, unless mayBeSlow.
func (r *Reader) deletionStart(ctx context.Context, last past.Change, mayBeSlow bool) (proto.Zxid, bool) {
	first := last.Point
	for {
		earlier, didMore := r.deletionBefore(ctx, last, first, maxPause)
		if !mayBeSlow && earlier.Zxid != 0 && last.Time.Sub(earlier.Time) > maxBurst {
			return 0, false
		}
		if didMore {
			return cmp.Or(earlier.Zxid, first.Zxid), true
		}
		if earlier.Zxid == 0 {
			break
		}
		first = earlier
	}
	if stalled, _ := r.deletionBefore(ctx, last, first, maxStall); stalled.Zxid != 0 {
		r.files.Warnf("the same session deleted more in this subtree over a minute earlier, and that is not " +
			"restored: use Undo deletions")
	}
	return first.Zxid, true
}

// deletionBefore looks at what the session of last did in its subtree, in the span before end. It returns the first
// deletion that only deletions follow, or a zero Point, and whether the session made any other change.
func (r *Reader) deletionBefore(ctx context.Context, last past.Change, end past.Point,
	span time.Duration) (first past.Point, didMore bool) {
	since := end.Time.Add(-span)
	if last.SessionStart.After(since) {
		since = last.SessionStart
	}
	q := past.Query{Path: last.Path, Since: past.AtTime(since), Until: past.AtZxid(end.Zxid).Before(),
		Who: past.Who{Sessions: []int64{last.Session}}}
	var other proto.Zxid
	// The files need not reach back that far, so an error only means that they show no earlier deletion.
	_ = r.files.Changes(ctx, q, func(c past.Change) error {
		if c.Op != change.Delete {
			first, other = past.Point{}, c.Zxid
		} else if first.Zxid == 0 && c.Zxid != other {
			first = c.Point
		}
		return nil
	}, func(past.Gap) error { return nil })
	return first, other != 0
}
