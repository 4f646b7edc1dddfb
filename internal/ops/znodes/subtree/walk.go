// SPDX-License-Identifier: Apache-2.0

// Package subtree reads, stores and writes whole subtrees through a client.
//
// [Walk] visits the znodes. [Load] makes a [Dump] of them, which has two file formats.
// [NewCopy] compares a Dump with a server, and plans the difference. A large Dump or Copy lies in a
// temporary file until its Close. A [Plan] is the one writer
// of subtrees, also for other planners. It names the version of each znode that it overwrites or
// deletes, so it stops at a change by another client. Nothing here is a snapshot: each znode is
// read at its own time.
package subtree

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"paddock/internal/ops/progress"
	"paddock/internal/sys/spool"
	"paddock/zk"
)

const (
	inFlight    = 64      // requests; Apache's server throttles all clients at 1000
	window      = 512     // siblings that a walk reads ahead
	windowBytes = 2 << 20 // of their data and their lists of children
	nameBytes   = 32      // a guess at what a name in such a list takes
)

// A Node is a znode as a walk found it.
type Node struct {
	Path     string
	Stat     zk.Stat
	Data     []byte
	ACL      []zk.ACL
	Children []string // sorted; nil on the last level
	Depth    int      // 0 for the root
	Last     bool     // no sibling follows
	Denied   error    // not nil if the session may not read the znode
}

// Reading says what a walk reads besides names and Stat.
type Reading struct {
	Data, ACL bool
	Levels    int // 1 is only the root; 0 is no limit
}

// Walk visits root and the znodes below it, depth first and in the order of their names. It
// skips znodes that are deleted meanwhile. A visit may change Node.Children to prune the walk.
func Walk(ctx context.Context, c *zk.Client, root string, r Reading, visit func(*Node) error) error {
	w := walker{c: c, Reading: r, visit: visit, ahead: 4}
	n := &Node{Path: root, Last: true}
	if err := w.read(ctx, n); err != nil {
		return err
	}
	return w.descend(ctx, n)
}

// ErrUnlisted means that a walk skipped part of the subtree.
var ErrUnlisted = errors.New("some of the subtree could not be listed")

// Survey is like [Walk]. It passes the error for each znode that may not be read to skipped, and
// then ends with ErrUnlisted.
func Survey(ctx context.Context, c *zk.Client, root string, r Reading, visit func(*Node) error, skipped func(error)) error {
	var unlisted error
	err := Walk(ctx, c, root, r, func(n *Node) error {
		err := visit(n)
		if n.Denied != nil {
			skipped(n.Denied)
			unlisted = ErrUnlisted
		}
		return err
	})
	return cmp.Or(err, unlisted)
}

// Paths returns root and the paths that a [Survey] finds below it, parents first. unlisted is
// ErrUnlisted if that has skipped some. The caller closes the list.
func Paths(ctx context.Context, c *zk.Client, root string, line progress.Reporter, skipped func(error)) (paths *spool.List[string], unlisted, err error) {
	paths = spool.NewList(func(path *string) int { return len(*path) })
	line.Start("listing", 0, "znodes")
	defer line.Clear()
	if err := paths.Add(root); err != nil {
		paths.Close()
		return nil, nil, err
	}
	err = Survey(ctx, c, root, Reading{}, func(n *Node) error {
		if line.Add(1); n.Denied != nil {
			line.Clear() // skipped may print
		}
		for _, name := range n.Children {
			if err := paths.Add(Join(n.Path, name)); err != nil {
				return err
			}
		}
		return nil
	}, skipped)
	if err != nil && err != ErrUnlisted {
		paths.Close()
		return nil, nil, err
	}
	return paths, err, nil
}

type walker struct {
	c *zk.Client
	Reading
	visit func(*Node) error
	ahead int // siblings to read next; it follows the size of the last ones
}

