// SPDX-License-Identifier: Apache-2.0

package output

import (
	"fmt"
	"io"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
)

// maxUndoSessions keeps a list and the question below it on one screen.
const maxUndoSessions = 10

// UndoSessions prints the first sessions of a list, on two lines each.
func UndoSessions(w io.Writer, list []undo.Session, authors past.Authors) {
	for _, s := range list[:min(len(list), maxUndoSessions)] {
		by := authors(int64(s.ID), s.Last.Zxid)
		printUndoSession(w, s, by.User, by.Address, "session", s.ID.String())
	}
	printMoreSessions(w, len(list))
}

func printMoreSessions(w io.Writer, total int) {
	if more := total - maxUndoSessions; more > 0 {
		fmt.Fprintf(w, "  and %d more (narrow the selection, or list all with --dry-run --json)\n", more)
	}
}

func printUndoSession(w io.Writer, s undo.Session, user, address string, fields ...any) {
	for _, f := range [][2]any{{"deleted", s.Deleted}, {"set", s.Set}, {"acls", s.ACLs}, {"created", s.Created},
		{"ephemeral", s.Ephemeral}, {"user", user}, {"address", address}} {
		if f[1] != 0 && f[1] != "" {
			fields = append(fields, f[0], f[1])
		}
	}
	fmt.Fprint(w, "  ")
	out := NewRecords(w, false)
	out.print(fields...)
	out.Flush()
	if s.Ephemeral > 0 {
		fmt.Fprintf(w, "    %s\n", s.Where())
	} else {
		first, last := past.Stamp(s.First.Time.UnixMilli()), past.Stamp(s.Last.Time.UnixMilli())
		fmt.Fprintf(w, "    %s to %s  %s\n", first, last, s.Where())
	}
}

func undoSessionsJSON(list []undo.Session, authors past.Authors) []map[string]any {
	objects := []map[string]any{}
	for _, s := range list {
		by := authors(int64(s.ID), s.Last.Zxid)
		objects = append(objects, map[string]any{
			"session": s.ID.String(), "user": by.User, "address": by.Address,
			"deletions": s.Deleted, "valueChanges": s.Set, "ephemerals": s.Ephemeral,
			"first": past.Stamp(s.First.Time.UnixMilli()), "last": past.Stamp(s.Last.Time.UnixMilli()),
			"paths": s.Paths, "morePaths": s.MorePaths,
		})
		if s.ACLs > 0 {
			objects[len(objects)-1]["aclChanges"] = s.ACLs
		}
		if s.OwnedEphemeral {
			objects[len(objects)-1]["ownedEphemeral"] = true
		}
		if s.Created > 0 {
			objects[len(objects)-1]["creations"] = s.Created
		}
	}
	return objects
}
