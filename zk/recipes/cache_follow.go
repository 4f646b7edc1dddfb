// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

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
	if err := c.Sync(ctx, ca.root); errors.Is(err, zk.ErrNotReadOnly) {
		return ca.awaitQuorum(ctx, c, w.Events())
	} else if err != nil {
		return err
	}
	for {
		if err := ca.load(ctx, c); err != nil {
			return err
		}
		ca.task.report(nil)
		if err := ca.applyEvents(ctx, c, w.Events(), time.After(ca.reloadPause())); err != nil {
			return err
		}
	}
}

// awaitQuorum loads a new cache from a read-only server. An older cache keeps its contents,
// which may be newer than the server's. The connection breaks when there is a quorum.
func (ca *Cache) awaitQuorum(ctx context.Context, c *zk.Client, events <-chan zk.Event) (err error) {
	if !ca.task.started {
		err = ca.load(ctx, c)
	}
	for err == nil {
		ca.task.report(errReadOnly)
		_, err = ca.changedPaths(ctx, events, nil)
	}
	return err
}

// reloadPause returns the time until the next load, which finds what a new ACL has hidden or
// revealed. It grows with the cache, so that the loads cost a server about ten small reads a second
// at most. It varies, so that the clients of a restarted server do not stay in step.
func (ca *Cache) reloadPause() time.Duration {
	reads := 0
	ca.mu.RLock()
	defer ca.mu.RUnlock()
	for _, siblings := range ca.nodes {
		for _, n := range siblings {
			reads += 1 + len(n.Data)/10_000
		}
	}
	pause := max(time.Minute, time.Duration(reads)*time.Second/10)
	return pause - rand.N(pause/10)
}

// applyEvents reads the znodes that events name. It returns nil when until fires.
func (ca *Cache) applyEvents(ctx context.Context, c *zk.Client, events <-chan zk.Event, until <-chan time.Time) error {
	for {
		paths, err := ca.changedPaths(ctx, events, until)
		if len(paths) == 0 {
			return err
		}
		read, err := ca.get(ctx, c, paths)
		if err != nil {
			return err
		}
		ca.apply(read)
	}
}

// changedPaths waits for events and returns their paths, each once. It returns none when until fires.
func (ca *Cache) changedPaths(ctx context.Context, events <-chan zk.Event, until <-chan time.Time) (paths []string, err error) {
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
		case <-until:
			return nil, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return paths, nil
}

// load reads all znodes of the scope, level by level, and applies the differences.
func (ca *Cache) load(ctx context.Context, c *zk.Client) (err error) {
	var all, level []Change
	if ca.scope == childrenOnly {
		var stat zk.Stat
		if stat, _, err = c.Exists(ctx, ca.root); err == nil {
			level, err = ca.getChildren(ctx, c, []Change{{Path: ca.root, New: &Node{Stat: stat}}})
		}
	} else {
		level, err = ca.get(ctx, c, []string{ca.root})
	}
	for err == nil && len(level) > 0 {
		level = slices.DeleteFunc(level, func(ch Change) bool { return ch.New == nil })
		if all = append(all, level...); ca.scope != wholeTree {
			break
		}
		level, err = ca.getChildren(ctx, c, level)
	}
	if err != nil {
		return err
	}
	// Most of these are gone, but one below an unreadable parent may not be.
	rest, err := ca.get(ctx, c, ca.missingFrom(all))
	if err == nil {
		ca.apply(append(rest, all...))
	}
	return err
}

// getChildren reads the children of parents, sorted by path. It begins with those in the cache,
// and lists a parent only if it has others: a list may have outgrown the size of a reply.
func (ca *Cache) getChildren(ctx context.Context, c *zk.Client, parents []Change) ([]Change, error) {
	var known, incomplete []string
	stats := make(map[string]*zk.Stat, len(parents))
	for _, p := range parents {
		stats[p.Path] = &p.New.Stat
		for _, n := range ca.Children(p.Path) {
			known = append(known, n.Path)
		}
	}
	read, err := ca.get(ctx, c, known)
	if err != nil {
		return nil, err
	}
	met, count := map[string]bool{}, map[string]int32{}
	for _, ch := range read {
		met[ch.Path] = true
		// A child that is newer than its parent's Stat is not counted there.
		if dir := parentOf(ch.Path); ch.New != nil && ch.New.Stat.Czxid <= stats[dir].Pzxid {
			count[dir]++
		}
	}
	for _, p := range parents {
		if count[p.Path] < p.New.Stat.NumChildren {
			incomplete = append(incomplete, p.Path)
		}
	}
	listed, err := ca.list(ctx, c, incomplete)
	if err != nil {
		return nil, err
	}
	more, err := ca.get(ctx, c, slices.DeleteFunc(listed, func(path string) bool { return met[path] }))
	read = append(read, more...)
	slices.SortFunc(read, func(a, b Change) int { return strings.Compare(a.Path, b.Path) })
	return read, err
}

// missingFrom returns the cached znodes that a load did not meet, children first.
func (ca *Cache) missingFrom(read []Change) (paths []string) {
	met := make(map[string]bool, len(read))
	for _, ch := range read {
		met[ch.Path] = true
	}
	for _, n := range slices.Backward(ca.Nodes()) {
		if !met[n.Path] {
			paths = append(paths, n.Path)
		}
	}
	return paths
}

// get reads znodes into the New fields of its result.
func (ca *Cache) get(ctx context.Context, c *zk.Client, paths []string) (read []Change, err error) {
	err = ca.readAll(ctx, c, paths, zk.GetOp, func(path string, r zk.OpResult, found bool) {
		ch := Change{Path: path}
		if n := (Node{path, r.Data, r.Stat}); found && !isBookkeeping(n) {
			ch.New = &n
		}
		read = append(read, ch)
	})
	return read, err
}

// list returns the paths of the children of all parents.
func (ca *Cache) list(ctx context.Context, c *zk.Client, parents []string) (paths []string, err error) {
	err = ca.readAll(ctx, c, parents, zk.ChildrenOp, func(path string, r zk.OpResult, _ bool) {
		for _, name := range r.Names {
			paths = append(paths, base{path: path}.child(name))
		}
	})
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
			hidden := errors.Is(err, zk.ErrNoAuth) && path != ca.root && !ca.complete
			if ignore(err, zk.ErrNoNode) != nil && !hidden {
				return err
			}
			use(path, r, err == nil)
		}
	}
	return nil
}
