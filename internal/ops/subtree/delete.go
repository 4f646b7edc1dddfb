// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"slices"
	"strings"

	"paddock/internal/ops/progress"
	"paddock/zk"
)

// ErrUndeleted means that DeleteAll left some znodes.
var ErrUndeleted = errors.New("some of the subtree could not be deleted")

// DeleteAll deletes a subtree in transactions of at most batch znodes, and returns their number.
// Unlike a [Plan] it takes any version, and goes on after a refused transaction, whose error it
// passes to failed. It deletes nothing if it cannot list everything.
func DeleteAll(ctx context.Context, c *zk.Client, root string, batch int, line progress.Reporter, failed func(error)) (int, error) {
	paths, err := Paths(ctx, c, root, line, failed)
	if err != nil {
		return 0, err
	}
	slices.Reverse(paths) // children before parents
	line.Start("deleting", int64(len(paths)), "znodes")
	defer line.Clear()
	deleted := 0
	for _, part := range batches(paths, batch, MaxRequest, func(p string) int { return opBytes + len(c.Chroot()) + len(p) }) {
		ops := make([]zk.Op, len(part))
		for i, p := range part {
			ops[i] = zk.DeleteOp(p, zk.AnyVersion)
		}
		if _, err := c.Multi(ctx, ops...); err == nil {
			deleted += len(part)
		} else {
			line.Clear()
			failed(err)
			if e, ok := errors.AsType[*zk.Error](err); !ok || !strings.Contains(e.Op, "[") {
				break // the error is not about one znode, so the next batch would fail too
			}
		}
		line.Add(int64(len(part)))
	}
	if deleted < len(paths) {
		return deleted, ErrUndeleted
	}
	return deleted, nil
}
