// SPDX-License-Identifier: Apache-2.0

package recall

import (
	"context"
	"errors"
	"fmt"

	"paddock/internal/ops/past"
	"paddock/internal/ops/undo"
	"paddock/zk"
)

// Undo plans to bring back the deleted znodes that q selects and that the session could read at their deletion.
func (r *Reader) Undo(ctx context.Context, q past.Query) (*undo.Plan, error) {
	root := q.Path
	q.Path = r.abs(root)
	var target *undo.Target
	err := r.archive.alone(ctx, func() (err error) {
		target, err = undo.Deleted(ctx, r.files, q)
		return err
	})
	if err == nil {
		err = r.restrict(ctx, target)
	}
	if errors.Is(err, undo.ErrNothingDeleted) {
		return nil, fmt.Errorf("%w that you may read at or below %s in that time", undo.ErrNothingDeleted, root)
	} else if err != nil {
		return nil, err
	}
	target.Below(r.client.Chroot())
	plan, err := undo.NewPlan(ctx, r.client, target, undo.Options{Digests: r.rights.Digests, Old: r.rights.Old, NoFlags: true})
	if err != nil {
		return nil, err
	}
	for _, w := range plan.Writes {
		if w.Create && !r.allows(w.ACL) { // a parent of the root
			return nil, denied(w.Path)
		}
	}
	r.Warnings = append(r.Warnings, plan.Warnings()...)
	return plan, nil
}

func (r *Reader) restrict(ctx context.Context, target *undo.Target) error {
	var paths []string
	droppedThen, err := target.Restrict(func(at string, list []zk.ACL) bool {
		paths = append(paths, at)
		return r.allows(list)
	})
	if err != nil {
		return err
	}
	refused := map[string]bool{}
	if err := r.askServer(ctx, refused, paths...); err != nil {
		return err
	}
	droppedNow, err := target.Restrict(func(at string, _ []zk.ACL) bool { return !refused[at] })
	if droppedThen || droppedNow {
		r.files.Warnf("deleted znodes that you may not read are left out")
	}
	return err
}
