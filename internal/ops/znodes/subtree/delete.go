// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"strings"

	"paddock/internal/ops/progress"
	"paddock/zk"
)

// NewDeletion returns the writes that delete the znodes that are now at and below roots, and passes
// each of those to visit, parents first. The plan takes no other: it stops at a new child, and at a
// znode that was created again. It takes any value, or a busy subtree could never go.
// No root may be at or below another.
func NewDeletion(ctx context.Context, c *zk.Client, roots []string, visit func(*Node)) (*Copy, error) {
	p := emptyCopy(c, CopyOptions{})
	add := func(n *Node) error {
		if n.Denied != nil {
			return n.Denied // nobody can say what the deletion would take
		}
		visit(n)
		return p.deletes.Add(step{Znode: Znode{Path: n.Path, Seen: Versions{n.Stat.Czxid, zk.AnyVersion, n.Stat.Aversion}}})
	}
	plan := func() error {
		for _, root := range roots {
			if reserved(c, root) {
				return ErrReserved
			}
			if err := c.Sync(ctx, root); err != nil {
				return err
			}
			if err := Walk(ctx, c, root, Reading{}, add); err != nil {
				return err
			}
		}
		return p.schedule(ctx)
	}
	if err := plan(); err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// ErrUndeleted means that DeleteAll left some znodes.
var ErrUndeleted = errors.New("some of the subtree could not be deleted")

// DeleteAll deletes a subtree in transactions of at most batch znodes, and returns their number.
// Unlike a [Plan] it takes any version, and goes on after a refused transaction, whose error it
// passes to failed. It deletes nothing if it cannot list everything.
func DeleteAll(ctx context.Context, c *zk.Client, root string, batch int, line progress.Reporter, failed func(error)) (int, error) {
	paths, unlisted, err := Paths(ctx, c, root, line, failed)
	if err != nil {
		return 0, err
	}
	defer paths.Close()
	if unlisted != nil {
		return 0, unlisted
	}
	line.Start("deleting", int64(paths.Len()), "znodes")
	defer line.Clear()
	deleted := 0
	b := batcher[zk.Op]{maxItems: batch, maxBytes: MaxRequest, send: func(ops []zk.Op) error {
		if _, err := c.Multi(ctx, ops...); err == nil {
			deleted += len(ops)
		} else {
			line.Clear()
			failed(err)
			if e, ok := errors.AsType[*zk.Error](err); !ok || !strings.Contains(e.Op, "[") {
				return ErrUndeleted // the error is not about one znode, so the next batch would fail too
			}
		}
		line.Add(int64(len(ops)))
		return nil
	}}
	err = paths.Backward(func(p *string) error { // children before parents
		return b.add(zk.DeleteOp(*p, zk.AnyVersion), opBytes+len(c.Chroot())+len(*p))
	})
	if err == nil {
		err = b.flush()
	}
	if err == nil && deleted < paths.Len() {
		err = ErrUndeleted
	}
	return deleted, err
}
