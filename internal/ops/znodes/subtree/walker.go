// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"paddock/zk"
)

// horizon is how many of the next znodes a walk considers for reading ahead.
const horizon = 4 * window

// A walker reads the next znodes in the order of their visits, whatever their parents, so that small directories
// share round trips. It holds at most a horizon of znodes, and two windows of bytes, for each level.
type walker struct {
	c *zk.Client
	Reading
	visit func(*Node) error
	ahead int    // znodes to read next; it follows the size of the last ones
	open  []*dir // the directories of the current znode and its ancestors, outermost first

	requests []request // a buffer for readAhead
}

// A dir is the children of a znode that are not yet visited.
type dir struct {
	parent *Node    // nil for the roots of the walk
	read   []entry  // the first ones
	unread []string // the names of the others; for roots, their paths

	listBytes int                // of all children
	stats     map[string]zk.Stat // see childStats
	asked     bool               // for stats
}

// An entry is a znode that has been read.
type entry struct {
	name     string
	node     *Node
	err      error // it fails the walk unless the znode is pruned
	children *dir  // nil if there are none
}

func (e *entry) size() int {
	return len(e.node.Data) + nameBytes*(len(e.node.Children)+len(e.node.Skipped))
}

// walkAll is like Walk for several roots, which share round trips.
func walkAll(ctx context.Context, c *zk.Client, roots []string, r Reading, visit func(*Node) error) error {
	w := walker{c: c, Reading: r, visit: visit, ahead: 4}
	return w.descend(ctx, &dir{unread: roots})
}

func (w *walker) descend(ctx context.Context, d *dir) error {
	w.open = append(w.open, d)
	for len(d.read)+len(d.unread) > 0 {
		if len(d.read) == 0 {
			w.readAhead(ctx)
			continue
		}
		e := d.read[0]
		d.read[0], d.read = entry{}, d.read[1:]
		if e.err != nil {
			return e.err
		}
		e.node.Last = len(d.read)+len(d.unread) == 0
		if err := w.visitEntry(ctx, e); err != nil {
			return err
		}
	}
	w.open = w.open[:len(w.open)-1]
	return nil
}

// visitEntry visits a znode, and then those of its children that the visit has not pruned.
func (w *walker) visitEntry(ctx context.Context, e entry) error {
	n, d := e.node, e.children
	if d == nil {
		return w.visit(n)
	}
	lastRead := ""
	if count := len(n.Children) - len(d.unread); count > 0 {
		lastRead = n.Children[count-1]
	}
	if err := w.visit(n); err != nil {
		return err
	}
	d.read = slices.DeleteFunc(d.read, func(child entry) bool {
		_, wanted := slices.BinarySearch(n.Children, child.name)
		return !wanted
	})
	next, found := slices.BinarySearch(n.Children, lastRead)
	if found {
		next++
	}
	d.unread = n.Children[next:]
	return w.descend(ctx, d)
}

// A request is an unread child.
type request struct {
	dir  *dir
	name string
}

// nextUnread returns the first unread znodes within the horizon.
func (w *walker) nextUnread() []request {
	requests := w.requests[:0]
	znodes, bytes := 0, 0 // that are read, and come before
	full := func() bool { return len(requests) >= w.ahead || znodes >= horizon || bytes > windowBytes }
	var scan func(*dir)
	scan = func(d *dir) {
		for i := 0; i < len(d.read) && !full(); i++ {
			znodes++
			bytes += d.read[i].size()
			if children := d.read[i].children; children != nil {
				scan(children)
			}
		}
		for i := 0; i < len(d.unread) && !full(); i++ {
			requests = append(requests, request{d, d.unread[i]})
		}
	}
	for _, d := range slices.Backward(w.open) {
		scan(d)
	}
	return requests
}

// readAhead reads at least the next znode.
func (w *walker) readAhead(ctx context.Context) {
	w.requests = w.nextUnread()
	requests := w.requests
	defer clear(requests)
	w.listStats(ctx, requests)
	limit := inFlightNames
	if w.Data {
		limit = inFlight
	}
	entries := make([]entry, len(requests))
	var bytes, done atomic.Int64
	each(len(requests), limit, func(i int) error {
		e := w.readEntry(ctx, requests[i].dir, requests[i].name)
		entries[i] = e
		done.Add(1)
		isFull := bytes.Add(int64(e.size())) > windowBytes
		if isFull || e.err != nil && !errors.Is(e.err, zk.ErrNoNode) {
			return errEnough
		}
		return nil
	})
	for i, e := range entries[:done.Load()] {
		d := requests[i].dir
		d.unread = d.unread[1:]
		if d.parent == nil || !errors.Is(e.err, zk.ErrNoNode) {
			d.read = append(d.read, e)
		}
	}
	fitting := int(windowBytes * done.Load() / max(1, bytes.Load()))
	w.ahead = max(1, min(window, fitting, max(w.ahead, 4*int(done.Load()))))
}

