// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"strings"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
)

// maxSessions bounds a list of sessions. A shell loop has one for each command.
const maxSessions = 10_000

// An undoSession is a session whose changes an undo would revert.
type undoSession struct {
	author
	Group        string   `json:"group,omitempty"`
	Application  bool     `json:"application,omitempty"`
	Deletions    int      `json:"deletions"`
	ValueChanges int      `json:"valueChanges"`
	First        string   `json:"first"`
	Last         string   `json:"last"`
	Paths        []string `json:"paths"`
	MorePaths    int      `json:"morePaths"`
}

// listUndoSessions is separate from the preview, because a plan for all sessions may fail where one for a single session works.
func listUndoSessions(r request, root string) error {
	q, err1 := selection{Path: root, Since: r.Query("since"), Until: r.Query("until")}.parseUndo(r)
	values, err2 := r.Bool("values")
	history, err3 := r.history()
	byDepth, err4 := r.Bool("byDepth")
	limit, err5 := r.Int("limit", maxListed, 1, maxSessions)
	if err := cmp.Or(err1, err2, err3, err4, err5); err != nil {
		return err
	}
	sessions, authors, err := history.UndoSessions(r.Context(), q, values)
	if err != nil {
		return refusal(err)
	}
	if byDepth {
		undo.SortByDepth(sessions)
	}
	complete := r.authors()
	list := []undoSession{}
	for _, s := range sessions[:min(len(sessions), limit)] {
		last := past.Change{Point: s.Last, Session: int64(s.ID)}
		by := complete(last, authors(last.Session, last.Zxid))
		entry := undoSession{
			author: authorOf(last.Session, by), Deletions: s.Deleted, ValueChanges: s.Set,
			First: pointOf(s.First).Time, Last: pointOf(s.Last).Time, Paths: s.Paths, MorePaths: s.MorePaths,
		}
		// The commands of a shell loop have ended. An application must not hide among them.
		entry.Application = by.Caller.Address == "" && (s.OwnedEphemeral || s.Open)
		if !entry.Application {
			entry.Group = groupOf(by)
		}
		list = append(list, entry)
	}
	return r.JSON(map[string]any{"sessions": list, "total": len(sessions)})
}

// groupOf names the sessions of one user at one address, or of one caller of a console. It is "" for an unknown author.
func groupOf(a past.Author) string {
	if a.Caller.Address != "" {
		a.User, a.Address = a.Caller.Login, a.Caller.Address
	}
	if a.Hosts() == "" {
		return a.User
	}
	return strings.TrimPrefix(a.User+" at "+a.Hosts(), " at ")
}
