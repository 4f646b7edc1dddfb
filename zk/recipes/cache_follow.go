// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"slices"

	"paddock/zk"
)

// readWindow bounds the reads that a cache has in flight.
const readWindow = 128

// follow loads the cache and applies changes until the connection breaks. The
// watch comes first, so every change that the load misses has an event.
func (ca *Cache) follow(ctx context.Context, c *zk.Client) error {
	mode := zk.Recursive
	if ca.scope == rootOnly {
		mode = zk.Persistent
	}
	w, err := c.AddWatch(ctx, ca.root, mode)
	if err != nil {
		return err
	}
	defer w.Close()
	// The server of a new session may be behind what the cache has shown.
	if err := c.Sync(ctx, ca.root); err != nil {
		return err
	}
	read, err := ca.load(ctx, c)
	if err != nil {
		return err
	}
	ca.apply(append(ca.missingFrom(read), read...))
	ca.task.report(nil)
	for {
		paths, err := ca.changedPaths(ctx, w.Events())
		if err != nil {
			return err
		}
		if read, err = ca.get(ctx, c, paths); err != nil {
			return err
		}
		ca.apply(read)
	}
}

// changedPaths waits for events and returns their paths, each once.
func (ca *Cache) changedPaths(ctx context.Context, events <-chan zk.Event) (paths []string, err error) {
	for n := 0; len(paths) == 0 || len(events) > 0 && n < readWindow; n++ {
		select {
		case ev := <-events:
			if err := gap(ev); err != nil {
				return nil, err
			}
			inScope := ca.scope != childrenOnly || parentOf(ev.Path) == ca.root
			if inScope && ev.Type != zk.EventChildrenChanged && !slices.Contains(paths, ev.Path) {
				paths = append(paths, ev.Path)
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return paths, nil
}

// load reads all znodes of the scope, level by level.
func (ca *Cache) load(ctx context.Context, c *zk.Client) (all []Change, err error) {
	level := []string{ca.root}
	if ca.scope == childrenOnly {
		if level, err = ca.list(ctx, c, level); err != nil {
			return nil, err
		}
	}
	for len(level) > 0 {
		read, err := ca.get(ctx, c, level)
		if err != nil {
			return nil, err
		}
		all = append(all, read...)
		var parents []string
		for _, ch := range read {
			if ca.scope == wholeTree && ch.New != nil && ch.New.Stat.NumChildren > 0 {
				parents = append(parents, ch.Path)
			}
		}
		if level, err = ca.list(ctx, c, parents); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// missingFrom returns the deletions of the cached znodes that a load did not meet,
// children first.
func (ca *Cache) missingFrom(read []Change) (gone []Change) {
	met := make(map[string]bool, len(read))
	for _, ch := range read {
		met[ch.Path] = true
	}
	for _, n := range slices.Backward(ca.Nodes()) {
		if !met[n.Path] {
			gone = append(gone, Change{Path: n.Path})
		}
	}
	return gone
}

// get reads znodes into the New fields of its result.
func (ca *Cache) get(ctx context.Context, c *zk.Client, paths []string) (read []Change, err error) {
	err = ca.readAll(ctx, c, paths, zk.GetOp, func(path string, r zk.OpResult, found bool) {
		ch := Change{Path: path}
		if found {
			ch.New = &Node{path, r.Data, r.Stat}
		}
		read = append(read, ch)
	})
	return read, err
}

// list returns the sorted paths of the children of all parents.
func (ca *Cache) list(ctx context.Context, c *zk.Client, parents []string) (paths []string, err error) {
	err = ca.readAll(ctx, c, parents, zk.ChildrenOp, func(path string, r zk.OpResult, _ bool) {
		for _, name := range r.Names {
			paths = append(paths, base{path: path}.child(name))
		}
	})
	slices.Sort(paths)
	return paths, err
}

// readAll pipelines one read for each path, and passes the results to use in order.
func (ca *Cache) readAll(ctx context.Context, c *zk.Client, paths []string, op func(string) zk.Op,
	use func(path string, r zk.OpResult, found bool),
) error {
	for window := range slices.Chunk(paths, readWindow) {
		futures := make([]*zk.Future[zk.OpResult], len(window))
		for i, path := range window {
			futures[i] = c.Async(ctx, op(path))
		}
		for i, path := range window {
			r, err := futures[i].Wait()
			hidden := errors.Is(err, zk.ErrNoAuth) && path != ca.root
			if ignore(err, zk.ErrNoNode) != nil && !hidden {
				return err
			}
			use(path, r, err == nil)
		}
	}
	return nil
}