// listStats fills dir.stats, if the walk needs nothing else of a leaf.
func (w *walker) listStats(ctx context.Context, requests []request) {
	if w.Data || w.ACL || w.Watch {
		return
	}
	var dirs []*dir
	for _, r := range requests {
		if d := r.dir; !d.asked && d.parent != nil && len(d.unread) >= listMinWanted {
			d.asked = true
			dirs = append(dirs, d)
		}
	}
	Each(len(dirs), func(i int) error {
		d := dirs[i]
		d.stats = childStats(ctx, w.c, d.parent.Path, len(d.unread), d.parent.Stat.NumChildren, d.listBytes)
		return nil
	})
}

// readEntry needs no request for a child with an entry in d.stats, unless it has children to list.
func (w *walker) readEntry(ctx context.Context, d *dir, name string) entry {
	n := &Node{Path: name}
	e := entry{name: name, node: n}
	if d.parent != nil {
		n.Path, n.Depth = Join(d.parent.Path, name), d.parent.Depth+1
	}
	if stat, ok := d.stats[name]; ok && (stat.NumChildren == 0 || n.Depth+1 == w.Levels) {
		n.Stat = stat
		return e
	}
	e.err = w.read(ctx, n, d.parent != nil)
	if d.parent != nil && errors.Is(e.err, zk.ErrNoAuth) {
		n.Denied, e.err = e.err, nil
	}
	size := listBytes(n.Children)
	if w.Skip != nil {
		n.skip(w.Skip)
	}
	if len(n.Children) > 0 {
		e.children = &dir{parent: n, unread: n.Children, listBytes: size}
	}
	return e
}

// skip moves some of n.Children to n.Skipped.
func (n *Node) skip(isSkipped func(path string) bool) {
	all := n.Children
	n.Children = all[:0]
	for _, name := range all {
		if isSkipped(Join(n.Path, name)) {
			n.Skipped = append(n.Skipped, name)
		} else {
			n.Children = append(n.Children, name)
		}
	}
}

// read fills n. Its Stat comes with the data, so the version is that of the data.
// If the znode is likely to exist, its data and its ACL are requested together.
func (w *walker) read(ctx context.Context, n *Node, likely bool) (err error) {
	list, hasACL := n.Depth+1 != w.Levels, false
	switch {
	case w.Data && w.ACL && likely:
		hasACL, err = true, w.readDataAndACL(ctx, n)
	case w.Data:
		n.Data, n.Stat, err = w.c.Get(ctx, n.Path)
	case list && w.Watch:
		n.Children, n.Stat, n.Watch, err = w.c.ChildrenWatch(ctx, n.Path)
	case list:
		n.Children, n.Stat, err = w.c.ChildrenWithStat(ctx, n.Path)
	case w.ACL: // unlike exists, this also works with only the admin permission
		n.ACL, n.Stat, err = w.c.GetACL(ctx, n.Path)
		return err
	default:
		var exists bool
		n.Stat, exists, err = w.c.Exists(ctx, n.Path)
		if err == nil && !exists {
			err = &zk.Error{Op: "exists", Path: n.Path, Code: zk.ErrNoNode}
		}
	}
	isParent := n.Stat.NumChildren > 0
	if err == nil && w.Data && list && isParent {
		n.Children, err = w.c.Children(ctx, n.Path)
	}
	if err == nil && !hasACL && (w.ACL || w.ParentACL && isParent) {
		n.ACL, _, err = w.c.GetACL(ctx, n.Path)
	}
	slices.Sort(n.Children)
	return err
}

func (w *walker) readDataAndACL(ctx context.Context, n *Node) error {
	data := w.c.Async(ctx, zk.GetOp(n.Path))
	list, _, aclErr := w.c.GetACL(ctx, n.Path)
	r, err := data.Wait()
	if err != nil {
		return err
	}
	n.Data, n.Stat, n.ACL = r.Data, r.Stat, list
	return aclErr
}
