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
	size := listBytes(names)
	names = choose(names)
	nodes, err := describe(ctx, c, parent, names, childStats(ctx, c, parent, len(names), stat.NumChildren, size))
	return stat, nodes, err
}

// describe returns these children. It reads the Stat of those that stats lacks.
func describe(ctx context.Context, c *zk.Client, parent string, names []string, stats map[string]zk.Stat) ([]Node, error) {
	nodes := make([]Node, len(names))
	err := Each(len(names), func(i int) (err error) {
		n := Node{Path: Join(parent, names[i])}
		if known, ok := stats[names[i]]; ok {
			nodes[i] = Node{Path: n.Path, Stat: known}
			return nil
		}
		switch n.Stat, err = readableStat(ctx, c, n.Path); {
		case errors.Is(err, zk.ErrNoNode):
			return nil
		case errors.Is(err, zk.ErrNoAuth):
			n.Denied, err = err, nil
		}
		nodes[i] = n
		return err
	})
	return slices.DeleteFunc(nodes, func(n Node) bool { return n.Path == "" }), err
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

// Bounds for a list with Stat. It reads all children, so it must replace enough other requests.
const (
	listMaxBytes  = 2 << 20
	listMinWanted = 4
	listMaxShare  = 16 // children for each that is wanted
)

// listBytes returns the size of a list of these children with their Stat.
func listBytes(names []string) (size int) {
	for _, name := range names {
		size += 4 + len(name) + 68
	}
	return size
}

// childStats returns the Stat of each child by name, if the server can list them in one request and
// that pays. Otherwise it returns nil, and the caller asks for each child. That also finds out which
// child has failed the list, and reports any other error.
func childStats(ctx context.Context, c *zk.Client, parent string, wanted int, children int32, size int) map[string]zk.Stat {
	if wanted < listMinWanted || int(children) > wanted*listMaxShare || size > listMaxBytes {
		return nil
	}
	list, err := c.Async(ctx, zk.ListOp(parent, zk.ListOptions{Stat: true})).Wait()
	if err != nil {
		return nil
	}
	stats := make(map[string]zk.Stat, len(list.Stats))
	for i, stat := range list.Stats {
		stats[list.Names[i]] = stat
	}
	return stats
}