func (w *walker) descend(ctx context.Context, parent *Node) error {
	size := listBytes(parent.Children) // before the visit prunes them
	if err := w.visit(parent); err != nil {
		return err
	}
	var stats map[string]zk.Stat
	if !w.Data && !w.ACL {
		stats = childStats(ctx, w.c, parent.Path, len(parent.Children), parent.Stat.NumChildren, size)
	}
	for left := parent.Children; len(left) > 0; {
		nodes, read, err := w.readChildren(ctx, parent, left[:min(len(left), w.ahead)], stats)
		if err != nil {
			return err
		}
		left = left[read:]
		for i, n := range nodes {
			n.Last = len(left) == 0 && i == len(nodes)-1
			if err := w.descend(ctx, n); err != nil {
				return err
			}
			nodes[i] = nil
		}
	}
	return nil
}

// readChildren returns those of the first read names that still exist. A child with an entry in
// stats needs no request, unless it has children to list.
func (w *walker) readChildren(ctx context.Context, parent *Node, names []string, stats map[string]zk.Stat) (nodes []*Node, read int, err error) {
	nodes = make([]*Node, len(names))
	var bytes, done atomic.Int64
	err = Each(len(names), func(i int) error {
		n := &Node{Path: Join(parent.Path, names[i]), Depth: parent.Depth + 1}
		var err error
		if stat, ok := stats[names[i]]; ok && (stat.NumChildren == 0 || n.Depth+1 == w.Levels) {
			n.Stat = stat
		} else {
			err = w.read(ctx, n)
		}
		switch {
		case errors.Is(err, zk.ErrNoAuth):
			n.Denied, nodes[i] = err, n
		case err == nil:
			nodes[i] = n
		case !errors.Is(err, zk.ErrNoNode):
			return err
		}
		if done.Add(1); bytes.Add(int64(len(n.Data)+nameBytes*len(n.Children))) > windowBytes {
			return errEnough
		}
		return nil
	})
	if err != nil {
		return nil, 0, err
	}
	read = int(done.Load())
	w.ahead = max(1, min(window, 2*w.ahead, int(windowBytes*int64(read)/max(1, bytes.Load()))))
	return slices.DeleteFunc(nodes, func(n *Node) bool { return n == nil }), read, nil
}

// read fills n. Its Stat comes with the data, so the version is that of the data.
func (w *walker) read(ctx context.Context, n *Node) (err error) {
	list := n.Depth+1 != w.Levels
	switch {
	case w.Data:
		n.Data, n.Stat, err = w.c.Get(ctx, n.Path)
		if err == nil && list && n.Stat.NumChildren > 0 {
			n.Children, err = w.c.Children(ctx, n.Path)
		}
	case list:
		n.Children, n.Stat, err = w.c.ChildrenWithStat(ctx, n.Path)
	case w.ACL: // unlike exists, this also works with only the admin permission
		n.ACL, n.Stat, err = w.c.GetACL(ctx, n.Path)
		return err
	default:
		var exists bool
		if n.Stat, exists, err = w.c.Exists(ctx, n.Path); err == nil && !exists {
			err = &zk.Error{Op: "exists", Path: n.Path, Code: zk.ErrNoNode}
		}
	}
	if err == nil && w.ACL {
		n.ACL, _, err = w.c.GetACL(ctx, n.Path)
	}
	slices.Sort(n.Children)
	return err
}

// errEnough ends an Each without an error. The calls that have begun end as usual, and have the first indexes.
var errEnough = errors.New("no more calls are needed")

// Each calls do for 0 to n-1, several at a time, so that their requests share round trips. It
// stops at the first error.
func Each(n int, do func(i int) error) error {
	var (
		group sync.WaitGroup
		next  atomic.Int64
		once  sync.Once
		first error
	)
	for range min(n, inFlight) {
		group.Go(func() {
			for i := int(next.Add(1)); i <= n; i = int(next.Add(1)) {
				if err := do(i - 1); err != nil {
					if next.Store(int64(n)); err != errEnough {
						once.Do(func() { first = err })
					}
				}
			}
		})
	}
	group.Wait()
	return first
}

// Join returns the path of a child. Unlike path.Join it does not repair an invalid name.
func Join(parent, name string) string { return strings.TrimSuffix(parent, "/") + "/" + name }
