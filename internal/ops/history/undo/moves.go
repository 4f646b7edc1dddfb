// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"cmp"
	"path"

	"paddock/internal/data/change"
	"paddock/internal/data/tree"
	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// moves finds the sessions that deleted a znode outside the subtree, or after the range. Their selected creates may be
// the other half of a move, which can take several transactions and need not keep any name.
type moves struct {
	by      map[int64]move
	makers  map[string]int64 // for a znode, the session that loses nothing by deleting it
	movedOn map[int64]bool   // sessions that have begun other work since the range, so no move of theirs is cut off
}

// A move is the smallest selection that has both halves.
type move struct {
	root  string
	until proto.Zxid
}

// anySession is the maker of an ephemeral znode.
const anySession = 0

func newMoves() moves {
	return moves{by: map[int64]move{}, makers: map[string]int64{}, movedOn: map[int64]bool{}}
}

func (m moves) findEphemerals(v tree.View) {
	clear(m.makers)
	for _, id := range v.EphemeralOwners() {
		for _, at := range v.Ephemerals(id) {
			m.makers[at] = anySession
		}
	}
}

// needs reports whether note would do anything with a change in the range.
func (m moves) needs(g change.Glimpse) bool {
	_, known := m.makers[g.Path]
	return known || g.Op == change.Create || g.Op == change.Delete
}

// note takes a change in the range or after it. inside says that it is in the subtree at root.
func (m moves) note(c past.Change, root string, inside, inRange bool) {
	maker, known := m.makers[c.Path]
	isOwn := known && (maker == anySession || maker == c.Session)
	if !isOwn || c.Op == change.Delete {
		delete(m.makers, c.Path)
	}
	switch {
	case c.Op == change.Delete && inside && inRange: // see keepMoved
	case c.Op == change.Delete:
		if !isOwn && !byServer(c) && (inRange || !m.movedOn[c.Session]) {
			m.widen(c, root)
		}
	case c.Op == change.Create && proto.IsEphemeral(c.Owner):
		m.makers[c.Path] = anySession
	case !inRange && !inside: // a write inside may be the rest of the copy
		m.movedOn[c.Session] = true
	case c.Op == change.Create:
		m.makers[c.Path] = c.Session
	}
}

func (m moves) widen(deletion past.Change, root string) {
	common := cmp.Or(m.by[deletion.Session].root, root)
	for !tree.Contains(common, deletion.Path) {
		common = path.Dir(common)
	}
	m.by[deletion.Session] = move{common, deletion.Zxid}
}
