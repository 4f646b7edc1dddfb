// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"slices"

	"paddock/zk"
)

// Children returns a znode's Stat and some of its children. It passes their sorted names to choose,
// and reads the Stat of those that it returns. It skips those that are deleted meanwhile.
func Children(ctx context.Context, c *zk.Client, parent string, choose func([]string) []string) (zk.Stat, []Node, error) {
	names, stat, err := c.ChildrenWithStat(ctx, parent)
	if err != nil {
		return stat, nil, err
	}
	slices.Sort(names)
	names = choose(names)
	nodes := make([]Node, len(names))
	err = Each(len(names), func(i int) (err error) {
		n := Node{Path: Join(parent, names[i])}
		switch n.Stat, err = readableStat(ctx, c, n.Path); {
		case errors.Is(err, zk.ErrNoNode):
			return nil
		case errors.Is(err, zk.ErrNoAuth):
			n.Denied, err = err, nil
		}
		nodes[i] = n
		return err
	})
	return stat, slices.DeleteFunc(nodes, func(n Node) bool { return n.Path == "" }), err
}

// readableStat fails with ErrNoAuth unless the session may read the znode. Only recent servers check
// that for exists, and getACL also answers those who have only the admin permission.
func readableStat(ctx context.Context, c *zk.Client, path string) (zk.Stat, error) {
	list, stat, err := c.GetACL(ctx, path)
	adminOnly := func(a zk.ACL) bool { return a.Perms&(zk.PermRead|zk.PermAdmin) == zk.PermAdmin }
	switch {
	case err != nil || !slices.ContainsFunc(list, adminOnly):
	case int(stat.DataLength) < nameBytes*int(stat.NumChildren): // the shorter answer will do
		_, stat, err = c.Get(ctx, path)
	default:
		_, stat, err = c.ChildrenWithStat(ctx, path)
	}
	return stat, err
}
