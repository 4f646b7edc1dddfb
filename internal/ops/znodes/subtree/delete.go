// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"slices"

	"paddock/internal/ops/progress"
	"paddock/internal/sys/spool"
	"paddock/proto"
	"paddock/zk"
)

// NewDeletion returns the writes that delete the znodes that are now at and below roots, and passes
// each of those to visit, parents first. The plan takes no other: it stops at a new child, and at a
// znode that was created again. It takes any value, or a busy subtree could never go.
// It fails with a *ForbiddenError if an ACL would stop it. No root may be at or below another.
func NewDeletion(ctx context.Context, site *Site, roots []string, visit func(*Node)) (*Copy, error) {
	p, c := emptyCopy(site, CopyOptions{}), site.Client
	add := func(n *Node) error {
		if n.Denied != nil {
			return n.Denied // nobody can say what the deletion would take
		}
		if err := p.permits.visit(ctx, n); err != nil {
			return err
		}
		p.permits.need(ctx, zk.PermDelete, n.Path)
		visit(n)
		return p.deletes.Add(step{Znode: Znode{Path: n.Path, Seen: Versions{n.Stat.Czxid, zk.AnyVersion, n.Stat.Aversion}}})
	}
	plan := func() error {
		for _, root := range roots {
			if reserved(c, root) {
				return ErrReserved
			}
			if err := zk.CheckPath(root); err != nil {
				return err
			}
		}
		if err := c.Sync(ctx, roots[0]); err != nil {
			return err
		}
		if err := p.permits.readAncestors(ctx, roots...); err != nil {
			return err
		}
		if err := walkAll(ctx, c, roots, Reading{ParentACL: true}, add); err != nil {
			return err
		}
		if err := p.permits.confirm(ctx); err != nil {
			return err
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

// PathsToDelete is like [Paths], but fails unless DeleteAll can delete all of them.
func PathsToDelete(ctx context.Context, site *Site, root string, line progress.Reporter,
	skipped func(error)) (*spool.List[string], error) {
	isReserved := slices.Contains([]string{proto.ZookeeperPath, proto.QuotaPath, proto.ConfigPath}, site.full(root))
	if root == "/" || isReserved && zk.CheckPath(root) == nil { // a session cannot delete its chroot either
		return nil, &zk.Error{Op: "delete", Path: root, Code: zk.ErrBadArguments}
	}
	permits := newPermits(site)
	reading := Reading{ParentACL: true}
	paths, unlisted, err := listPaths(ctx, site.Client, root, reading, line, skipped, func(n *Node) error {
		err := permits.visit(ctx, n)
		permits.need(ctx, zk.PermDelete, n.Path)
		return err
	})
	if err != nil {
		return nil, err
	}
	err = unlisted
	if err == nil {
		err = permits.confirm(ctx)
	}
	if err != nil {
		paths.Close()
		return nil, err
	}
	return paths, nil
}

// DeleteAll deletes a subtree in transactions of at most batch znodes, and returns their number.
// Unlike a [NewDeletion] it takes any znode at the listed paths, and goes on after a refused transaction, whose error
// it passes to failed. It deletes nothing if it cannot list everything, or if an ACL would stop it.
func DeleteAll(ctx context.Context, site *Site, root string, batch int, line progress.Reporter,
	failed func(error)) (int, error) {
	paths, err := PathsToDelete(ctx, site, root, line, failed)
	if err != nil {
		return 0, err
	}
	defer paths.Close()
	p := &Plan{Site: site, MaxRequest: site.maxRequest(), MaxZnodes: batch}
	p.stream = func(visit func(*Write) error) error {
		return paths.Backward(func(path *string) error { // children before parents
			return visit(&Write{Path: *path, Seen: Versions{Data: zk.AnyVersion}, Delete: true, mayReturn: true})
		})
	}
	p.failed = func(err error) error {
		line.Clear()
		failed(err)
		if Overtaken(err) || errors.Is(err, zk.ErrNoAuth) {
			return nil
		}
		return ErrUndeleted // the error is not about one znode, so the next batch would fail too
	}
	if err := p.count(); err != nil {
		return 0, err
	}
	deleted, err := p.Apply(ctx, line)
	if err == nil && deleted < paths.Len() {
		err = ErrUndeleted
	}
	return deleted, err
}
