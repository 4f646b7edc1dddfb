// SPDX-License-Identifier: Apache-2.0

// Package subtree reads, stores and writes whole subtrees through a client.
//
// [Walk] visits the znodes. [Load] makes a [Dump] of them, which has two file formats and can be a directory.
// [NewCopy] compares a Dump with a server, and plans the difference, which [Diff] only reports.
// A large Dump or Copy lies in a
// temporary file until its Close. A [Plan] is the one writer
// of subtrees, also for other planners. It names the version of each znode that it overwrites or
// deletes, so it stops at a change by another client. Nothing here is a snapshot: each znode is
// read at its own time.
package subtree

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"

	"paddock/internal/ops/progress"
	"paddock/internal/sys/spool"
	"paddock/zk"
)

const (
	inFlight      = 64      // calls; Apache's server throttles all clients at 1000 requests
	inFlightNames = 192     // calls that read no data
	inFlightStats = 256     // calls whose response has a fixed size
	window        = 512     // znodes that a walk reads at a time
	windowBytes   = 2 << 20 // of their data and their lists of children
	nameBytes     = 32      // a guess at what a name in such a list takes
)

// A Node is a znode as a walk found it.
type Node struct {
	Path     string
	Stat     zk.Stat
	Data     []byte
	ACL      []zk.ACL
	Children []string // sorted; nil on the last level
	Skipped  []string // the children that Reading.Skip has taken out of those
	Depth    int      // 0 for the root
	Last     bool     // no sibling follows
	Denied   error    // not nil if the session may not read the znode

	Watch <-chan zk.Event // on its children, with Reading.Watch
}

// Reading says what a walk reads besides names and Stat.
type Reading struct {
	Data, ACL bool
	ParentACL bool // the ACL of each znode that has children
	Watch     bool // sets a watch with each list of children; it excludes Data
	Levels    int  // 1 is only the root; 0 is no limit

	Skip func(path string) bool // if not nil, it names subtrees that are not even read; calls are concurrent
}

// Walk visits root and the znodes below it, depth first and in the order of their names. It
// skips znodes that are deleted meanwhile. A visit may remove names from Node.Children to prune the walk.
// A znode may be read before the visit of its parent.
func Walk(ctx context.Context, c *zk.Client, root string, r Reading, visit func(*Node) error) error {
	return walkAll(ctx, c, []string{root}, r, visit)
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
	return listPaths(ctx, c, root, Reading{}, line, skipped, func(*Node) error { return nil })
}

func listPaths(ctx context.Context, c *zk.Client, root string, r Reading, line progress.Reporter, skipped func(error),
	visit func(*Node) error) (paths *spool.List[string], unlisted, err error) {
	paths = spool.NewList(func(path *string) int { return len(*path) })
	line.Start("listing", 0, "znodes")
	defer line.Clear()
	if err := paths.Add(root); err != nil {
		paths.Close()
		return nil, nil, err
	}
	err = Survey(ctx, c, root, r, func(n *Node) error {
		if line.Add(1); n.Denied != nil {
			line.Clear() // skipped may print
		}
		for _, name := range n.Children {
			if err := paths.Add(Join(n.Path, name)); err != nil {
				return err
			}
		}
		return visit(n)
	}, skipped)
	if err != nil && err != ErrUnlisted {
		paths.Close()
		return nil, nil, err
	}
	return paths, err, nil
}

// errEnough ends an Each without an error. The calls that have begun end as usual, and have the first indexes.
var errEnough = errors.New("no more calls are needed")

// Each calls do for 0 to n-1, several at a time, so that their requests share round trips. It
// stops at the first error.
func Each(n int, do func(i int) error) error { return each(n, inFlight, do) }

// each is Each with a limit for the concurrent calls.
func each(n, limit int, do func(i int) error) error {
	var (
		group sync.WaitGroup
		next  atomic.Int64
		once  sync.Once
		first error
	)
	work := func() {
		for i := int(next.Add(1)); i <= n; i = int(next.Add(1)) {
			if err := do(i - 1); err != nil {
				if next.Store(int64(n)); err != errEnough {
					once.Do(func() { first = err })
				}
			}
		}
	}
	for range min(n, limit) - 1 {
		group.Go(work)
	}
	work()
	group.Wait()
	return first
}

// Join returns the path of a child. Unlike path.Join it does not repair an invalid name.
func Join(parent, name string) string { return strings.TrimSuffix(parent, "/") + "/" + name }
