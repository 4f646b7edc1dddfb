// SPDX-License-Identifier: Apache-2.0

package output

import (
	"fmt"
	"io"
	"slices"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
	"paddock/proto"
)

// maxGroupPaths limits the paths that describe a group.
const maxGroupPaths = 3

// An UndoGroup is the sessions of one user at one address, such as those of a shell loop.
type UndoGroup struct {
	undo.Session  // their sum, without an ID
	User, Address string
	IDs           []proto.SessionID
}

// GroupSessions divides the sessions whose clients are known, and keeps their order.
func GroupSessions(list []undo.Session, authors past.Authors) (groups []UndoGroup) {
	index := map[[2]string]int{}
	for _, s := range list {
		by := authors(int64(s.ID), s.Last.Zxid)
		if !by.IsKnown() {
			continue
		}
		key := [2]string{by.User, by.Hosts()}
		if _, seen := index[key]; !seen {
			index[key] = len(groups)
			groups = append(groups, UndoGroup{Session: undo.Session{First: s.First}, User: key[0], Address: key[1]})
		}
		groups[index[key]].add(s)
	}
	return groups
}

func (g *UndoGroup) add(s undo.Session) {
	g.IDs = append(g.IDs, s.ID)
	g.Deleted += s.Deleted
	g.Set += s.Set
	g.ACLs += s.ACLs
	g.Created += s.Created
	if s.First.Zxid < g.First.Zxid {
		g.First = s.First
	}
	if s.Last.Zxid > g.Last.Zxid {
		g.Last = s.Last
	}
	g.MorePaths += s.MorePaths
	for _, at := range s.Paths {
		switch {
		case slices.Contains(g.Paths, at):
		case len(g.Paths) < maxGroupPaths:
			g.Paths = append(g.Paths, at)
		default:
			g.MorePaths++
		}
	}
}

// UndoGroupID returns the name of the group at an index.
func UndoGroupID(i int) string { return fmt.Sprint("g", i+1) }

// UndoGroups is like UndoSessions. It prints nothing if each session is a group of its own.
func UndoGroups(w io.Writer, groups []UndoGroup) {
	if !slices.ContainsFunc(groups, func(g UndoGroup) bool { return len(g.IDs) > 1 }) {
		return
	}
	fmt.Fprintln(w, "By user and address:")
	for i, g := range groups[:min(len(groups), maxUndoSessions)] {
		printUndoSession(w, g.Session, g.User, g.Address, "group", UndoGroupID(i), "sessions", len(g.IDs))
	}
	printMoreSessions(w, len(groups))
}
