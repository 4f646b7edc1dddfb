// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"bytes"
	"cmp"
	"slices"
)

// The children of a znode are a list, oldest first. The protocol promises no order, but Apache's hash
// order ascends for a few small names, and programs count on that. The first child's prevSib is the
// last child. Long views do not read prevSib.

// link makes r the last child of p, which is kept.
func (t *Tree) link(p *node, r Ref) {
	n := t.nodes.node(r)
	t.lists.forget(n.parent)
	if n.nextSib = 0; p.firstChild == 0 {
		p.firstChild, n.prevSib = r, r
		return
	}
	first := t.nodes.node(p.firstChild)
	last := first.prevSib
	t.keep(last)
	t.nodes.node(last).nextSib, n.prevSib, first.prevSib = r, last, r
}

// unlink takes r out of the children of p, which is kept.
func (t *Tree) unlink(p *node, r Ref) {
	n := t.nodes.node(r)
	t.lists.forget(n.parent)
	t.nodes.node(cmp.Or(n.nextSib, p.firstChild)).prevSib = n.prevSib
	if p.firstChild == r {
		p.firstChild = n.nextSib
		return
	}
	t.keep(n.prevSib)
	t.nodes.node(n.prevSib).nextSib = n.nextSib
}

// relink puts the znode to, which is a copy of from, in the place of from among the children of its parent.
func (t *Tree) relink(from, to Ref) {
	n := t.nodes.node(to)
	p := t.nodes.node(n.parent)
	if p.firstChild == from {
		t.keep(n.parent)
		p.firstChild = to
	} else {
		t.keep(n.prevSib)
		t.nodes.node(n.prevSib).nextSib = to
	}
	t.nodes.node(cmp.Or(n.nextSib, p.firstChild)).prevSib = to
}

// orderChildren restores that order after a load, since a snapshot may have any.
func (t *Tree) orderChildren() {
	byAge := func(a, b Ref) int {
		m, n := t.nodes.node(a), t.nodes.node(b)
		if m.czxid != n.czxid {
			return cmp.Compare(m.czxid, n.czxid)
		}
		return bytes.Compare(t.name(m), t.name(n))
	}
	var children []Ref
	t.walk(rootRef, func(r Ref) {
		p := t.nodes.node(r)
		children = children[:0]
		for c := p.firstChild; c != 0; c = t.nodes.node(c).nextSib {
			children = append(children, c)
		}
		if slices.IsSortedFunc(children, byAge) {
			return
		}
		slices.SortFunc(children, byAge)
		t.keep(r)
		p.firstChild = 0
		for _, c := range children {
			t.keep(c)
			t.link(p, c)
		}
	})
}
