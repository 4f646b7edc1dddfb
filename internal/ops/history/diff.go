// SPDX-License-Identifier: Apache-2.0

package history

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"paddock/internal/data/tree"
	"paddock/internal/ops/inspect"
	"paddock/internal/ops/progress"
	"paddock/proto"
)

// Diff prints the znodes of a subtree that differ between two moments, parents first.
func (t *Tool) Diff(ctx context.Context) error {
	from, err := t.files.Tree(ctx, t.Since)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := t.files.Tree(ctx, t.Until)
	if err != nil {
		return err
	}
	defer to.Close()
	d := &differ{Tool: t, old: from.Tree.View(0), new: to.Tree.View(0)}
	defer d.old.Close()
	defer d.new.Close()
	if d.old.Find(t.Path) == 0 && d.new.Find(t.Path) == 0 {
		t.files.Warn(fmt.Sprintf("%s exists neither at %s nor at %s", t.Path, from.Point, to.Point))
	}
	progress.Or(t.files.Progress).Start("comparing", 0, "znodes")
	defer progress.Or(t.files.Progress).Clear()
	if err := d.subtree(ctx, t.Path); err != nil {
		return err
	}
	if err := t.print("from", from.Zxid.String(), "to", to.Zxid.String(), "different", d.count); err != nil || d.count == 0 {
		return err
	}
	return inspect.ErrDifferent
}

type differ struct {
	*Tool
	old, new tree.View
	count    int
}

func (d *differ) subtree(ctx context.Context, path string) error {
	a, b := d.old.Find(path), d.new.Find(path)
	progress.Or(d.files.Progress).Add(1)
	if err := cmp.Or(ctx.Err(), d.znode(path, a, b)); err != nil {
		return err
	}
	children := append(childPaths(d.old, a), childPaths(d.new, b)...)
	slices.Sort(children)
	for _, child := range slices.Compact(children) {
		if err := d.subtree(ctx, child); err != nil {
			return err
		}
	}
	return nil
}

func childPaths(v tree.View, r tree.Ref) (paths []string) {
	if r != 0 {
		v.Children(r, func(child tree.Ref) { paths = append(paths, v.Path(child)) })
	}
	return paths
}

func (d *differ) znode(path string, a, b tree.Ref) error {
	change := d.change(path, a, b)
	if change == "" {
		return nil
	}
	d.count++
	fields := []any{"change", change, "path", path}
	if a != 0 {
		fields = d.withData(append(fields, "oldVersion", d.old.Stat(a).Version), "oldData", d.old.Data(a))
	}
	if b != 0 {
		fields = d.withData(append(fields, "version", d.new.Stat(b).Version), "data", d.new.Data(b))
	}
	if a != 0 && b != 0 && !d.sameACL(a, b) {
		fields = append(fields, "oldAcl", inspect.ACLList(d.old.ACL(a)), "acl", inspect.ACLList(d.new.ACL(b)))
	}
	return d.print(fields...)
}

// change names how a znode differs, or returns "". Its children have their own lines.
func (d *differ) change(path string, a, b tree.Ref) string {
	switch {
	case a == 0 && b == 0:
		return ""
	case a == 0:
		return "created"
	case b == 0:
		return "deleted"
	}
	switch x, y := d.old.Stat(a), d.new.Stat(b); {
	case !bytes.Equal(d.old.Data(a), d.new.Data(b)) || !d.sameACL(a, b):
		return "changed"
	case path == proto.ConfigPath: // a server stamps it without a transaction
	case x.Czxid != y.Czxid || x.Mzxid != y.Mzxid || x.Aversion != y.Aversion:
		return "rewritten"
	}
	return ""
}

func (d *differ) sameACL(a, b tree.Ref) bool { return slices.Equal(d.old.ACL(a), d.new.ACL(b)) }
