// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
)

// An undoSession is a session whose changes an undo would revert.
type undoSession struct {
	author
	Deletions    int      `json:"deletions"`
	ValueChanges int      `json:"valueChanges"`
	First        string   `json:"first"`
	Last         string   `json:"last"`
	Paths        []string `json:"paths"`
	MorePaths    int      `json:"morePaths"`
}

// listUndoSessions is separate from the preview, because a plan for all sessions may fail where one for a single session works.
func listUndoSessions(r request, root string) error {
	q, err1 := selection{Path: root, Since: r.Query("since"), Until: r.Query("until")}.parseUndo()
	values, err2 := r.Bool("values")
	history, err3 := r.history()
	byDepth, err4 := r.Bool("byDepth")
	if err := cmp.Or(err1, err2, err3, err4); err != nil {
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
	for _, s := range sessions[:min(len(sessions), maxListed)] {
		last := past.Change{Point: s.Last, Session: int64(s.ID)}
		by := complete(last, authors(last.Session, last.Zxid))
		list = append(list, undoSession{
			author: authorOf(last.Session, by), Deletions: s.Deleted, ValueChanges: s.Set,
			First: pointOf(s.First).Time, Last: pointOf(s.Last).Time, Paths: s.Paths, MorePaths: s.MorePaths,
		})
	}
	return r.JSON(map[string]any{"sessions": list, "total": len(sessions)})
}
