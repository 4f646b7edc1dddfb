// SPDX-License-Identifier: Apache-2.0

// Package space finds which subtrees hold the znodes and the bytes. It walks the tree as a client,
// so it counts only what its session may list.
package space

import (
	"cmp"
	"slices"

	"paddock/internal/ops/znodes/subtree"
)

// A Total is the size of a subtree, with its root.
type Total struct {
	Path   string `json:"path"`
	Bytes  int64  `json:"bytes"` // of the data
	Znodes int64  `json:"znodes"`

	Unreadable int64 `json:"unreadable,omitempty"` // of Znodes; their data and descendants are not counted
}

// A Counter adds up the znodes of a [subtree.Walk].
type Counter struct {
	Levels int                      // that get totals of their own; 1 is only the root
	Done   func(t Total, depth int) // is called for children before their parent

	open []Total // the subtrees that the walk is in
}

// Add counts the next znode of the walk.
func (c *Counter) Add(n *subtree.Node) {
	c.leave(n.Depth)
	if n.Depth < c.Levels {
		c.open = append(c.open, Total{Path: n.Path})
	}
	for i := range c.open {
		c.open[i].Bytes += int64(n.Stat.DataLength)
		c.open[i].Znodes++
		if n.Denied != nil {
			c.open[i].Unreadable++
		}
	}
}

// Close ends the subtrees that are still open.
func (c *Counter) Close() { c.leave(0) }

func (c *Counter) leave(depth int) {
	for len(c.open) > depth {
		last := len(c.open) - 1
		c.Done(c.open[last], last)
		c.open = c.open[:last]
	}
}

// An Area is a subtree with its largest children. What they leave of its Total is the znode
// itself, and the Others.
type Area struct {
	Total
	Children []Area `json:"children,omitempty"` // by bytes, the largest first
	Others   int    `json:"others,omitempty"`   // the number of children that are not listed
}

// A Map builds the Area of a walk, in bounded memory. Use NewMap.
type Map struct {
	counter Counter
	widest  int
	areas   []Area // by depth: the children so far of the open subtree one level up
}

// NewMap returns a Map with so many levels. Of each znode it keeps the widest children by bytes,
// and as many by znodes.
func NewMap(levels, widest int) *Map {
	m := &Map{widest: widest, areas: make([]Area, levels+1)}
	m.counter = Counter{Levels: levels, Done: m.done}
	return m
}

// Add counts the next znode of the walk.
func (m *Map) Add(n *subtree.Node) { m.counter.Add(n) }

func (m *Map) done(t Total, depth int) {
	a, parent := m.trim(m.areas[depth+1]), &m.areas[depth]
	a.Total, m.areas[depth+1] = t, Area{}
	if parent.Children = append(parent.Children, a); len(parent.Children) > 8*m.widest {
		*parent = m.trim(*parent)
	}
}

// trim returns a with only its largest children, in a new slice.
func (m *Map) trim(a Area) Area {
	all := slices.Clone(a.Children)
	byBytes := func(x, y Area) int { return cmp.Or(cmp.Compare(y.Bytes, x.Bytes), cmp.Compare(y.Znodes, x.Znodes)) }
	slices.SortStableFunc(all, byBytes)
	if rest := all[min(len(all), m.widest):]; len(rest) > m.widest {
		slices.SortStableFunc(rest, func(x, y Area) int { return cmp.Compare(y.Znodes, x.Znodes) })
		a.Others += len(rest) - m.widest
		all = all[:2*m.widest]
		slices.SortStableFunc(all, byBytes)
	}
	a.Children = all
	return a
}

// Area returns the map of the znodes so far, of which there must be one. The walk may go on.
func (m *Map) Area() Area {
	now := Map{widest: m.widest, areas: slices.Clone(m.areas)}
	for i := range now.areas {
		now.areas[i].Children = slices.Clone(now.areas[i].Children)
	}
	(&Counter{Done: now.done, open: m.counter.open}).Close()
	return now.areas[0].Children[0]
}
