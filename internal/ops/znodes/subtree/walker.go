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
}

// A dir is the children of a znode that are not yet visited.
type dir struct {
	parent *Node    // nil for the roots of the walk
	read   []*entry // the first ones
	unread []string // the names of the others; for roots, their paths

	listBytes int                // of all children
	stats     map[string]zk.Stat // see childStats
	asked     bool               // for stats
}

// An entry is a znode that has been read.
type entry struct {
	name     string
	node     Node
	err      error // it fails the walk unless the znode is pruned
	children dir
}

func (e *entry) size() int { return len(e.node.Data) + nameBytes*len(e.node.Children) }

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
		d.read[0], d.read = nil, d.read[1:]
		if e.err != nil {
			return e.err
		}
		e.node.Last = len(d.read)+len(d.unread) == 0
		if err := w.visitEntry(e); err != nil {
			return err
		}
		if err := w.descend(ctx, &e.children); err != nil {
			return err
		}
	}
	w.open = w.open[:len(w.open)-1]
	return nil
}

// visitEntry visits a znode, and forgets the children that the visit has pruned.
func (w *walker) visitEntry(e *entry) error {
	n, d := new(e.node), &e.children // a copy, because a caller that keeps it must not keep the entry
	lastRead := ""
	if count := len(n.Children) - len(d.unread); count > 0 {
		lastRead = n.Children[count-1]
	}
	if err := w.visit(n); err != nil {
		return err
	}
	d.read = slices.DeleteFunc(d.read, func(child *entry) bool {
		_, wanted := slices.BinarySearch(n.Children, child.name)
		return !wanted
	})
	next, found := slices.BinarySearch(n.Children, lastRead)
	if found {
		next++
	}
	d.unread = n.Children[next:]
	return nil
}

// A request is an unread child.
type request struct {
	dir  *dir
	name string
}

// nextUnread returns the first unread znodes within the horizon.
func (w *walker) nextUnread() (requests []request) {
	znodes, bytes := 0, 0 // that are read, and come before
	full := func() bool { return len(requests) >= w.ahead || znodes >= horizon || bytes > windowBytes }
	var scan func(*dir)
	scan = func(d *dir) {
		for i := 0; i < len(d.read) && !full(); i++ {
			znodes++
			bytes += d.read[i].size()
			scan(&d.read[i].children)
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
	requests := w.nextUnread()
	w.listStats(ctx, requests)
	limit := inFlightNames
	if w.Data {
		limit = inFlight
	}
	entries := make([]*entry, len(requests))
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
	w.ahead = max(1, min(window, 4*w.ahead, int(windowBytes*done.Load()/max(1, bytes.Load()))))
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
func (w *walker) readEntry(ctx context.Context, d *dir, name string) *entry {
	e := &entry{name: name, node: Node{Path: name}}
	n := &e.node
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
	e.children = dir{parent: n, unread: n.Children, listBytes: listBytes(n.Children)}
	return e
}

// read fills n. Its Stat comes with the data, so the version is that of the data.
// If the znode is likely to exist, its ACL is requested without waiting for the first response.
func (w *walker) read(ctx context.Context, n *Node, likely bool) error {
	list := n.Depth+1 != w.Levels
	var op zk.Op
	switch {
	case w.Data:
		op = zk.GetOp(n.Path)
	case list && w.Watch:
		op = zk.ChildrenWithStatOp(n.Path).Watch()
	case list:
		op = zk.ChildrenWithStatOp(n.Path)
	case w.ACL: // unlike exists, this also works with only the admin permission
		r, err := w.c.Async(ctx, zk.GetACLOp(n.Path)).Wait()
		n.ACL, n.Stat = r.ACL, r.Stat
		return err
	default:
		r, err := w.c.Async(ctx, zk.ExistsOp(n.Path)).Wait()
		if err == nil && !r.Exists {
			err = &zk.Error{Op: "exists", Path: n.Path, Code: zk.ErrNoNode}
		}
		n.Stat = r.Stat
		return err
	}
	first := w.c.Async(ctx, op)
	var acl *zk.Future[zk.OpResult]
	if w.ACL && likely {
		acl = w.c.Async(ctx, zk.GetACLOp(n.Path))
	}
	r, err := first.Wait()
	if err != nil {
		return err
	}
	n.Data, n.Stat, n.Children, n.Watch = r.Data, r.Stat, r.Names, r.Events
	isParent := n.Stat.NumChildren > 0
	if acl == nil && (w.ACL || w.ParentACL && isParent) {
		acl = w.c.Async(ctx, zk.GetACLOp(n.Path))
	}
	if w.Data && list && isParent {
		n.Children, err = w.c.Children(ctx, n.Path)
	}
	slices.Sort(n.Children)
	if err == nil && acl != nil {
		r, err = acl.Wait()
		n.ACL = r.ACL
	}
	return err
}
