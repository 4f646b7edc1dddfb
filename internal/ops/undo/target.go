// SPDX-License-Identifier: Apache-2.0

// Package undo brings earlier znodes back into a running server, by ordinary writes (docs/data/history.md#undo).
//
// [Deleted] and [At] read a [Target] from snapshots and logs. [NewPlan] compares it with a server,
// and [Plan.Apply] writes the difference. Each write names the version that the plan saw, so it
// stops at a change by another client. After any stop, a new plan does what is left.
package undo

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"paddock/internal/data/tree"
	"paddock/internal/ops/past"
	"paddock/proto"
)

// A Target is a set of znodes that should exist, with all their parents.
type Target struct {
	root      string
	chroot    string // that the paths lack
	znodes    map[string]*wanted
	overwrite bool       // the znodes replace the subtree at root
	known     proto.Zxid // the files have every change up to this one
}

// wanted is a znode of a Target. Its counter is the highest that its path has had.
type wanted struct {
	znode
	parentOnly bool // it is wanted only for the sake of a descendant
	gone       bool // at the end of the files
}

// ErrNothingDeleted means that a query matches nothing.
var ErrNothingDeleted = errors.New("no client deleted a persistent znode")

// Deleted returns the znodes that clients deleted, each as it was before its last selected deletion.
func Deleted(ctx context.Context, files *past.Files, s past.Query) (*Target, error) {
	r, err := newReplay(ctx, files, s.Path, s.Since.Before())
	if err != nil {
		return nil, err
	}
	until, err := files.Resolve(ctx, s.Until)
	if err != nil {
		return nil, err
	}
	deleted := map[string]*znode{}
	err = r.run(ctx, func(c past.Change, z *znode) {
		if c.Txn != proto.OpDeleteContainer && c.Zxid <= until.Zxid && s.HasSession(c.Session) {
			deleted[z.path] = z
		}
	})
	if err != nil {
		return nil, err
	}
	if r.gap != nil && r.gap.After.Zxid < until.Zxid {
		return nil, fmt.Errorf("%w the changes between %s and %s: choose --since and --until on one side, or another server's files",
			past.ErrNotCovered, r.gap.After, r.gap.Before)
	}
	t := newTarget(s.Path, deleted)
	if len(t.znodes) == 0 {
		return nil, fmt.Errorf("%w at or below %s from %s to %s (paddock history lists the changes)",
			ErrNothingDeleted, s.Path, s.Since, until)
	}
	t.takeCounters(r)
	return t, nil
}

// At returns the subtree at root as it was at m.
func At(ctx context.Context, files *past.Files, root string, m past.Moment) (*Target, error) {
	r, err := newReplay(ctx, files, root, m)
	if err != nil {
		return nil, err
	}
	t := newTarget(root, r.znodes)
	if len(t.znodes) == 0 {
		return nil, fmt.Errorf("there was no persistent znode %s at %s (paddock history lists its changes)", root, r.known)
	}
	t.overwrite = true
	// Later logs only add to the counters. If they are damaged, the plan warns of that.
	if err := r.run(ctx, func(past.Change, *znode) {}); err != nil && ctx.Err() != nil {
		return nil, err
	}
	t.takeCounters(r)
	return t, nil
}

// newTarget copies the znodes that are at or below root, and adds their parents.
func newTarget(root string, znodes map[string]*znode) *Target {
	t := &Target{root: root, znodes: map[string]*wanted{}}
	for _, path := range slices.Sorted(maps.Keys(znodes)) { // parents come first
		if z := znodes[path]; tree.Contains(root, path) {
			t.znodes[path] = &wanted{znode: *z}
			for z = z.parent; z != nil && t.znodes[z.path] == nil; z = z.parent {
				t.znodes[z.path] = &wanted{znode: *z, parentOnly: true}
			}
		}
	}
	return t
}

// takeCounters adds what a finished replay knows of the time after the znodes' state.
func (t *Target) takeCounters(r *replay) {
	t.known = r.known
	for path, w := range t.znodes {
		last := r.znodes[path]
		if w.counter, w.gone = max(w.counter, r.deleted[path]), last == nil; !w.gone {
			w.counter = max(w.counter, last.counter)
		}
	}
}
