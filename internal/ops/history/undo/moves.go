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
	by     map[int64]move
	makers map[string]int64 // for a znode, the session that loses nothing by deleting it
	cutOff map[*znode]int64 // who deleted each znode of the subtree after the range; see noteCutOff
}

// A move is the smallest selection that has both halves.
type move struct {
	root  string
	until proto.Zxid
}

// anySession is the maker of an ephemeral znode.
const anySession = 0

func newMoves() moves {
	return moves{by: map[int64]move{}, makers: map[string]int64{}, cutOff: map[*znode]int64{}}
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

// note takes a change in the range or after it, and reports whether it is a deletion that may end a move.
// Other writes of the session in between prove nothing, since they may be the rest of the copy.
func (m moves) note(c past.Change) bool {
	maker, known := m.makers[c.Path]
	isOwn := known && (maker == anySession || maker == c.Session)
	if !isOwn || c.Op == change.Delete {
		delete(m.makers, c.Path)
	}
	switch {
	case c.Op == change.Delete:
		return !isOwn && !byServer(c)
	case c.Op == change.Create && proto.IsEphemeral(c.Owner):
		m.makers[c.Path] = anySession
	case c.Op == change.Create:
		m.makers[c.Path] = c.Session
	}
	return false
}

// noteCutOff takes the subtree at the end of the files. A deleted znode that is back with its value is not lost.
func (m moves) noteCutOff(root string, znodes map[string]*znode) {
	for z, session := range m.cutOff {
		if now := znodes[z.path]; now == nil || !sameValue(now, z) {
			m.widen(session, root, z.path, z.ended)
		}
	}
	clear(m.cutOff)
}

func (m moves) widen(session int64, root, deleted string, at proto.Zxid) {
	common := cmp.Or(m.by[session].root, root)
	for !tree.Contains(common, deleted) {
		common = path.Dir(common)
	}
	m.by[session] = move{common, max(m.by[session].until, at)}
}
