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

// moves finds the sessions that deleted a znode outside the subtree. What they created in it may be the other half
// of a move, which can take several transactions and need not keep any name.
type moves struct {
	by      map[int64]move
	makers  map[string]int64 // for a znode outside, the session that loses nothing by deleting it
	movedOn map[int64]bool   // sessions that have begun other work since the range, so no move of theirs is cut off
}

// A move is the smallest selection that has both halves.
type move struct {
	root  string
	until proto.Zxid
}

// with returns the smallest selection that has both.
func (m move) with(other move) move {
	for !tree.Contains(m.root, other.root) {
		m.root = path.Dir(m.root)
	}
	return move{m.root, max(m.until, other.until)}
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

// noteOutside takes a change outside root, in the range or after it.
func (m moves) noteOutside(c past.Change, root string, inRange bool) {
	maker, known := m.makers[c.Path]
	isOwn := known && (maker == anySession || maker == c.Session)
	if !isOwn || c.Op == change.Delete {
		delete(m.makers, c.Path)
	}
	switch {
	case c.Op == change.Delete:
		if !isOwn && !byServer(c) && (inRange || !m.movedOn[c.Session]) {
			m.by[c.Session] = cmp.Or(m.by[c.Session], move{root: root}).with(move{c.Path, c.Zxid})
		}
	case c.Op == change.Create && proto.IsEphemeral(c.Owner):
		m.makers[c.Path] = anySession
	case !inRange:
		m.movedOn[c.Session] = true
	case c.Op == change.Create:
		m.makers[c.Path] = c.Session
	}
}
